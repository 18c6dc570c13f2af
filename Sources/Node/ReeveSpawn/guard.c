#define _GNU_SOURCE
#include "guard.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "daemon.h"
#include "held_pipes.h"
#include "log.h"
#include "senders.h"

// Exceeds the number of starts in one turn. After the turn, their pids are on disk.
#define BIRTHS 64u
// Should exceed the number of exits in one turn. After the turn, their results are on disk.
#define EXITS 512u
// Limits the restarts, because a supervisor that never gets ready would fail forever.
#define FAILURES_MAX 3
#define LOG_EVERY_MS 1000

/// Shared by the guard and all of its supervisors.
static struct births {
  struct {
    uint64_t attempt;
    pid_t pid;
  } all[BIRTHS];
  uint32_t next, is_ready;
  struct reaped exits[EXITS];
  uint32_t next_exit;
} *births;

static int notices[2] = {-1, -1};
static pid_t guard;
static bool has_replaced;

// MARK: Births

pid_t *guard_expect(uint64_t attempt) {
  uint32_t i = births->next++ % BIRTHS;
  births->all[i].pid = 0;
  births->all[i].attempt = attempt;
  return &births->all[i].pid;
}

pid_t guard_find(uint64_t attempt) {
  for (uint32_t i = 0; i < BIRTHS; i++) {
    if (births->all[i].attempt == attempt) return births->all[i].pid;
  }
  return -1;
}

// MARK: Exits

static int status_of(const siginfo_t *info) {
  if (info->si_code == CLD_EXITED) return W_EXITCODE(info->si_status, 0);
  return W_EXITCODE(0, info->si_status) | (info->si_code == CLD_DUMPED ? WCOREFLAG : 0);
}

bool guard_reap(const siginfo_t *info, struct reaped *reaped) {
  *reaped = (struct reaped){.pid = info->si_pid, .session = getsid(info->si_pid), .status = status_of(info)};
  // Unlike the C wrapper, the system call also returns the usage of an unreaped process.
  syscall(SYS_waitid, P_PID, info->si_pid, NULL, WEXITED | WNOHANG | WNOWAIT, &reaped->used);
  births->exits[__atomic_fetch_add(&births->next_exit, 1, __ATOMIC_RELAXED) % EXITS] = *reaped;
  return waitpid(info->si_pid, NULL, WNOHANG) == info->si_pid;
}

bool guard_recall(pid_t pid, struct reaped *reaped) {
  for (uint32_t i = births->next_exit, tries = 0; tries < EXITS; tries++) {
    *reaped = births->exits[--i % EXITS];
    if (reaped->pid == pid) return true;
  }
  return false;
}

// MARK: The supervisor's side

bool guard_has_replaced(void) { return has_replaced; }
void guard_note_ready(void) { births->is_ready = 1; }
int guard_file(void) { return notices[0]; }
pid_t guard_pid(void) { return guard; }

bool guard_take(struct reaped *reaped) {
  ssize_t count = read(notices[0], reaped, sizeof *reaped);
  if (count == 0) {
    note("guard exited");
    close(notices[0]);
    notices[0] = -1;
    guard = 0;
    held_pipes_forget_guard();
  }
  return count == (ssize_t)sizeof *reaped;
}

// MARK: The guard

static bool has_room(void) {
  struct pollfd end = {.fd = notices[1], .events = POLLOUT};
  return poll(&end, 1, 0) == 1 && (end.revents & POLLOUT) != 0;
}

/// Reaps the processes of earlier supervisors, and reports them to the current one.
/// False: call again soon, because the pipe is full or the supervisor itself has exited.
static bool hand_on(pid_t supervisor) {
  for (;;) {
    siginfo_t info = {0};
    if (waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT) != 0 || info.si_pid == 0) return true;
    if (info.si_pid == supervisor || !has_room()) return false;
    struct reaped reaped;
    if (!guard_reap(&info, &reaped)) return true;
    // The write is atomic, because it is shorter than PIPE_BUF.
    if (write(notices[1], &reaped, sizeof reaped) != (ssize_t)sizeof reaped) return true;
  }
}

