#define _GNU_SOURCE
#include "child.h"

#include <errno.h>
#include <pty.h>
#include <sys/prctl.h>
#include <termios.h>

#include "../ReeveSpawn/flush.h"

#define EXIT_NOT_EXECUTABLE 126
#define EXIT_NOT_FOUND 127
// Limits the rounds of `child_kill_all`, because a process that waits for a dead disk can't be killed.
#define KILL_ROUNDS 200

struct child child = {.input = -1, .outputs = {-1, -1}, .terminal = -1};

noreturn void fail(const char *action) {
  fprintf(stderr, "cannot %s: %s\n", action, strerror(errno));
  exit(EXIT_RELAY_FAILED);
}

void close_file(int *file) {
  if (*file >= 0) close(*file);
  *file = -1;
}

static void open_terminal(const struct winsize *size, int streams[3]) {
  if (openpty(&child.input, &child.terminal, NULL, NULL, size) != 0) fail("open a terminal");
  fcntl(child.input, F_SETFD, FD_CLOEXEC);
  fcntl(child.terminal, F_SETFD, FD_CLOEXEC);
  if ((child.outputs[0] = fcntl(child.input, F_DUPFD_CLOEXEC, 0)) < 0) fail("open a terminal");
  struct termios settings;
  if (tcgetattr(child.terminal, &settings) == 0) {
    settings.c_iflag |= IUTF8;
    tcsetattr(child.terminal, TCSANOW, &settings);
  }
  streams[0] = streams[1] = streams[2] = child.terminal;
}

static void open_pipes(int streams[3]) {
  for (int stream = 0; stream < 3; stream++) {
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) != 0) fail("create a pipe");
    streams[stream] = ends[stream != 0];
    *(stream == 0 ? &child.input : &child.outputs[stream - 1]) = ends[stream == 0];
  }
}

static noreturn void become_command(char **words, const int streams[3]) {
  for (int stream = 0; stream < 3; stream++) dup2(streams[stream], stream);
  if (child.terminal < 0) setpgid(0, 0);
  else if (setsid() < 0 || ioctl(STDIN_FILENO, TIOCSCTTY, 0) != 0) dprintf(STDERR_FILENO, "reeve: no job control: %s\n", strerror(errno));
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (child.is_guest) process_set_oom_score(getpid(), GUEST_OOM_SCORE);
  for (int number = 1; number < NSIG; number++) signal(number, SIG_DFL);
  sigset_t none;
  sigemptyset(&none);
  sigprocmask(SIG_SETMASK, &none, NULL);
  execvp(words[0], words);
  int error = errno;
  dprintf(STDERR_FILENO, "reeve: can't start \"%s\" in the task: %s\n", words[0], strerror(error));
  _exit(error == ENOENT ? EXIT_NOT_FOUND : EXIT_NOT_EXECUTABLE);
}

void child_start(char **words, const struct winsize *size) {
  int streams[3], starting[2];
  if (size != NULL) open_terminal(size, streams);
  else open_pipes(streams);
  child.input_inode = pipe_inode(streams[0]);
  prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0);
  if (pipe2(starting, O_CLOEXEC) != 0 || (child.pid = fork()) < 0) fail("create a process");
  if (child.pid == 0) become_command(words, streams);
  // Until execve closes this pipe, a signal or Ctrl-C could find no process group.
  close(starting[1]);
  if (read(starting[0], &(char){0}, 1) < 0) fail("wait for the command");
  close(starting[0]);
  for (int stream = 0; stream < 3; stream++) {
    if (size == NULL) close(streams[stream]);
    fcntl(stream == 0 ? child.input : child.outputs[stream - 1], F_SETFL, O_NONBLOCK);
  }
}

void child_reap(void) {
  int status;
  for (pid_t pid; (pid = waitpid(-1, &status, WNOHANG)) > 0;) {
    if (pid != child.pid || child.has_ended) continue;
    child.has_ended = true;
    child.status = status;
    close_file(&child.terminal);
  }
}

bool child_signal_all(int number) {
  static struct process_tree tree;
  if (waitid(P_ALL, 0, &(siginfo_t){0}, WEXITED | WNOHANG | WNOWAIT) != 0) return false;
  tree_read(&tree);
  pid_t own = getpid();
  TREE_EACH(process, &tree) process->is_selected = process->parent == own;
  tree_select_descendants(&tree);
  TREE_EACH(process, &tree) {
    if (process->is_selected) kill(process->pid, number);
  }
  return true;
}

void child_kill_all(void) {
  for (int round = 0; round < KILL_ROUNDS && child_signal_all(SIGKILL); round++) {
    usleep(5000);
    child_reap();
  }
}
