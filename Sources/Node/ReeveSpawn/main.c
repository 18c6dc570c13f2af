// reeve-spawn: the supervisor, which is the parent of a node's tasks.
// It outlives the agent, so that the agent can crash or be upgraded without harming a task.
// It keeps every result until the agent has acknowledged it. protocol.h describes their messages.
//
// Its files form layers, from the top. Calls go down, or one way within a layer:
// 1. requests: main, agent, recovery
// 2. the life of a task: tasks, endings, signal_queue, processes, usage, guests, ledger, reports
// 3. its resources: launch, outputs, inputs, slots, namespaces, groups, hierarchy_setup, members, hierarchies
// 4. the base: guard, held_pipes, exits, table, process_look, files, buffer, log
#define _GNU_SOURCE
#include <errno.h>
#include <getopt.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/signalfd.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

#include "agent.h"
#include "copying.h"
#include "daemon.h"
#include "deferred.h"
#include "endings.h"
#include "exits.h"
#include "guard.h"
#include "hierarchy_setup.h"
#include "launch.h"
#include "loans.h"
#include "log.h"
#include "namespaces.h"
#include "outputs.h"
#include "process_look.h"
#include "processes.h"
#include "protocol.h"
#include "recovery.h"
#include "senders.h"
#include "signal_queue.h"
#include "strays.h"
#include "tasks.h"
#include "victims.h"

// Equals `Supervisor.shutdownGraceMax` of the agent.
#define SHUTDOWN_GRACE_MAX_MS 90000
// Short, because the batch system has already taken the node back.
#define OWNERLESS_GRACE_MAX_MS 5000
#define OWNER_CHECK_MS 200
// Limits the rounds of `kill_orphans`, because a process that waits for a dead disk can't be killed.
#define ORPHAN_ROUNDS 200

static struct {
  const char *directory;
  uint64_t linger_ms;
  pid_t owner;
  bool foreground, fork_plainly, waits, needs_devices;
} options = {.linger_ms = 10000};

static int poll_set, signals, timer, listener, outputs, mounts;
static bool is_unit_stopping;
static uint64_t idle_since_ms, armed_for_ms = UINT64_MAX;

static void usage(FILE *to) {
  fputs(
      "usage: reeve-spawn --directory DIR [--linger SECONDS] [--owner PID] [--devices] [--wait] [--foreground] [--fork]\n"
      "  --directory DIR   keep spawn.sock, spawn.pid, spawn.log and exits in this directory\n"
      "  --linger SECONDS  exit after this time without an agent or task (default: 10)\n"
      "  --owner PID       stop all tasks and exit when this agent is gone\n"
      "  --devices         also use the device controller of cgroup version 1\n"
      "  --wait            start at the end of standard input, when this process is in its unit\n"
      "  --foreground      stay in the foreground, log to standard error\n"
      "  --fork            start tasks with fork(2), slower; for memory checkers\n",
      to);
}

static void parse(int count, char **arguments) {
  static const struct option known[] = {
      {"directory", required_argument, NULL, 'd'}, {"linger", required_argument, NULL, 'l'},
      {"foreground", no_argument, NULL, 'f'},      {"fork", no_argument, NULL, 'F'},
      {"help", no_argument, NULL, 'h'},            {"owner", required_argument, NULL, 'o'},
      {"wait", no_argument, NULL, 'w'},            {"devices", no_argument, NULL, 'D'},
      {NULL, 0, NULL, 0},
  };
  for (int option; (option = getopt_long(count, arguments, "", known, NULL)) != -1;) {
    char *end = NULL;
    switch (option) {
      case 'd': options.directory = optarg; break;
      case 'l':
        options.linger_ms = strtoull(optarg, &end, 10) * 1000;
        if (*end == 0 && end != optarg) break;
        usage(stderr);
        exit(2);
      case 'o':
        options.owner = (pid_t)strtol(optarg, &end, 10);
        if (*end == 0 && options.owner > 0) break;
        usage(stderr);
        exit(2);
      case 'D': options.needs_devices = true; break;
      case 'w': options.waits = true; break;
      case 'f': options.foreground = true; break;
      case 'F': options.fork_plainly = true; break;
      case 'h': usage(stdout); exit(fflush(stdout) == 0 ? 0 : 1);
      default: usage(stderr); exit(2);
    }
  }
  if (options.directory == NULL || optind != count) {
    usage(stderr);
    exit(2);
  }
}

