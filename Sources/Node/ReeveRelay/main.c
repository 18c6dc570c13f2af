// reeve-relay: connects a command in a task to `reeve exec` or `reeve run --pty`. frames.h describes its messages.
// It runs with the rights of the task, and is static, so that it also runs in each container.
#define _GNU_SOURCE
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#include "../ReeveSpawn/process_tree.h"
#include "../ReeveSpawn/unix_sockets.h"
#include "child.h"
#include "session.h"

// The agent names a private directory for the socket of a task's terminal.
#define DIRECTORY_VARIABLE "REEVE_TERMINAL"
#define SOCKET_NAME ".reeve-terminal"
#define START_LOOK_MS 20

static char *directory;

/// Loads the variables that the step server gives to the task's command.
static void load_step_variables(void) {
  char *step = getenv("REEVE_STEP_DIRECTORY"), *path;
  FILE *file = step == NULL || asprintf(&path, "%s/variables", step) < 0 ? NULL : fopen(path, "re");
  if (file == NULL) return;
  for (char *variable = NULL; getdelim(&variable, &(size_t){0}, 0, file) > 0; variable = NULL) putenv(variable);
  fclose(file);
}

static int hold(char **words) {
  int listener = socket_open(directory, SOCKET_NAME, SOCK_SEQPACKET | SOCK_NONBLOCK, SOCKET_LISTENS);
  if (listener < 0) fail("create the socket of the terminal");
  int status = session_hold(listener, words);
  if (WIFEXITED(status)) return WEXITSTATUS(status);
  // A core file of the relay would be of no use.
  prctl(PR_SET_DUMPABLE, 0);
  signal(WTERMSIG(status), SIG_DFL);
  sigset_t fatal;
  sigemptyset(&fatal);
  sigaddset(&fatal, WTERMSIG(status));
  sigprocmask(SIG_UNBLOCK, &fatal, NULL);
  raise(WTERMSIG(status));
  return EXIT_SIGNAL_BASE + WTERMSIG(status);
}

/// Waits for the terminal as long as the client does, because the task's other nodes may start much later.
static int attach(void) {
  int link;
  while ((link = socket_open(directory, SOCKET_NAME, SOCK_SEQPACKET, SOCKET_CONNECTS)) < 0) {
    bool is_starting = errno == ENOENT || errno == ECONNREFUSED;
    if (!is_starting || poll(&(struct pollfd){STDOUT_FILENO, 0, 0}, 1, START_LOOK_MS) != 0) fail("reach the terminal");
  }
  if (!socket_send(link, "", 1, (int[]){STDIN_FILENO, STDOUT_FILENO}, 2)) fail("reach the terminal");
  if (read(link, &(char){0}, 1) == 1) fputs("another client has taken over the terminal\n", stderr);
  return 0;
}

int main(int count, char **arguments) {
  if (getenv(DIRECTORY_VARIABLE) != NULL) directory = strdup(getenv(DIRECTORY_VARIABLE));
  unsetenv(DIRECTORY_VARIABLE);
  if (count > 2 && strcmp(arguments[1], "hold") == 0 && directory != NULL) return hold(arguments + 2);
  if (count == 2 && strcmp(arguments[1], "attach") == 0 && directory != NULL) return attach();
  if (count == 2 && strcmp(arguments[1], "run") == 0) {
    load_step_variables();
    session_run();
    return 0;
  }
  bool wants_help = count == 2 && (strcmp(arguments[1], "--help") == 0 || strcmp(arguments[1], "-h") == 0);
  fputs(
      "usage: reeve-relay run | hold COMMAND... | attach\n"
      "  run              run the command of the client on standard input and output\n"
      "  hold COMMAND...  run a command in a terminal, with a socket in $" DIRECTORY_VARIABLE "\n"
      "  attach           connect the client on standard input and output to that terminal\n"
      "Agents start this program for `reeve exec` and `reeve run --pty`.\n",
      wants_help ? stdout : stderr);
  return wants_help ? fflush(stdout) != 0 : 2;
}
