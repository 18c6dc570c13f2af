// The frames from the agent to the supervisor. They have the commands and variables of users.
#define _GNU_SOURCE
#include <stdlib.h>
#include <string.h>

#include "ReeveSpawn/agent.h"
#include "ReeveSpawn/descriptors.h"
#include "ReeveSpawn/guests.h"
#include "ReeveSpawn/ledger.h"
#include "ReeveSpawn/loans.h"
#include "ReeveSpawn/reports.h"
#include "ReeveSpawn/tasks.h"
#include "ReeveSpawn/usage.h"
#include "harness.h"

int __wrap_accept4(int, void *, void *, int) { return input_socket(); }
int __wrap_epoll_ctl(int, int, int, void *) { return 0; }

static size_t bytes_of(struct reader items, uint32_t count) {
  size_t bytes = 0;
  while (count-- > 0) bytes += take_name(&items, FRAME_MAX).length + 1;
  require(!items.bad);
  return bytes;
}

static void use_path(struct text path) {
  require(path.length <= PATH_BYTES_MAX);
  use_bytes(path.bytes, path.length);
}

/// `launch` relies on these bounds. The sanitizer can't watch it, because it copies into a mapping.
static void use_command(const struct command *command) {
  size_t bytes = bytes_of(command->arguments, command->argument_count) + bytes_of(command->environment, command->environment_count);
  require(bytes + command->output_file.length + command->error_file.length <= command->bytes);
  require(command->argument_count > 0 && command->slot.length > 0 && command->account.group_count <= GROUPS_MAX);
  use_path(command->slot);
  use_path(command->directory);
  use_path(command->output_file);
  use_path(command->error_file);
  use_bytes(command->tag.bytes, command->tag.length);
}

void tasks_spawn(const struct command *command, const uint8_t *, struct buffer *) {
  use_command(command);
  if (table_find(command->attempt) != NULL) return;
  struct task *task = table_add(command->attempt);
  list_add(&living, task);
  struct text frame = command->frame;
  task->spawn = (struct text){memcpy(malloc(frame.length), frame.bytes, frame.length), frame.length};
}

void guests_start(struct task *, struct command *command, struct text socket_name) {
  require(socket_name.length <= SOCKET_NAME_MAX);
  use_bytes(socket_name.bytes, socket_name.length);
  if (command != NULL) use_command(command);
}

void tasks_change(const struct command *command) { use_bytes(command->tag.bytes, command->tag.length); }

// The descriptors suffice for one task, so that later ones are deferred.
bool descriptors_restore_reserve(void) { return false; }
bool tasks_none_running(void) { return living.count == 0; }

void tasks_order_kill(uint64_t attempt, uint8_t, uint32_t) {
  if (table_find(attempt) != NULL) table_remove(table_find(attempt), &living);
}

void ledger_forget(uint64_t) {}
void loans_lend(uint64_t, const struct limits *, struct buffer *) {}
void loans_take_back(uint64_t) {}
void loans_take_back_all(void) {}
void report_all(struct buffer *) {}
void tasks_end_input(uint64_t) {}
void tasks_shut_down(uint32_t, uint8_t) {}
void tasks_signal(uint64_t, uint8_t, uint8_t) {}
void usage_put_all(struct buffer *) {}
uint8_t tasks_shutting_down(void) { return 0; }

void fuzz(const uint8_t *, size_t) {
  guard_buffers(0);
  agent_accept(-1, -1);
  while (agent_connected()) agent_receive(true);
}
