#define _GNU_SOURCE
#include "exec.h"

#include <poll.h>
#include <stdlib.h>

#include "../ReeveSpawn/unix_sockets.h"
#include "command.h"
#include "failure.h"
#include "settings.h"

#define SOCKET_NAME "exec.sock"
#define START_LOOK_MS 20

int exec_listen(void) {
  if (*setting("STATE") == 0) return -1;
  int listener = socket_open(setting("STATE"), SOCKET_NAME, SOCK_SEQPACKET | SOCK_NONBLOCK, SOCKET_LISTENS);
  if (listener < 0) fail(REASON_DRIVER, "cannot create a socket in %s: %s; check the node's disk", setting("STATE"), strerror(errno));
  return listener;
}

/// Waits for the start of the container, as long as the output has a reader.
static int connect_to_container(void) {
  for (;;) {
    int connection = socket_open(setting_required("STATE"), SOCKET_NAME, SOCK_SEQPACKET, SOCKET_CONNECTS);
    if (connection >= 0) return connection;
    bool is_starting = errno == ENOENT || errno == ECONNREFUSED;
    if (is_starting && poll(&(struct pollfd){STDOUT_FILENO, 0, 0}, 1, START_LOOK_MS) == 0) continue;
    fail(REASON_DRIVER, "cannot reach the container: %s", strerror(errno));
  }
}

/// Lets the kernel name the guest's process. 0: it isn't visible here.
static pid_t await_guest(int connection) {
  union {
    struct cmsghdr header;
    char bytes[CMSG_SPACE(sizeof(struct ucred))];
  } control = {.bytes = {0}};
  struct report ready;
  struct iovec part = {&ready, sizeof ready};
  struct msghdr message = {.msg_iov = &part, .msg_iovlen = 1, .msg_control = &control, .msg_controllen = sizeof control};
  // The guest answers only after this byte, so that the option applies to its answer.
  bool is_ready = setsockopt(connection, SOL_SOCKET, SO_PASSCRED, &(int){1}, sizeof(int)) == 0 && send(connection, "", 1, MSG_NOSIGNAL) == 1
                  && recvmsg(connection, &message, MSG_CMSG_CLOEXEC) == sizeof ready && ready.kind == REPORT_READY;
  if (!is_ready || control.header.cmsg_type != SCM_CREDENTIALS) fail(REASON_DRIVER, "the container takes no further process");
  struct ucred credentials;
  memcpy(&credentials, control.bytes + CMSG_LEN(0), sizeof credentials);
  return credentials.pid;
}

noreturn void exec_run(char **command, void (*prepare)(pid_t pid)) {
  // A failure isn't that of the task.
  unsetenv("REEVE_DRIVER_ERROR");
  int connection = connect_to_container();
  pid_t guest = await_guest(connection);
  if (prepare != NULL) prepare(guest);
  struct report end;
  if (!command_send(connection, plan_finish(plan_create(), command)) || recv(connection, &end, sizeof end, 0) != sizeof end) {
    fail(REASON_DRIVER, "the task has ended");
  }
  if (end.kind == REPORT_END) command_end_like(end.value);
  command_fail(end, command[0]);
}

noreturn void exec_become(int connection, int task_plan) {
  if (recv(connection, &(char){0}, 1, 0) != 1) _exit(EXIT_DRIVER_FAILED);
  command_report(connection, REPORT_READY, 0);
  int plan = command_receive(connection);
  command_prepare(task_plan, connection);
  // Signals for the task's process group aren't meant for a guest.
  setpgid(0, 0);
  command_start(command_prepare(plan, connection), connection);
}