static void resume(pid_t supervisor) {
  static uint64_t noted_ms;
  siginfo_t info = {0};
  if (waitid(P_PID, (id_t)supervisor, &info, WSTOPPED | WNOHANG) != 0 || info.si_pid == 0) return;
  if (boot_ms() - noted_ms >= LOG_EVERY_MS) note("stopped supervisor resumed pid=%d", (int)supervisor);
  noted_ms = boot_ms();
  kill(supervisor, SIGCONT);
}

/// Forwards a signal as SIGTERM, unless a task sent it.
/// The kind of sender is attached, because the supervisor can't determine it any more.
static void pass_on(pid_t supervisor, enum sender sender) {
  if (sender != SENDER_TASK) sigqueue(supervisor, SIGTERM, (union sigval){.sival_int = (int)sender});
}

/// Waits until the supervisor exits, and returns its wait(2) status.
static int watch_over(pid_t supervisor) {
  sigset_t heard;
  sigemptyset(&heard);
  sigaddset(&heard, SIGCHLD);
  sigaddset(&heard, SIGTERM);
  sigaddset(&heard, SIGINT);
  sigaddset(&heard, HELD_PIPES_SIGNAL);
  sigaddset(&heard, SIGNAL_OF_UNIT);
  static const struct timespec soon = {.tv_nsec = 1000000};
  // The first wait has a timeout, because tasks may have exited with the last supervisor and their SIGCHLDs were merged.
  for (bool is_done = false;;) {
    siginfo_t info = {0};
    int number = sigtimedwait(&heard, &info, is_done ? NULL : &soon);
    if (number == SIGTERM || number == SIGINT || number == SIGNAL_OF_UNIT) pass_on(supervisor, sender_of(info.si_pid, 0));
    held_pipes_receive();
    resume(supervisor);
    int status;
    if (waitpid(supervisor, &status, WNOHANG) == supervisor) return status;
    is_done = hand_on(supervisor);
  }
}

/// Exits the guard if the supervisor exited with 0, or exited before it was ready.
/// Also exits after FAILURES_MAX supervisors in a row weren't ready. In all other cases the caller starts a new one.
static void end_or_replace(pid_t supervisor, int status) {
  static int failures;
  failures = births->is_ready ? 0 : failures + 1;
  births->is_ready = 0;
  if (WIFEXITED(status) && (WEXITSTATUS(status) == 0 || failures > 0)) _exit(WEXITSTATUS(status));
  if (WIFSIGNALED(status)) note("supervisor killed pid=%d signal=%d", (int)supervisor, WTERMSIG(status));
  if (failures >= FAILURES_MAX) _exit(1);
}

/// Makes this process a subreaper, which children don't inherit. Only CPU emulators refuse this, and tasks still run there.
static void adopt_orphans(void) {
  if (prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) != 0) note("cannot become a subreaper: %s", strerror(errno));
}

void guard_stand(void) {
  sigset_t all;
  sigfillset(&all);
  sigprocmask(SIG_SETMASK, &all, NULL);
  births = mmap(NULL, sizeof *births, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  if (births == MAP_FAILED) die("mmap: %s", strerror(errno));
  adopt_orphans();
  if (pipe2(notices, O_CLOEXEC | O_NONBLOCK) != 0) die("pipe: %s", strerror(errno));
  held_pipes_prepare();
  for (pid_t own = getpid();;) {
    held_pipes_receive();
    pid_t child = fork();
    if (child < 0) die("fork: %s", strerror(errno));
    if (child == 0) {
      guard = own;
      close(notices[1]);
      held_pipes_leave_guard(guard);
      adopt_orphans();
      return;
    }
    leave_ready_to_child();
    end_or_replace(child, watch_over(child));
    has_replaced = true;
  }
}
