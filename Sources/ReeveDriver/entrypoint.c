#define _GNU_SOURCE
#include "entrypoint.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include "failure.h"

// The three standard streams, and a file with strings that end in NUL: the directory, the variables, the command.
#define FILE_COUNT 4
#define STRINGS_INDEX 3

struct command_header {
  size_t variable_count;
  mode_t mask;
};

union file_message {
  struct cmsghdr header;
  char bytes[CMSG_SPACE(FILE_COUNT * sizeof(int))];
};

// MARK: In the driver

bool entrypoint_send_command(int connection, const char *directory, struct words variables, struct words command) {
  struct words strings = {0};
  words_add(&strings, directory);
  words_add_all(&strings, variables.items);
  words_add_all(&strings, command.items);
  int files[FILE_COUNT] = {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO, memfd_create("command", MFD_CLOEXEC)};
  for (size_t i = 0; i < strings.count; i++) {
    size_t size = strlen(strings.items[i]) + 1;
    if (write(files[STRINGS_INDEX], strings.items[i], size) != (ssize_t)size) return false;
  }
  struct command_header header;
  memset(&header, 0, sizeof header);
  header.variable_count = variables.count;
  header.mask = umask(0);
  umask(header.mask);
  union file_message control = {.header = {.cmsg_len = CMSG_LEN(sizeof files), .cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS}};
  memcpy(CMSG_DATA(&control.header), files, sizeof files);
  struct iovec part = {&header, sizeof header};
  struct msghdr message = {.msg_iov = &part, .msg_iovlen = 1, .msg_control = &control, .msg_controllen = sizeof control};
  bool is_sent = sendmsg(connection, &message, MSG_NOSIGNAL) == sizeof header;
  if (is_sent) close(files[STRINGS_INDEX]);
  return is_sent;
}

// MARK: The command

static int connect_to_driver(void) {
  struct sockaddr_un address = {.sun_family = AF_UNIX, .sun_path = ENTRYPOINT_SOCKET};
  int connection = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
  if (connection < 0 || connect(connection, (struct sockaddr *)&address, sizeof address) != 0) _exit(EXIT_DRIVER_FAILED);
  return connection;
}

/// Takes over the streams, and returns the strings.
static struct words receive_command(int connection, struct command_header *header) {
  union file_message control = {0};
  struct iovec part = {header, sizeof *header};
  struct msghdr message = {.msg_iov = &part, .msg_iovlen = 1, .msg_control = &control, .msg_controllen = sizeof control};
  int files[FILE_COUNT];
  if (recvmsg(connection, &message, MSG_CMSG_CLOEXEC) != sizeof *header || control.header.cmsg_len != CMSG_LEN(sizeof files)) {
    _exit(EXIT_DRIVER_FAILED);
  }
  memcpy(files, CMSG_DATA(&control.header), sizeof files);
  for (int stream = STDIN_FILENO; stream <= STDERR_FILENO; stream++) dup2(files[stream], stream);
  size_t size = (size_t)lseek(files[STRINGS_INDEX], 0, SEEK_END);
  char *bytes = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_PRIVATE, files[STRINGS_INDEX], 0);
  if (bytes == MAP_FAILED) _exit(EXIT_DRIVER_FAILED);
  struct words strings = {0};
  for (char *at = bytes; at < bytes + size; at += strlen(at) + 1) words_add(&strings, at);
  return strings;
}

static void send_failure(int connection, struct entrypoint_failure failure) {
  send(connection, &failure, sizeof failure, MSG_NOSIGNAL);
}

static noreturn void become_command(void) {
  setsid();
  int connection = connect_to_driver();
  struct command_header header;
  struct words strings = receive_command(connection, &header);
  const char *directory = strings.items[0];
  if (*directory != 0 && chdir(directory) != 0) {
    send_failure(connection, (struct entrypoint_failure){ENTRYPOINT_DIRECTORY_FAILED, errno});
    _exit(EXIT_DRIVER_FAILED);
  }
  for (size_t i = 1; i <= header.variable_count; i++) putenv(strings.items[i]);
  umask(header.mask);
  // The engine may have been started with ignored signals, which programs inherit.
  for (int number = 1; number < NSIG; number++) signal(number, SIG_DFL);
  sigset_t none;
  sigemptyset(&none);
  sigprocmask(SIG_SETMASK, &none, NULL);
  char **command = strings.items + 1 + header.variable_count;
  execvp(command[0], command);
  int error = errno;
  send_failure(connection, (struct entrypoint_failure){ENTRYPOINT_PROGRAM_FAILED, error});
  _exit(failure_start_code(error));
}

// MARK: The first process

/// Reaps orphans. If the command has ended, kills all other processes and reports its status.
static void reap(pid_t command, int connection) {
  int status;
  for (pid_t pid; (pid = waitpid(-1, &status, WNOHANG)) > 0;) {
    if (pid != command) continue;
    kill(-1, SIGKILL);
    while (wait(NULL) > 0) continue;
    send(connection, &status, sizeof status, MSG_NOSIGNAL);
  }
}

int entrypoint_main(void) {
  // Outside a container, `reap` would kill all processes of the user.
  if (getpid() != 1) fail(REASON_DRIVER, ENTRYPOINT_OPTION " only works as the first process of a container");
  sigset_t all;
  sigfillset(&all);
  sigprocmask(SIG_SETMASK, &all, NULL);
  signal(SIGCHLD, SIG_DFL);
  int connection = connect_to_driver(), signals = signalfd(-1, &all, SFD_CLOEXEC);
  pid_t command = signals < 0 ? -1 : fork();
  if (command < 0) return EXIT_DRIVER_FAILED;
  if (command == 0) become_command();
  // The task can't trace this process then.
  prctl(PR_SET_DUMPABLE, 0);
  for (;;) {
    struct pollfd files[] = {{connection, POLLIN, 0}, {signals, POLLIN, 0}};
    if (poll(files, 2, -1) < 0) continue;
    unsigned char number = 0;
    if (files[0].revents != 0 && recv(connection, &number, 1, 0) != 1) return 0;
    if (number != 0) kill(-command, number);
    struct signalfd_siginfo received;
    if (files[1].revents == 0 || read(signals, &received, sizeof received) != sizeof received) continue;
    if (received.ssi_signo == SIGCHLD) reap(command, connection);
    else kill(-command, (int)received.ssi_signo);
  }
}
