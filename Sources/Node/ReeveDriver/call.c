#define _GNU_SOURCE
#include "call.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "failure.h"
#include "settings.h"
#include "tools.h"
#include "user_rights.h"

#define GRACE_SECONDS 1

/// Joins the control groups of a running task, whose first process is `task`. 0: the supervisor has lent them.
static void join_task(pid_t task, struct words groups) {
  // The task's signals reach all members of its groups. Only SIGKILL may end a checkpoint halfway.
  for (int number = 1; number < NSIG; number++) {
    if (number != SIGCHLD && number != SIGPIPE) signal(number, SIG_IGN);
  }
  for (size_t i = 0; i < groups.count; i++) {
    int file = open(formatted("%s/cgroup.procs", groups.items[i]), O_WRONLY | O_CLOEXEC);
    if (file >= 0 && write(file, "0", 1) == 1) continue;
    // An ordinary user can't move a process from a login session to a delegated unit.
    if (geteuid() == 0) fail(REASON_DRIVER, "cannot join %s: %s", groups.items[i], strerror(errno));
  }
  // The groups of an ended task may already belong to another one.
  if (task != 0 && kill(task, 0) != 0) fail(REASON_DRIVER, "the task has ended");
}

static noreturn void become_program(char **words, bool is_for_user) {
  setpgid(0, 0);
  if (*setting("TASK_CGROUPS") != 0) join_task(atoi(setting("TASK_PID")), words_split(setting("TASK_CGROUPS"), "\n"));
  if (is_for_user) {
    struct task_user user = setting_user();
    if (!user_become(&user)) fail(REASON_DRIVER, "cannot act as user %u: %s; run the agent as root", user.uid, strerror(errno));
  }
  sigset_t none;
  sigemptyset(&none);
  sigprocmask(SIG_SETMASK, &none, NULL);
  // Unlike `execv`, this also runs a script without a first line `#!`.
  if (chdir("/") == 0) execvp(words[0], words);
  fail(REASON_DRIVER, "cannot start %s: %s", words[0], strerror(errno));
}

/// Reaps the children that have ended. Returns whether the program was among them.
static bool reap(pid_t program, int *status) {
  for (pid_t pid; (pid = waitpid(-1, status, WNOHANG)) > 0;) {
    if (pid == program) return true;
  }
  return false;
}

/// Returns the wait status of the program. `signals` are blocked.
static int await_program(pid_t program, const sigset_t *signals) {
  int status;
  for (bool is_stopping = false; !reap(program, &status);) {
    int number = sigwaitinfo(signals, NULL);
    if (number == SIGALRM) {
      kill(-program, SIGKILL);
      kill(program, SIGKILL);
    } else if (number == SIGTERM && !is_stopping) {
      is_stopping = true;
      kill(-program, SIGTERM);
      alarm(GRACE_SECONDS);
    }
  }
  return status;
}

/// Kills and reaps the children. Returns whether there was one.
///
/// It tries all processes, because not every kernel lists the children in /proc.
static bool kill_children(void) {
  struct words names = directory_names("/proc");
  bool has_reaped = false;
  for (size_t i = 0; i < names.count; i++) {
    pid_t pid = atoi(names.items[i]), found = pid > 0 ? waitpid(pid, NULL, WNOHANG) : -1;
    // A child can be out of reach, for example after `sudo`.
    if (found == 0 && kill(pid, SIGKILL) == 0) found = waitpid(pid, NULL, 0);
    has_reaped |= found > 0;
  }
  return has_reaped;
}

/// The children of each killed process become children of this one.
static void kill_descendants(void) {
  while (waitpid(-1, NULL, WNOHANG) >= 0 && kill_children()) continue;
}

int call_main(char **arguments) {
  sigset_t all;
  sigfillset(&all);
  sigprocmask(SIG_SETMASK, &all, NULL);
  prctl(PR_SET_CHILD_SUBREAPER, 1);
  // The kernel sends this signal when the calling thread of the agent ends. That thread waits for this process.
  prctl(PR_SET_PDEATHSIG, SIGTERM);
  if (getppid() != atoi(arguments[0])) fail(REASON_DRIVER, "the agent has ended");
  pid_t program = fork();
  if (program < 0) fail(REASON_DRIVER, "cannot start %s: %s", arguments[2], strerror(errno));
  if (program == 0) become_program(arguments + 2, strcmp(arguments[1], "user") == 0);
  setpgid(program, program);
  int status = await_program(program, &all);
  kill_descendants();
  if (WIFSIGNALED(status)) end_by_signal(WTERMSIG(status));
  return WEXITSTATUS(status);
}
