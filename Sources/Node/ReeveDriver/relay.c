#define _GNU_SOURCE
#include "relay.h"

#include <poll.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include "../ReeveSpawn/flush.h"
#include "../ReeveSpawn/unix_sockets.h"
#include "../ReeveSpawn/user_signals.h"
#include "command.h"
#include "exec.h"

struct relayed_signal {
  int number;
  enum signal_purpose purpose;
  enum signal_target target;
};

// MARK: In the driver

void relay_request_pauses(void) { command_show_handler(DETACHED_SIGNAL_CARRIER); }

void relay_send(int channel, const struct signalfd_siginfo *received) {
  struct relayed_signal relayed = {(int)received->ssi_signo, PURPOSE_NONE, TARGET_NONE};
  if (received->ssi_code == SI_QUEUE) relayed.purpose = (enum signal_purpose)(uint8_t)received->ssi_int;
  int carried = (uint8_t)(received->ssi_int >> CARRIED_NUMBER_SHIFT);
  if (relayed.purpose != PURPOSE_NONE && carried != 0) {
    relayed.number = carried;
    relayed.target = (enum signal_target)(received->ssi_int >> CARRIED_TARGET_SHIFT);
  }
  send(channel, &relayed, sizeof relayed, MSG_NOSIGNAL | MSG_DONTWAIT);
}

int relay_take_status(int status) {
  if (status & STATUS_KILLED_FILTER) dprintf(STDERR_FILENO, FLUSH_KILLED_LINE);
  return status & ~STATUS_KILLED_FILTER;
}

void relay_send_guest(int channel, int listener, int plan) {
  int connection = accept4(listener, NULL, NULL, SOCK_CLOEXEC);
  if (connection < 0) return;
  socket_send(channel, &(struct relayed_signal){0}, sizeof(struct relayed_signal), (int[]){connection, plan}, 2);
  close(connection);
}

// MARK: In the container

static bool has_wrapped_handler, is_paused, is_stopping;
static struct process_tree tree;
static struct guest {
  pid_t pid;
  int connection;
} guests[GUESTS_MAX];
static int guest_count;

static void start_guest(int connection, int plan, bool (*confine)(void)) {
  pid_t pid = guest_count < GUESTS_MAX ? fork() : -1;
  if (pid == 0 && confine != NULL && !confine()) command_give_up(connection, REPORT_NO_SETUP);
  if (pid == 0) exec_become(connection, plan);
  if (pid > 0) guests[guest_count++] = (struct guest){pid, connection};
  else close(connection);
}

static void end_guest(pid_t pid, int status) {
  for (int i = 0; i < guest_count; i++) {
    if (guests[i].pid != pid) continue;
    command_report(guests[i].connection, REPORT_END, status);
    close(guests[i].connection);
    guests[i] = guests[--guest_count];
  }
}

/// Kills the guests of the current snapshot. They get no report, which tells their drivers that the task has ended.
static void kill_guests(void) {
  for (; guest_count > 0; guest_count--) {
    tree_deselect(&tree, guests[guest_count - 1].pid, SIGKILL);
    close(guests[guest_count - 1].connection);
  }
}

static void signal_descendants(struct relayed_signal relayed, pid_t command) {
  // `tree_continue` would miss the processes whose SIGSTOP is still pending.
  if (relayed.purpose == PURPOSE_STOP && is_paused) signal_descendants((struct relayed_signal){SIGCONT, PURPOSE_PAUSE, TARGET_NONE}, command);
  if (relayed.purpose == PURPOSE_PAUSE) is_paused = relayed.number == SIGSTOP;
  tree_read(&tree);
  pid_t own = getpid();
  TREE_EACH(process, &tree) process->is_selected = process->parent == own;
  tree_select_descendants(&tree);
  if (relayed.purpose == PURPOSE_STOP) kill_guests();
  for (int i = 0; i < guest_count; i++) tree_deselect(&tree, guests[i].pid, 0);
  if (relayed.purpose == PURPOSE_STOP) has_wrapped_handler |= tree_has_wrapped_handler(&tree, command);
  if (relayed.purpose == PURPOSE_STOP) tree_continue(&tree);
  if (relayed.purpose == PURPOSE_WARNING) tree_warn(&tree, relayed.number);
  else if (relayed.purpose == PURPOSE_USER) tree_signal_target(&tree, command, relayed.number, relayed.target);
  else if (relayed.purpose != PURPOSE_STOP) tree_signal_groups(&tree, relayed.number, 0);
  else if (!process_delegate_stop(command)) flush_stop_writers(&tree, 0);
}

/// Stops the task only once, because at a shutdown both systemd and the supervisor stop a container of Podman.
static void stop_descendants(pid_t command) {
  if (is_stopping) return;
  is_stopping = true;
  signal_descendants((struct relayed_signal){SIGTERM, PURPOSE_STOP, TARGET_NONE}, command);
}

/// Engines and systemd signal only the first process of a container.
static void pass_on_engine_signal(int number, pid_t command) {
  if (number == SIGTERM) stop_descendants(command);
  else kill(-command, number);
}

bool relay_serve(int channel, pid_t command, const uint64_t *input, bool (*confine)(void), int *status) {
  // srun knows by this name that its ranks have got a signal already.
  prctl(PR_SET_NAME, "reeve-inside");
  sigset_t all;
  sigfillset(&all);
  int signals = signalfd(-1, &all, SFD_CLOEXEC);
  if (signals < 0) return false;
  struct flush flush = {.inputs = input, .input_count = 1};
  for (bool has_ended = false;;) {
    bool is_flushing = has_ended && !is_stopping;
    if (is_flushing && !flush_descendants(&flush, 0)) {
      *status = flush_status(flush.verdict, *status);
      if (flush.verdict != FLUSH_NO_VERDICT) *status |= STATUS_KILLED_FILTER;
      return true;
    }
    struct pollfd files[] = {{channel, POLLIN, 0}, {signals, POLLIN, 0}};
    if (poll(files, 2, is_flushing ? flush_wait_ms(&flush) : -1) < 0) continue;
    if (files[0].revents != 0) {
      struct relayed_signal relayed;
      int passed[PASSED_FILES_MAX], count = socket_receive(channel, &relayed, sizeof relayed, passed);
      if (count < 0) return false;
      if (count == 2) {
        if (is_stopping || has_ended) close(passed[0]);
        else start_guest(passed[0], passed[1], confine);
        close(passed[1]);
        continue;
      }
      if (relayed.purpose == PURPOSE_STOP) stop_descendants(command);
      else if (relayed.purpose != PURPOSE_NONE) signal_descendants(relayed, command);
      // If the command is in the driver's process group, it has got the signal already, and this call finds no group.
      else if (!has_ended && !(is_stopping && relayed.number == SIGTERM)) kill(-command, relayed.number);
    }
    struct signalfd_siginfo received;
    if (files[1].revents == 0 || read(signals, &received, sizeof received) != sizeof received) continue;
    if (received.ssi_signo != SIGCHLD && getpid() == 1 && !has_ended) pass_on_engine_signal((int)received.ssi_signo, command);
    pid_t pid;
    for (int found; (pid = waitpid(-1, &found, WNOHANG)) > 0;) {
      end_guest(pid, found);
      if (pid != command || has_ended) continue;
      *status = has_wrapped_handler ? status_after_handler(found) : found;
      has_ended = true;
      if (guest_count > 0) tree_read(&tree);
      kill_guests();
    }
    if (has_ended && pid < 0) return true;
  }
}
