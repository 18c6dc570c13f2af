#define _GNU_SOURCE
#include "unprivileged.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "failure.h"
#include "user_rights.h"

#define NOBODY 65534
// The longest answer names the 65,536 groups that a user can have. Unused pages cost nothing.
#define ANSWER_BYTES_MAX (4 << 20)

struct answer {
  int rights_error;  // 0: the child has left the rights of root
  char text[ANSWER_BYTES_MAX];
};

static bool leave_root(void) {
  struct task_user user = setting_user();
  if (user.uid == 0) user = (struct task_user){.uid = NOBODY, .gid = NOBODY};
  // The memory has the agent's variables, so the user must not trace this process.
  return user_become(&user) && prctl(PR_SET_DUMPABLE, 0) == 0;
}

static noreturn void answer_in_child(unprivileged_parser *parse, const void *input, struct answer *answer) {
  failure_silence();
  closefrom(0);
  if (geteuid() == 0 && !leave_root()) {
    answer->rights_error = errno;
    _exit(EXIT_DRIVER_FAILED);
  }
  _exit(snprintf(answer->text, sizeof answer->text, "%s", parse(input)) < ANSWER_BYTES_MAX ? 0 : EXIT_DRIVER_FAILED);
}

char *parse_unprivileged(unprivileged_parser *parse, const void *input, const char *path) {
  struct answer *answer = mmap(NULL, sizeof *answer, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  pid_t child = answer == MAP_FAILED ? -1 : fork();
  if (child < 0) fail(REASON_DRIVER, "cannot start a process: %s; raise the task's limits", strerror(errno));
  if (child == 0) answer_in_child(parse, input, answer);
  int status = -1;
  while (waitpid(child, &status, 0) < 0 && errno == EINTR) continue;
  if (answer->rights_error != 0) {
    fail(REASON_DRIVER, "cannot read %s as another user than root: %s; let the agent change its user", path, strerror(answer->rights_error));
  }
  if (status != 0) fail(REASON_START, "cannot parse %s: check its size, and the task's memory limit", path);
  char *text = formatted("%.*s", ANSWER_BYTES_MAX, answer->text);
  munmap(answer, sizeof *answer);
  return text;
}
