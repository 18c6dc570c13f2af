// An index for the question whether a type conforms to a protocol.
//
// On Linux, Swift's runtime reads all 17,000 conformances of the program for each new pair of type and protocol. That
// would be 40 % of a short command. The linker's option `--wrap` leads these questions here. The index answers the plain
// ones about structs and enums, and leaves all others to the runtime.
//
// The layouts are those of Swift's stable ABI. All Swift code must be linked statically.
#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>

struct metadata {
  uintptr_t kind;
  /// Only for the kinds below. It begins with its flags.
  const uint32_t *descriptor;
};

struct conformance {
  /// Offsets from each field.
  int32_t protocol, type, witnesses;
  uint32_t flags;
};

enum { KIND_STRUCT = 0x200, KIND_ENUM, KIND_OPTIONAL };
/// Types without this flag, such as those from C, can have several descriptors.
#define DESCRIPTOR_IS_UNIQUE 0x40
#define TYPE_IS_INDIRECT 0x8
/// A plain conformance may also be retroactive, and have resilient or generic witnesses. It has no conditions and no actor.
#define PLAIN_FLAGS (TYPE_IS_INDIRECT | 0x40 | 0x10000 | 0x20000)

extern const int32_t __start_swift5_protocol_conformances[], __stop_swift5_protocol_conformances[];
extern const void *swift_getWitnessTable(const struct conformance *, const struct metadata *, const void *conditions);
// These are weak, so that the file can also be linked without `--wrap`.
extern const void *__real_swift_conformsToProtocol(const void *, const void *) __attribute__((weak));
extern const void *__real_swift_conformsToProtocolWithExecutionContext(const void *, const void *, void *)
    __attribute__((weak));

/// A hash table with linear probing. A slot has the position of a record plus 1, or 0 if it is free.
static uint32_t *slots;
static size_t slot_mask;

static const void *follow(const int32_t *field, int32_t offset, bool is_indirect) {
  if (offset == 0) return NULL;
  const void *target = (const void *)((intptr_t)field + offset);
  return is_indirect ? *(const void *const *)target : target;
}

static const struct conformance *conformance_at(size_t position) {
  const int32_t *record = &__start_swift5_protocol_conformances[position];
  return follow(record, *record, false);
}

static const void *type_of(const struct conformance *conformance) {
  return follow(&conformance->type, conformance->type, conformance->flags & TYPE_IS_INDIRECT);
}

static const void *protocol_of(const struct conformance *conformance) {
  return follow(&conformance->protocol, conformance->protocol & ~1, conformance->protocol & 1);
}

static size_t first_slot(const void *type, const void *protocol) {
  return (((uintptr_t)type + 31 * (uintptr_t)protocol) * 0x9E3779B97F4A7C15 >> 32) & slot_mask;
}

static void build_index(void) {
  size_t count = (size_t)(__stop_swift5_protocol_conformances - __start_swift5_protocol_conformances);
  while (slot_mask < 2 * count) slot_mask = 2 * slot_mask + 1;
  slots = calloc(slot_mask + 1, sizeof *slots);
  for (uint32_t position = 0; slots != NULL && position < count; position++) {
    const struct conformance *conformance = conformance_at(position);
    if (conformance == NULL) continue;
    size_t slot = first_slot(type_of(conformance), protocol_of(conformance));
    while (slots[slot] != 0) slot = (slot + 1) & slot_mask;
    slots[slot] = position + 1;
  }
}

/// Sets `witnesses`, to NULL if the type doesn't conform. Returns false if the runtime must decide.
static bool look_up(const struct metadata *type, const void *protocol, const void **witnesses) {
  if (type->kind < KIND_STRUCT || type->kind > KIND_OPTIONAL || !(*type->descriptor & DESCRIPTOR_IS_UNIQUE)) return false;
  static pthread_once_t once = PTHREAD_ONCE_INIT;
  pthread_once(&once, build_index);
  if (slots == NULL) return false;
  const struct conformance *match = NULL;
  for (size_t slot = first_slot(type->descriptor, protocol); slots[slot] != 0; slot = (slot + 1) & slot_mask) {
    const struct conformance *conformance = conformance_at(slots[slot] - 1);
    if (type_of(conformance) != type->descriptor || protocol_of(conformance) != protocol) continue;
    if (match != NULL || conformance->flags & ~PLAIN_FLAGS) return false;
    match = conformance;
  }
  *witnesses = match == NULL ? NULL : swift_getWitnessTable(match, type, NULL);
  return true;
}

const void *__wrap_swift_conformsToProtocol(const void *type, const void *protocol) {
  const void *witnesses;
  return look_up(type, protocol, &witnesses) ? witnesses : __real_swift_conformsToProtocol(type, protocol);
}

/// The runtime changes `context` only for a conformance that belongs to an actor.
const void *__wrap_swift_conformsToProtocolWithExecutionContext(const void *type, const void *protocol, void *context) {
  const void *witnesses;
  if (look_up(type, protocol, &witnesses)) return witnesses;
  return __real_swift_conformsToProtocolWithExecutionContext(type, protocol, context);
}
