#include "slices.h"

#include <grpc/support/alloc.h>
#include <stdbool.h>
#include <stdlib.h>

static bool is_same(struct reeve_resources a, struct reeve_resources b) {
  return a.cpu_millis == b.cpu_millis && a.memory == b.memory && a.disk == b.disk;
}

static bool is_sound(struct reeve_resources size) { return size.cpu_millis >= 0 && size.memory >= 0 && size.disk >= 0; }

/// Returns how many times `size` fits into `room`, up to `most`.
static uint32_t count_in(struct reeve_resources room, struct reeve_resources size, uint32_t most) {
  // Negative amounts never fit. The master rejects them.
  if (!is_sound(room) || !is_sound(size)) return 0;
  int64_t count = most;
  if (size.cpu_millis > 0 && room.cpu_millis / size.cpu_millis < count) count = room.cpu_millis / size.cpu_millis;
  if (size.memory > 0 && room.memory / size.memory < count) count = room.memory / size.memory;
  if (size.disk > 0 && room.disk / size.disk < count) count = room.disk / size.disk;
  return (uint32_t)count;
}

// MARK: Sorting

/// The sort key of a batch. Batches are compared by dominant share (`most`), then by the sum of the shares (`all`).
/// Remaining ties are broken by CPU, memory, disk and index.
struct amount {
  double most, all;
  struct batch *batch;
};

static int compare_amounts(const void *a, const void *b) {
  const struct amount *one = a, *other = b;
  const struct reeve_resources *size = &one->batch->size, *than = &other->batch->size;
  if (one->most != other->most) return one->most < other->most ? -1 : 1;
  if (one->all != other->all) return one->all < other->all ? -1 : 1;
  if (size->cpu_millis != than->cpu_millis) return size->cpu_millis < than->cpu_millis ? -1 : 1;
  if (size->memory != than->memory) return size->memory < than->memory ? -1 : 1;
  if (size->disk != than->disk) return size->disk < than->disk ? -1 : 1;
  return one->batch < other->batch ? -1 : one->batch > other->batch;
}

static double share(int64_t amount, double total) { return total > 0 ? (double)amount / total : 0; }

/// Sorts batches by their share of the total resources of `slices`, smallest first. Free the result with `gpr_free`.
static struct amount *order(struct batch *batches, size_t count, const struct batch *slices, size_t slice_count) {
  double cpus = 0, memory = 0, disk = 0;
  for (size_t i = 0; i < slice_count; i++) {
    cpus += (double)slices[i].size.cpu_millis * slices[i].count;
    memory += (double)slices[i].size.memory * slices[i].count;
    disk += (double)slices[i].size.disk * slices[i].count;
  }
  struct amount *amounts = gpr_malloc((count + 1) * sizeof *amounts);
  for (size_t i = 0; i < count; i++) {
    const struct reeve_resources *size = &batches[i].size;
    double shares[] = {share(size->cpu_millis, cpus), share(size->memory, memory), share(size->disk, disk)};
    amounts[i] = (struct amount){.most = shares[0], .all = shares[0] + shares[1] + shares[2], .batch = &batches[i]};
    for (size_t j = 1; j < 3; j++) {
      if (shares[j] > amounts[i].most) amounts[i].most = shares[j];
    }
  }
  qsort(amounts, count, sizeof *amounts, compare_amounts);
  return amounts;
}

// MARK: Packing

/// The free resources of partly filled slices.
struct pieces {
  struct batch *batches;
  size_t count, capacity;
};

static void add_pieces(
    struct pieces *begun, struct reeve_resources room, struct reeve_resources size, uint32_t each, uint32_t count) {
  if (begun->count == begun->capacity) {
    begun->capacity = 2 * begun->capacity + 8;
    begun->batches = gpr_realloc(begun->batches, begun->capacity * sizeof *begun->batches);
  }
  room.cpu_millis -= size.cpu_millis * each;
  room.memory -= size.memory * each;
  room.disk -= size.disk * each;
  begun->batches[begun->count++] = (struct batch){.size = room, .count = count};
}

/// Fills each of `rooms` with as many tasks as fit, and subtracts them from `*rest`. Returns the number of rooms used.
static uint32_t put(struct pieces *begun, struct batch rooms, struct reeve_resources size, uint32_t *rest) {
  uint32_t each = count_in(rooms.size, size, *rest);
  if (each == 0) return 0;
  uint32_t full = *rest / each < rooms.count ? *rest / each : rooms.count;
  add_pieces(begun, rooms.size, size, each, full);
  *rest -= full * each;
  if (*rest == 0 || full == rooms.count) return full;
  add_pieces(begun, rooms.size, size, *rest, 1);
  *rest = 0;
  return full + 1;
}

static void remove_empty(struct pieces *begun) {
  size_t kept = 0;
  for (size_t i = 0; i < begun->count; i++) {
    if (begun->batches[i].count > 0) begun->batches[kept++] = begun->batches[i];
  }
  begun->count = kept;
}

/// Puts tasks into slices of exactly their size.
static void fill_exactly(struct batch *slices, size_t slice_count, struct batch *tasks, size_t task_count) {
  for (size_t i = 0; i < slice_count; i++) {
    for (size_t j = 0; j < task_count && slices[i].count > 0; j++) {
      if (!is_same(slices[i].size, tasks[j].size)) continue;
      uint32_t count = slices[i].count < tasks[j].count ? slices[i].count : tasks[j].count;
      slices[i].count -= count;
      tasks[j].count -= count;
    }
  }
}

void slices_fill(struct batch *slices, size_t slice_count, struct batch *tasks, size_t task_count) {
  struct amount *smallest_first = order(slices, slice_count, slices, slice_count);
  fill_exactly(slices, slice_count, tasks, task_count);
  struct amount *largest_last = order(tasks, task_count, slices, slice_count);
  struct pieces begun = {0};
  for (size_t i = task_count; i > 0;) {
    struct reeve_resources size = largest_last[i - 1].batch->size;
    uint32_t rest = 0;
    for (; i > 0 && is_same(largest_last[i - 1].batch->size, size); i--) rest += largest_last[i - 1].batch->count;
    // Pieces that this loop adds are considered only for the next task size.
    for (size_t j = 0, before = begun.count; j < before && rest > 0; j++) {
      uint32_t used = put(&begun, begun.batches[j], size, &rest);
      begun.batches[j].count -= used;
    }
    for (size_t j = 0; j < slice_count && rest > 0; j++) {
      struct batch *whole = smallest_first[j].batch;
      if (whole->count > 0) whole->count -= put(&begun, *whole, size, &rest);
    }
    remove_empty(&begun);
  }
  gpr_free(begun.batches);
  gpr_free(largest_last);
  gpr_free(smallest_first);
}
