#define _GNU_SOURCE
#include "command.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "../ReeveSpawn/unix_sockets.h"
#include "failure.h"
#include "settings.h"

// MARK: In the driver

FILE *plan_create(void) {
  FILE *plan = fdopen(memfd_create("plan", MFD_CLOEXEC), "w");
  if (plan == NULL) fail(REASON_DRIVER, "cannot create a file in memory: %s", strerror(errno));
  return plan;
}

void plan_add(FILE *plan, enum plan_step step, const char *text) { fprintf(plan, "%c%s%c", step, text, 0); }

int plan_finish(FILE *plan, char *const *command) {
  mode_t mask = umask(0);
  umask(mask);
  plan_add(plan, PLAN_UMASK, formatted("%u", mask));
  for (; *command != NULL; command++) plan_add(plan, PLAN_ARGUMENT, *command);
  if (fseek(plan, 0, SEEK_SET) != 0) fail(REASON_DRIVER, "cannot write a file in memory: %s", strerror(errno));
  return fileno(plan);
}

bool command_send(int connection, int plan) {
  return socket_send(connection, "", 1, (int[]){STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO, plan}, 4);
}

noreturn void command_fail(struct report failure, const char *program) {
  const char *problem = strerror(failure.value);
  if (failure.kind == REPORT_NO_DIRECTORY) {
    fail(REASON_START, "cannot enter %s on the node or in the image: %s; choose another directory, or use --upload or --sandbox",
         setting("DIRECTORY"), problem);
  }
  if (failure.kind != REPORT_NO_COMMAND) fail(REASON_DRIVER, "cannot prepare the command in the container: %s", problem);
  if (failure.value != ENOENT) {
    failure_note(REASON_START, formatted("cannot start %s in the container: %s", program, problem));
    _exit(EXIT_NOT_EXECUTABLE);
  }
  // The kernel reports a missing loader or interpreter like a missing program.
  failure_note(REASON_START, formatted("%s not found in the container: check that the image has it, and its C library or "
                                       "interpreter", program));
  _exit(EXIT_NOT_FOUND);
}

static void ignore_signal(int number) { (void)number; }

void command_show_handler(int number) { signal(number, ignore_signal); }

noreturn void command_end_like(int status) {
  if (WIFSIGNALED(status)) end_by_signal(WTERMSIG(status));
  if (WEXITSTATUS(status) == EXIT_DRIVER_FAILED) failure_note(REASON_EXIT_CODE, "");
  _exit(WEXITSTATUS(status));
}

// MARK: In the container

void command_report(int channel, enum report_kind kind, int value) {
  send(channel, &(struct report){kind, value}, sizeof(struct report), MSG_NOSIGNAL);
}

noreturn void command_give_up(int channel, enum report_kind kind) {
  command_report(channel, kind, errno);
  _exit(EXIT_DRIVER_FAILED);
}

int command_receive(int connection) {
  int files[PASSED_FILES_MAX];
  if (socket_receive(connection, &(char){0}, 1, files) != 4) _exit(EXIT_DRIVER_FAILED);
  for (int stream = STDIN_FILENO; stream <= STDERR_FILENO; stream++) dup2(files[stream], stream);
  return files[3];
}

struct words command_prepare(int plan, int channel) {
  struct words command = {0};
  // The plan is mapped, because guests share its position with the command.
  off_t size = lseek(plan, 0, SEEK_END);
  char *steps = mmap(NULL, (size_t)size, PROT_READ | PROT_WRITE, MAP_PRIVATE, plan, 0);
  if (steps == MAP_FAILED) command_give_up(channel, REPORT_NO_SETUP);
  for (char *step = steps; step < steps + size; step = strchr(step, 0) + 1) {
    char *text = step + 1;
    if (*step == PLAN_ARGUMENT) words_add(&command, text);
    if (*step == PLAN_CLEAR_VARIABLES) clearenv();
    if (*step == PLAN_DIRECTORY && chdir(text) != 0) command_give_up(channel, REPORT_NO_DIRECTORY);
    if (*step == PLAN_GROUP && setpgid(0, atoi(text)) != 0) command_give_up(channel, REPORT_NO_SETUP);
    if (*step == PLAN_UMASK) umask((mode_t)atoi(text));
    bool is_unset = *step == PLAN_FALLBACK_VARIABLE && getenv(formatted("%.*s", (int)strcspn(text, "="), text)) == NULL;
    if (*step == PLAN_VARIABLE || is_unset) putenv(text);
  }
  if (command.count == 0) command_give_up(channel, REPORT_NO_SETUP);
  // The engine may have been started with ignored signals, which programs inherit.
  for (int number = 1; number < NSIG; number++) signal(number, SIG_DFL);
  return command;
}

noreturn void command_start(struct words command, int channel) {
  sigset_t none;
  sigemptyset(&none);
  sigprocmask(SIG_SETMASK, &none, NULL);
  execvp(command.items[0], command.items);
  command_give_up(channel, REPORT_NO_COMMAND);
}
