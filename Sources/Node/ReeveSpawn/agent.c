#define _GNU_SOURCE
#include "agent.h"

#include <errno.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "deferred.h"
#include "descriptors.h"
#include "guests.h"
#include "ledger.h"
#include "loans.h"
#include "log.h"
#include "protocol.h"
#include "reports.h"
#include "tasks.h"
#include "usage.h"

#define READ_AT_ONCE (256u << 10)
#define SOCKET_BUFFER (1 << 20)
#define UNSENT_MAX (64u << 20)
// Limits the starts per turn, so that results and starts are reported to the agent in between.
#define SPAWNS_A_TURN 16
// On a busy node, even an empty task takes several milliseconds.
#define STARTS_HELD_MS 10

struct buffer agent_out;

static int connection = -1;
static bool greeted, has_asked, waits_for_room;
static struct buffer in;
static size_t parsed;

bool agent_connected(void) { return connection >= 0; }

static void disconnect(const char *why) {
  note("agent disconnected reason=\"%s\"", why);
  close(connection);
  connection = -1;
  greeted = has_asked = waits_for_room = false;
  in.length = parsed = agent_out.length = 0;
  while (deferred_first() != NULL) deferred_remove(deferred_first());
  loans_take_back_all();
}

void agent_accept(int poll, int listener) {
  int fresh = accept4(listener, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
  if (fresh < 0) return;
  if (connection >= 0) disconnect("replaced by a new connection");
  int size = SOCKET_BUFFER;
  setsockopt(fresh, SOL_SOCKET, SO_SNDBUF, &size, sizeof size);
  connection = fresh;
  struct epoll_event interest = {.events = EPOLLIN, .data.fd = connection};
  if (epoll_ctl(poll, EPOLL_CTL_ADD, connection, &interest) != 0) disconnect(strerror(errno));
}

// MARK: Requests

static bool take_strings(struct reader *r, struct reader *items, uint32_t *count, size_t *bytes) {
  *count = take_u32(r);
  if (r->bad || *count > STRINGS_MAX) return false;
  items->at = r->at;
  items->bad = false;
  for (uint32_t i = 0; i < *count; i++) *bytes += take_name(r, FRAME_MAX).length + 1;
  items->end = r->at;
  return !r->bad;
}

static void add_group(struct account *account, uint64_t value) {
  if (value > 0 && account->group_count < GROUPS_MAX) account->groups[account->group_count++] = (uint32_t)(value - 1);
}

static bool add_device(struct devices *devices, uint64_t number) {
  if (devices->count == DEVICES_MAX || number > INT32_MAX) return false;
  devices->numbers[devices->count++] = (uint32_t)number;
  return true;
}

/// Reads the list of limits. Unknown keys are skipped, because they come from another version.
static void take_limits(struct reader *r, struct command *command) {
  command->limits.user = geteuid();
  for (uint32_t count = take_u32(r); count > 0 && !r->bad; count--) {
    uint8_t key = take_u8(r);
    uint64_t value = take_u64(r);
    switch (key) {
      case LIMIT_MEMORY: command->limits.memory = value; break;
      case LIMIT_CPU: command->limits.cpu = value; break;
      case LIMIT_CPU_MOST: command->limits.cpu_most = value; break;
      case LIMIT_PROCESSES: command->limits.processes = value; break;
      case LIMIT_USER_PROCESSES: command->limits.user_processes = value; break;
      case LIMIT_OUTPUT: command->output = value; break;
      case LIMIT_USER: command->account.user = command->limits.user = (uint32_t)value; break;
      case LIMIT_GROUP: add_group(&command->account, value); break;
      case LIMIT_KEEP_RIGHTS: command->account.is_for_files = value != 0; break;
      case LIMIT_OWN_TMP: command->own_tmp = value != 0; break;
      case LIMIT_OWN_SHM: command->own_shm = value != 0; break;
      case LIMIT_INPUT: command->input = (uint8_t)value; break;
      case LIMIT_UMASK: command->umask_plus_one = (uint32_t)value; break;
      case LIMIT_DENIED_DEVICE: r->bad |= !add_device(&command->limits.denied, value); break;
      case LIMIT_PIN: pins_add(&command->pins, value); break;
      case LIMIT_TIME: command->time_ms = value; break;
      case LIMIT_TIME_REASON: command->reason = (uint8_t)value; break;
      case LIMIT_GRACE: command->grace_ms = value < UINT32_MAX ? (uint32_t)value : UINT32_MAX; break;
    }
  }
}

static void take_output_files(struct reader *r, struct command *command) {
  command->output_file = take_name(r, PATH_BYTES_MAX);
  command->error_file = take_name(r, PATH_BYTES_MAX);
  command->appends = take_u8(r) != 0;
  command->bytes += command->output_file.length + command->error_file.length + 2;
}

static bool take_command(struct reader *r, struct command *command) {
  command->frame = (struct text){r->at, (uint32_t)(r->end - r->at)};
  command->attempt = take_u64(r);
  command->slot = take_name(r, PATH_BYTES_MAX);
  command->directory = take_name(r, PATH_BYTES_MAX);
  if (r->bad || command->slot.length == 0) return false;
  if (!take_strings(r, &command->arguments, &command->argument_count, &command->bytes)) return false;
  if (!take_strings(r, &command->environment, &command->environment_count, &command->bytes)) return false;
  command->tag = take_string(r, TAG_MAX);
  take_limits(r, command);
  take_output_files(r, command);
  return !r->bad && command->argument_count > 0;
}

/// `kill_reason`: see `tasks_spawn`.
static bool spawn(struct reader *r, const uint8_t *kill_reason) {
  struct command command = {0};
  if (!take_command(r, &command)) return false;
  tasks_spawn(&command, kill_reason, &agent_out);
  return true;
}

static bool enter(struct reader *r) {
  struct task *task = table_find(take_u64(r));
  struct text socket_name = take_name(r, SOCKET_NAME_MAX);
  struct command command = {0};
  bool is_known = task != NULL && task->spawn.length > 0
                  && take_command(&(struct reader){task->spawn.bytes, task->spawn.bytes + task->spawn.length, false}, &command);
  if (!take_strings(r, &command.arguments, &command.argument_count, &command.bytes) || command.argument_count == 0) return false;
  guests_start(task, is_known ? &command : NULL, socket_name);
  return true;
}

static bool order_kill(struct reader *r) {
  uint64_t attempt = take_u64(r);
  uint8_t reason = take_u8(r);
  uint32_t grace_ms = take_u32(r);
  if (r->bad) return false;
  for (struct deferred *request; (request = deferred_find(attempt)) != NULL; deferred_remove(request)) {
    if (request->kind == FRAME_SPAWN && !spawn(&request->body, &reason)) return false;
  }
  tasks_order_kill(attempt, reason, grace_ms);
  return true;
}

static bool send_signal(struct reader *r) {
  uint64_t attempt = take_u64(r);
  uint8_t number = take_u8(r);
  uint8_t target = r->at < r->end ? take_u8(r) : 0;
  if (r->bad) return false;
  tasks_signal(attempt, number, target);
  return true;
}

static bool end_input(struct reader *r) {
  uint64_t attempt = take_u64(r);
  if (r->bad) return false;
  tasks_end_input(attempt);
  return true;
}

static bool change(struct reader *r) {
  struct command command = {.attempt = take_u64(r), .tag = take_string(r, TAG_MAX)};
  take_limits(r, &command);
  if (r->bad) return false;
  tasks_change(&command);
  return true;
}

static bool lend(struct reader *r) {
  struct command command = {.attempt = take_u64(r)};
  take_limits(r, &command);
  if (!r->bad) loans_lend(command.attempt, &command.limits, &agent_out);
  return !r->bad;
}

static bool forget(struct reader *r) {
  uint32_t count = take_u32(r);
  if (r->bad || (size_t)(r->end - r->at) < (size_t)count * 8) return false;
  for (uint32_t i = 0; i < count; i++) ledger_forget(take_u64(r));
  return true;
}

static bool hello(struct reader *r) {
  uint32_t version = take_u32(r);
  if (r->bad || greeted) return false;
  if (version != PROTOCOL_VERSION) {
    note("protocol mismatch agent=%u supervisor=%u", version, PROTOCOL_VERSION);
    return false;
  }
  greeted = true;
  // Drop the frames from earlier in this turn, because WELCOME covers them.
  agent_out.length = 0;
  report_all(&agent_out);
  return true;
}

static bool shut_down(struct reader *r) {
  uint32_t grace_ms = take_u32(r);
  if (r->bad) return false;
  tasks_shut_down(grace_ms, REASON_SHUTDOWN);
  return true;
}

static void answer(void) {
  size_t frame = frame_begin(&agent_out, FRAME_PONG);
  put_u8(&agent_out, tasks_shutting_down() != 0);
  frame_end(&agent_out, frame);
}

void agent_tell_shutdown(void) { if (has_asked) answer(); }

/// Handles one request. False: the request is invalid.
static bool handle(uint8_t kind, struct reader *r) {
  if (kind != FRAME_HELLO && !greeted) return false;
  switch (kind) {
    case FRAME_HELLO: return hello(r);
    case FRAME_SPAWN: return spawn(r, NULL);
    case FRAME_KILL: return order_kill(r);
    case FRAME_SIGNAL: return send_signal(r);
    case FRAME_FORGET: return forget(r);
    case FRAME_SHUTDOWN: return shut_down(r);
    case FRAME_CHANGE: return change(r);
    case FRAME_END_INPUT: return end_input(r);
    case FRAME_ENTER: return enter(r);
    case FRAME_BORROW: return lend(r);
    case FRAME_RETURN: loans_take_back(take_u64(r)); return !r->bad;
    case FRAME_MEASURE: usage_put_all(&agent_out); return true;
    case FRAME_PING:
      has_asked = true;
      answer();
      return true;
  }
  // Ignore unknown requests, because they come from a newer agent that works without the answer.
  return kind < FRAME_WELCOME;
}

// MARK: Waiting for descriptors

/// Without running tasks, waiting would free nothing. During a shutdown, a SPAWN fails without descriptors.
static bool can_spawn(void) { return descriptors_restore_reserve() || tasks_none_running() || tasks_shutting_down() != 0; }

/// Defers a SPAWN if descriptors are short, and the requests that must follow it. False: handle the request now.
static bool defer(uint8_t kind, struct reader body) {
  static bool has_logged;
  if (!greeted || (kind != FRAME_SPAWN && kind != FRAME_CHANGE && kind != FRAME_END_INPUT)) return false;
  struct reader head = body;
  uint64_t attempt = take_u64(&head);
  if (table_find(attempt) != NULL) return false;
  if (deferred_first() == NULL && (kind != FRAME_SPAWN || can_spawn())) return false;
  if (!has_logged) note("launches wait for file descriptors running=%u hint=\"raise ulimit -Hn\"", living.count);
  has_logged = true;
  deferred_add(attempt, kind, body);
  return true;
}

static bool can_resume(void) { return deferred_first() != NULL && (deferred_first()->kind != FRAME_SPAWN || can_spawn()); }

// MARK: Receiving

/// The length of the next frame (kind and body). 0: the frame is incomplete, or its length is invalid (`*bad`).
static uint32_t next_frame(bool *bad) {
  struct reader head = {in.bytes + parsed, in.bytes + in.length, false};
  *bad = false;
  if (in.length - parsed < 4) return 0;
  uint32_t length = take_u32(&head);
  *bad = length == 0 || length > FRAME_MAX;
  return *bad || in.length - parsed - 4 < length ? 0 : length;
}

bool agent_has_more(void) {
  bool bad;
  return connection >= 0 && (next_frame(&bad) != 0 || can_resume());
}

static bool fill(void) {
  buffer_consume(&in, parsed);
  parsed = 0;
  buffer_reserve(&in, READ_AT_ONCE);
  ssize_t count = read(connection, in.bytes + in.length, in.capacity - in.length);
  if (count < 0 && (errno == EAGAIN || errno == EINTR)) return true;
  if (count <= 0) {
    disconnect(count == 0 ? "connection closed" : strerror(errno));
    return false;
  }
  in.length += (size_t)count;
  return true;
}

void agent_receive(bool readable) {
  if (connection < 0) return;
  bool bad = false;
  if (readable && next_frame(&bad) == 0 && !fill()) return;
  int spawns = 0;
  for (; !bad && spawns < SPAWNS_A_TURN && can_resume(); spawns++) {
    struct deferred *request = deferred_first();
    bad = !handle(request->kind, &request->body);
    deferred_remove(request);
  }
  while (!bad && spawns < SPAWNS_A_TURN) {
    uint32_t length = next_frame(&bad);
    if (length == 0) break;
    uint8_t kind = in.bytes[parsed + 4];
    struct reader body = {in.bytes + parsed + 5, in.bytes + parsed + 4 + length, false};
    bad = !defer(kind, body) && !handle(kind, &body);
    if (bad) break;
    parsed += 4 + length;
    if (kind == FRAME_SPAWN) spawns++;
  }
  if (bad) disconnect("malformed message");
}

// MARK: Answers

static void watch(int poll, bool for_room) {
  if (for_room == waits_for_room) return;
  waits_for_room = for_room;
  struct epoll_event interest = {.events = EPOLLIN | (for_room ? EPOLLOUT : 0), .data.fd = connection};
  epoll_ctl(poll, EPOLL_CTL_MOD, connection, &interest);
}

static void send_now(int poll) {
  ssize_t count = send(connection, agent_out.bytes, agent_out.length, MSG_NOSIGNAL);
  if (count < 0 && errno != EAGAIN && errno != EINTR) {
    disconnect(strerror(errno));
    return;
  }
  if (count > 0) buffer_consume(&agent_out, (size_t)count);
  if (agent_out.length > UNSENT_MAX) {
    // No result is lost, because the agent gets the full state again when it reconnects.
    disconnect("the agent isn't reading");
    return;
  }
  watch(poll, agent_out.length > 0);
}

/// The deadline for sending a buffer that holds only STARTED frames.
static uint64_t starts_due_ms = UINT64_MAX;

/// Whether to delay STARTED frames. A short task's result follows at once, so both can share one write and one wakeup.
static bool hold_starts(void) {
  if (agent_out.length != starts_unsaid()) return false;
  if (starts_due_ms == UINT64_MAX) starts_due_ms = boot_ms() + STARTS_HELD_MS;
  return boot_ms() < starts_due_ms;
}

uint64_t agent_send(int poll) {
  if (!greeted) agent_out.length = 0;
  if (connection < 0 || agent_out.length == 0) {
    starts_said();
    starts_due_ms = UINT64_MAX;
    return UINT64_MAX;
  }
  if (hold_starts()) return starts_due_ms;
  starts_said();
  starts_due_ms = UINT64_MAX;
  send_now(poll);
  return UINT64_MAX;
}
