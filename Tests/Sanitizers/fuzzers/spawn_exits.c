// The exits file of an earlier supervisor. A checksum of 0 stands for the right one, which a fuzzer would never find.
#define _GNU_SOURCE
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <zlib.h>

#include "ReeveSpawn/files.h"
#include "ReeveSpawn/guard.h"
#include "ReeveSpawn/hierarchies.h"
#include "ReeveSpawn/process_look.h"
#include "ReeveSpawn/recovery.h"
#include "ReeveSpawn/reports.h"
#include "ReeveSpawn/strays.h"
#include "ReeveSpawn/tasks.h"
#include "harness.h"

#define HEADER_BYTES 12

static bool has_replaced;

struct slot *slot_adopt(struct text path) {
  require(path.length <= PATH_BYTES_MAX);
  use_bytes(path.bytes, path.length);
  struct slot *slot = must_allocate(sizeof *slot);
  slot->path = strndup((const char *)path.bytes, path.length);
  return slot;
}

struct group *group_adopt(struct reader *from) {
  use_bytes(from->at, (size_t)(from->end - from->at));
  return NULL;
}

// The ID of this boot is "boot 0".
void read_file(int, const char *, char *text, size_t size) { snprintf(text, size, "boot"); }
struct process_look process_look(pid_t) { return (struct process_look){0}; }

bool guard_has_replaced(void) { return has_replaced; }
pid_t guard_find(uint64_t) { return -1; }
bool kill_chosen(bool (*)(pid_t, pid_t)) { return false; }
struct slot_use slot_look(const struct slot *) { return (struct slot_use){0}; }
uint8_t hierarchies_controls(void) { return 0; }
bool namespaces_can_separate_ipc(void) { return false; }
void each_process(void (*)(pid_t)) {}
void groups_clear(void) {}
void outputs_clear(void) {}
void slot_release(struct slot *, bool) {}
void tasks_adopt(struct task *) {}

static void add_checksums(uint8_t *bytes, size_t size) {
  struct {
    uint32_t length, checksum;
  } head;
  for (size_t at = HEADER_BYTES; at + sizeof head <= size; at += sizeof head + head.length) {
    memcpy(&head, bytes + at, sizeof head);
    if (head.checksum != 0 || head.length > size - at - sizeof head) continue;
    head.checksum = (uint32_t)crc32(0, bytes + at + sizeof head, head.length);
    memcpy(bytes + at, &head, sizeof head);
  }
}

void fuzz(const uint8_t *bytes, size_t size) {
  guard_buffers(0);
  has_replaced = size % 2 == 0;
  uint8_t *file = memcpy(malloc(size), bytes, size);
  add_checksums(file, size);
  input_replace(file, size);
  recover_tasks();
  report_all(&(struct buffer){0});
}