static void watch_for(uint32_t events, int file) {
  struct epoll_event interest = {.events = events, .data.fd = file};
  if (file < 0 || epoll_ctl(poll_set, EPOLL_CTL_ADD, file, &interest) != 0) die("epoll: %s", strerror(errno));
}

static void watch(int file) { watch_for(EPOLLIN, file); }

static void start(void) {
  settle_in(options.directory);
  if (options.waits) await_end_of_input();
  lock_directory();
  if (!options.foreground) become_daemon();
  // This raises the limit of open files, which the guard needs as well.
  launch_prepare(options.fork_plainly);
  copying_prepare();
  guard_stand();
  write_pid();
  hierarchies_prepare(options.needs_devices);
  recover_tasks();
  victims_follow();
  sigset_t handled;
  sigemptyset(&handled);
  sigaddset(&handled, SIGCHLD);
  sigaddset(&handled, SIGTERM);
  sigaddset(&handled, SIGINT);
  sigaddset(&handled, SIGNAL_OF_UNIT);
  poll_set = epoll_create1(EPOLL_CLOEXEC);
  watch(signals = signalfd(-1, &handled, SFD_CLOEXEC | SFD_NONBLOCK));
  watch(timer = timerfd_create(CLOCK_BOOTTIME, TFD_CLOEXEC | TFD_NONBLOCK));
  watch(listener = listen_for_agents());
  watch(guard_file());
  watch(outputs = outputs_prepare());
  if ((mounts = namespaces_prepare()) >= 0) watch_for(EPOLLPRI, mounts);
  guard_note_ready();
  report_ready();
  idle_since_ms = boot_ms();
  note("started");
}

/// Starts an orderly shutdown. A signal from a task is ignored, because it may have been meant for the task's shell.
static void take_order_to_end(const struct signalfd_siginfo *signal) {
  static uint32_t last_sender;
  pid_t pid = (pid_t)signal->ssi_pid;
  enum sender sender = pid != 0 && pid == guard_pid() ? (enum sender)signal->ssi_int : sender_of(pid, guard_pid());
  if (sender == SENDER_TASK) {
    if (signal->ssi_pid != last_sender) note("signal from task ignored signal=%u pid=%u", signal->ssi_signo, signal->ssi_pid);
    last_sender = signal->ssi_pid;
    return;
  }
  is_unit_stopping |= signal->ssi_signo == SIGNAL_OF_UNIT;
  // A sender that is gone may have been a task. REASON_UNKNOWN makes its attempt count.
  // Otherwise that task could shut down one node after another.
  tasks_shut_down(SHUTDOWN_GRACE_MAX_MS, sender == SENDER_GONE ? REASON_UNKNOWN : REASON_SHUTDOWN);
  agent_tell_shutdown();
}

static void take_signals(void) {
  struct signalfd_siginfo found[16];
  ssize_t count = read(signals, found, sizeof found);
  for (ssize_t i = 0; i < count / (ssize_t)sizeof found[0]; i++) {
    if (found[i].ssi_signo != SIGCHLD) take_order_to_end(&found[i]);
  }
  endings_signals_read();
  endings_reap(&agent_out);
}

static void take_timer(void) {
  uint64_t expirations;
  ssize_t ignored = read(timer, &expirations, sizeof expirations);
  (void)ignored;
  armed_for_ms = UINT64_MAX;
}

