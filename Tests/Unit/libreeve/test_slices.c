// Tests that the library packs tasks into the same slices as the master. `SlicePackingTests.swift` has the same cases.
#include <stdio.h>

#include "master.h"
#include "slices.h"
#include "tests.h"

enum { KINDS = 5 };

/// `count` slices or tasks with these CPUs and GiB of memory. Entries with a count of 0 have no effect.
struct kind {
  int64_t cores, gib;
  uint32_t count;
};

static const struct {
  const char *name;
  struct kind slices[KINDS], tasks[KINDS];
  uint32_t used[KINDS];
} cases[] = {
    {
        "what fills a slice goes there, in whatever order it comes",
        .slices = {{2, 1, 1}, {1, 2, 1}, {1, 1, 2}, {4, 4, 1}},
        .tasks = {{1, 1, 1}, {4, 4, 1}, {1, 2, 1}, {1, 1, 1}, {2, 1, 1}},
        .used = {1, 1, 2, 1},
    },
    {
        "what fills a slice does not go where another task leaves room",
        .slices = {{4, 4, 1}, {1, 1, 1}},
        .tasks = {{3, 3, 1}, {1, 1, 1}},
        .used = {1, 1},
    },
    {
        "what needs more besides what is scarce goes first, and not into the largest",
        .slices = {{1, 4, 1}, {1, 2, 2}},
        .tasks = {{1, 1, 1}, {1, 3, 1}},
        .used = {1, 1},
    },
    {
        "small tasks share slices",
        .slices = {{4, 4, 3}},
        .tasks = {{1, 1, 4}, {3, 3, 2}},
        .used = {3},
    },
    {
        "room beside others is filled before a slice is begun",
        .slices = {{8, 8, 1}, {2, 2, 2}},
        .tasks = {{2, 2, 1}, {5, 5, 1}, {3, 3, 1}},
        .used = {1, 1},
    },
    {
        "of offers of one shape the first is filled first",
        .slices = {{1, 2, 2}, {1, 2, 2}},
        .tasks = {{1, 2, 3}},
        .used = {2, 1},
    },
    {
        "so it is with several tasks in a slice",
        .slices = {{2, 2, 1}, {2, 2, 3}},
        .tasks = {{1, 1, 5}},
        .used = {1, 2},
    },
    {
        "of tasks of equal shares those of more cores go first",
        .slices = {{4, 4, 1}, {3, 3, 1}},
        .tasks = {{1, 3, 1}, {3, 1, 2}},
        .used = {1, 1},
    },
    {
        "of slices of equal shares that of fewer cores is begun first",
        .slices = {{4, 2, 1}, {2, 4, 1}},
        .tasks = {{1, 1, 1}},
        .used = {0, 1},
    },
    {
        "a million of either",
        .slices = {{4, 4, 1000000}, {2, 2, 1000000}},
        .tasks = {{1, 1, 3000000}, {3, 3, 500000}},
        .used = {625000, 1000000},
    },
};

static struct batch batch_of(struct kind kind) {
  return (struct batch){.size = {.cpu_millis = kind.cores * 1000, .memory = kind.gib << 30}, .count = kind.count};
}

static void tasks_take_slices_as_the_master_has_it(void) {
  for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
    for (size_t reversed = 0; reversed < 2; reversed++) {
      struct batch slices[KINDS], tasks[KINDS];
      for (size_t j = 0; j < KINDS; j++) {
        slices[j] = batch_of(cases[i].slices[j]);
        tasks[j] = batch_of(cases[i].tasks[reversed ? KINDS - 1 - j : j]);
      }
      slices_fill(slices, KINDS, tasks, KINDS);
      for (size_t j = 0; j < KINDS; j++) {
        uint32_t used = cases[i].slices[j].count - slices[j].count;
        if (used != cases[i].used[j]) fprintf(stderr, "%s: %u of slice %zu\n", cases[i].name, used, j);
        CHECK(used == cases[i].used[j]);
      }
    }
  }
}

static void amounts_beyond_all_bounds_take_nothing_or_fit(void) {
  struct batch slices[] = {{.size = {INT64_MAX, INT64_MAX, INT64_MAX}, .count = UINT32_MAX}, {.size = {-1, 1, 1}, .count = 1}};
  struct batch tasks[] = {
      {.size = {INT64_MAX, INT64_MAX, INT64_MAX}, .count = 3},
      {.size = {INT64_MIN, INT64_MIN, 1}, .count = 1},
      {.size = {0, 0, 0}, .count = UINT32_MAX - 4},
  };
  slices_fill(slices, 2, tasks, 3);
  CHECK(slices[0].count == UINT32_MAX - 4);
  CHECK(slices[1].count == 1);
}

void run_slice_tests(void) {
  RUN(tasks_take_slices_as_the_master_has_it);
  RUN(amounts_beyond_all_bounds_take_nothing_or_fit);
}
