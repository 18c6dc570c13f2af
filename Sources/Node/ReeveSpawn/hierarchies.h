// The base directories in which this supervisor creates control groups.
// With cgroup version 1, there is one in each hierarchy that has a useful controller. With version 2, there is only one.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#define HIERARCHIES_MAX 5
#define PLACE_MAX 4096
// Room for `user-UID/NUMBER`.
#define GROUP_NAME_MAX 40
// Room for the path of a group within a base directory, plus the name of one of its files.
#define GROUP_FILE_MAX (PLACE_MAX + 64)

/// The capabilities of control groups on this host, as the bits in WELCOME.
enum control { CONTROL_MEMORY = 1, CONTROL_CPU = 2, CONTROL_CPU_TIME = 4, CONTROL_PROCESSES = 8, CONTROL_DEVICES = 64 };

struct hierarchy {
  int place;         // descriptor of the base directory
  bool is_unified;   // version 2
  uint8_t controls;
  char path[PLACE_MAX + 64];
};

extern struct hierarchy hierarchies[HIERARCHIES_MAX];
extern int hierarchy_count;

/// Creates the base directories and lists them in `hierarchies`, for `hierarchies_prepare`.
void hierarchies_find(bool needs_devices);

uint8_t hierarchies_controls(void);

/// The hierarchy that provides `control`. NULL: none does.
const struct hierarchy *hierarchy_of(enum control control);

/// The file of a group to which a process writes "0" to join it.
const char *hierarchy_door(const struct hierarchy *hierarchy);

/// Creates a group whose subgroups have all controllers. It may exist already. Returns false with errno on failure.
bool hierarchy_make_parent(const struct hierarchy *hierarchy, const char *group);

/// Writes to a file of a group. Returns false with errno on failure.
bool hierarchy_write(const struct hierarchy *hierarchy, const char *group, const char *file, const char *text);
bool hierarchy_write_number(const struct hierarchy *hierarchy, const char *group, const char *file, uint64_t number);

/// Opens a file of a group with an access mode of open(2). Returns -1 with errno on failure.
int hierarchy_open(const struct hierarchy *hierarchy, const char *group, const char *file, int access);

/// The number after `word` in `text`. 0: the word is missing.
uint64_t number_behind(const char *text, const char *word);

/// The number after `word` in a file of a group. An empty `word` selects the first number. 0: the word is missing.
uint64_t hierarchy_number(const struct hierarchy *hierarchy, const char *group, const char *file, const char *word);

/// The sum of the numbers after `first` and `second` in a file of a group.
uint64_t hierarchy_sum(const struct hierarchy *hierarchy, const char *group, const char *file, const char *first, const char *second);