static uint64_t linger_end(void) {
  // Unacknowledged results don't keep the supervisor alive once they are on disk.
  if (agent_connected() || !tasks_none_running() || exits_unwritten()) idle_since_ms = UINT64_MAX;
  else if (idle_since_ms == UINT64_MAX) idle_since_ms = boot_ms();
  return idle_since_ms == UINT64_MAX ? UINT64_MAX : idle_since_ms + options.linger_ms;
}

/// Shuts down if the owner is gone. Returns the time of the next check.
///
/// Without cgroups, a batch system can't find the supervisor and its tasks, so they would outlive the allocation.
/// An agent that restarts itself keeps its pid.
static uint64_t check_owner(void) {
  if (options.owner == 0 || agent_connected() || tasks_shutting_down() != 0) return UINT64_MAX;
  if (kill(options.owner, 0) == 0) return boot_ms() + OWNER_CHECK_MS;
  note("owner gone, stopping tasks pid=%d", (int)options.owner);
  tasks_shut_down(OWNERLESS_GRACE_MAX_MS, REASON_SHUTDOWN);
  return UINT64_MAX;
}

static bool is_orphan(pid_t pid, pid_t session) {
  (void)session;
  struct process_look look = process_look(pid);
  return look.runs && pid != getpid() && look.parent > 0 && (look.parent == getpid() || look.parent == guard_pid());
}

/// Kills the daemons that tasks have left behind. Their children become orphans, and are killed in the next round.
static void kill_orphans(void) {
  for (int round = 0; round < ORPHAN_ROUNDS && kill_chosen(is_orphan); round++) usleep(5000);
}

static void arm(uint64_t at_ms) {
  // Keep an earlier timer, because an early wakeup is harmless and setting it in every turn costs a system call.
  if (at_ms >= armed_for_ms) return;
  armed_for_ms = at_ms;
  // The time 0 would stop the timer.
  struct itimerspec when = {.it_value = {(time_t)(at_ms / 1000), (long)(at_ms % 1000) * 1000000 + 1}};
  timerfd_settime(timer, TFD_TIMER_ABSTIME, &when, NULL);
}

/// Runs one turn: handles events, requests and deadlines, writes to disk, and then sends to the agent.
/// True: the supervisor should exit.
static bool turn(void) {
  struct epoll_event events[8];
  int count = epoll_wait(poll_set, events, 8, agent_has_more() ? 0 : -1);
  bool readable = false, connecting = false;
  for (int i = 0; i < count; i++) {
    int file = events[i].data.fd;
    if (file == signals) take_signals();
    else if (file == timer) take_timer();
    else if (file == guard_file()) endings_take_reaped(&agent_out);
    else if (file == outputs) outputs_serve();
    else if (file == mounts) namespaces_drop_outdated();
    else if (file == listener) connecting = true;
    else readable |= (events[i].events & ~(uint32_t)EPOLLOUT) != 0;
  }
  // The signals in these requests share one snapshot.
  processes_expire();
  agent_receive(readable);
  if (connecting) agent_accept(poll_set, listener);
  uint64_t next_check = check_owner();
  signal_queue_serve();
  tasks_carry_out_orders(&agent_out);
  tasks_tick(&agent_out);
  exits_flush();
  uint64_t unsaid = agent_send(poll_set);

  if (tasks_shutting_down() != 0 && tasks_none_running() && deferred_first() == NULL && !loans_any()) return true;
  // Exit when idle without a guard, so that the next supervisor has one again.
  if (guard_pid() == 0 && tasks_none_running() && !exits_unwritten()) return true;
  uint64_t end = linger_end(), tick = tasks_next_tick();
  if (end <= boot_ms()) return true;
  if (unsaid < tick) tick = unsaid;
  if (next_check < tick) tick = next_check;
  arm(end < tick ? end : tick);
  return false;
}

int main(int count, char **arguments) {
  parse(count, arguments);
  start();
  // Run the first turn at once, because adopted tasks need it even if no agent connects.
  arm(boot_ms());
  while (!turn()) continue;
  if (options.owner != 0 || is_unit_stopping) kill_orphans();
  hierarchies_close();
  unlink("spawn.sock");
  note("ended");
  return 0;
}
