#define _GNU_SOURCE
#include "relay.h"

#include <poll.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include "../ReeveSpawn/process_tree.h"

struct relayed_signal {
  int number;
  enum signal_purpose purpose;
};

// MARK: In the driver

void relay_send(int channel, const struct signalfd_siginfo *received) {
  struct relayed_signal relayed = {(int)received->ssi_signo, PURPOSE_NONE};
  if (received->ssi_code == SI_QUEUE) relayed.purpose = (enum signal_purpose)received->ssi_int;
  send(channel, &relayed, sizeof relayed, MSG_NOSIGNAL | MSG_DONTWAIT);
}

// MARK: In the container

static bool has_wrapped_handler;

static void signal_descendants(struct relayed_signal relayed, pid_t command) {
  static struct process_tree tree;
  tree_read(&tree);
  pid_t own = getpid();
  TREE_EACH(process, &tree) process->is_selected = process->parent == own;
  tree_select_descendants(&tree);
  if (relayed.purpose == PURPOSE_STOP) has_wrapped_handler |= tree_has_wrapped_handler(&tree, command);
  if (relayed.purpose == PURPOSE_WARNING) tree_warn(&tree, relayed.number);
  else tree_signal_groups(&tree, relayed.number, 0);
}

bool relay_serve(int channel, pid_t command, int *status) {
  sigset_t all;
  sigfillset(&all);
  int signals = signalfd(-1, &all, SFD_CLOEXEC);
  if (signals < 0) return false;
  for (bool is_stopping = false, has_ended = false;;) {
    struct pollfd files[] = {{channel, POLLIN, 0}, {signals, POLLIN, 0}};
    if (poll(files, 2, -1) < 0) continue;
    if (files[0].revents != 0) {
      struct relayed_signal relayed;
      if (recv(channel, &relayed, sizeof relayed, 0) != sizeof relayed) return false;
      is_stopping |= relayed.purpose == PURPOSE_STOP;
      if (relayed.purpose != PURPOSE_NONE) signal_descendants(relayed, command);
      // If the command is in the driver's process group, it has got the signal already, and this call finds no group.
      else if (!has_ended && !(is_stopping && relayed.number == SIGTERM)) kill(-command, relayed.number);
    }
    struct signalfd_siginfo received;
    if (files[1].revents == 0 || read(signals, &received, sizeof received) != sizeof received) continue;
    // Engines signal only the first process of a container.
    if (received.ssi_signo != SIGCHLD && getpid() == 1 && !has_ended) kill(-command, (int)received.ssi_signo);
    pid_t pid;
    for (int found; (pid = waitpid(-1, &found, WNOHANG)) > 0;) {
      if (pid != command || has_ended) continue;
      *status = has_wrapped_handler ? status_after_handler(found) : found;
      has_ended = true;
    }
    if (has_ended && (!is_stopping || pid < 0)) return true;
  }
}
