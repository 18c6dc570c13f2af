#define _GNU_SOURCE
#include "entrypoint.h"

#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include "../ReeveSpawn/flush.h"
#include "command.h"
#include "failure.h"
#include "relay.h"

// MARK: The command

static int connect_to_driver(void) {
  struct sockaddr_un address = {.sun_family = AF_UNIX, .sun_path = ENTRYPOINT_SOCKET};
  int connection = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
  if (connection < 0 || connect(connection, (struct sockaddr *)&address, sizeof address) != 0) _exit(EXIT_DRIVER_FAILED);
  return connection;
}

static noreturn void become_command(uint64_t *input) {
  setsid();
  int connection = connect_to_driver();
  int plan = command_receive(connection);
  *input = pipe_inode(STDIN_FILENO);
  command_start(command_prepare(plan, connection), connection);
}

// MARK: The first process

int entrypoint_main(void) {
  // Outside a container, this would kill all processes of the user.
  if (getpid() != 1) fail(REASON_DRIVER, ENTRYPOINT_OPTION " only works as the first process of a container");
  sigset_t all;
  sigfillset(&all);
  sigprocmask(SIG_SETMASK, &all, NULL);
  signal(SIGCHLD, SIG_DFL);
  int connection = connect_to_driver();
  // Only the child gets the standard streams, so it reports the inode of its input here.
  uint64_t *input = mmap(NULL, sizeof *input, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  pid_t command = input == MAP_FAILED ? -1 : fork();
  if (command < 0) return EXIT_DRIVER_FAILED;
  if (command == 0) become_command(input);
  // The task can't trace this process then.
  prctl(PR_SET_DUMPABLE, 0);
  struct entrypoint_end end = {0};
  if (!relay_serve(connection, command, input, NULL, &end.status)) return 0;
  kill(-1, SIGKILL);
  while (wait(NULL) > 0) continue;
  getrusage(RUSAGE_CHILDREN, &end.used);
  send(connection, &end, sizeof end, MSG_NOSIGNAL);
  // The driver may still read the container's control group.
  while (recv(connection, &(char){0}, 1, 0) > 0) continue;
  return 0;
}
