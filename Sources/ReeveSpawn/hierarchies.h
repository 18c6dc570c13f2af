// The directories in which this supervisor makes control groups: one in each hierarchy of version 1 that controls something of
// use here, or one in that of version 2.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#define HIERARCHIES_MAX 4
#define PLACE_MAX 4096
// The path of a group within a place, and the name of one of its files.
#define GROUP_FILE_MAX (PLACE_MAX + 64)

/// What groups can do on this host, as WELCOME says it.
enum control { CONTROL_MEMORY = 1, CONTROL_CPU = 2, CONTROL_CPU_TIME = 4, CONTROL_PROCESSES = 8 };

struct hierarchy {
  int place;         // this supervisor's directory there
  bool is_unified;   // version 2
  uint8_t controls;
  char path[PLACE_MAX + 64];
};

extern struct hierarchy hierarchies[HIERARCHIES_MAX];
extern int hierarchy_count;

/// Finds where groups can be made. What an earlier supervisor of this directory has left in its own is ended, unless this one
/// takes its place: then `hierarchies_clear` does that.
void hierarchies_prepare(void);

/// Ends and removes all groups, but for those that are to stay.
void hierarchies_clear(bool (*stays)(const char *group));

/// When nothing is left in them.
void hierarchies_close(void);

uint8_t hierarchies_controls(void);

/// The one that controls this; NULL if none does.
const struct hierarchy *hierarchy_of(enum control control);

/// The file of a group to which a process writes "0" to join it.
const char *hierarchy_door(const struct hierarchy *hierarchy);

/// A file of a group. False with errno.
bool hierarchy_write(const struct hierarchy *hierarchy, const char *group, const char *file, const char *text);
bool hierarchy_write_number(const struct hierarchy *hierarchy, const char *group, const char *file, uint64_t number);

/// Opens a file of a group to be read; -1 with errno.
int hierarchy_open(const struct hierarchy *hierarchy, const char *group, const char *file);

/// The number behind `word`; 0 if it is not there.
uint64_t number_behind(const char *text, const char *word);

/// The number behind `word` (empty: the first one) in a file of a group; 0 if it is not there.
uint64_t hierarchy_number(const struct hierarchy *hierarchy, const char *group, const char *file, const char *word);

/// The same behind two words, added.
uint64_t hierarchy_sum(const struct hierarchy *hierarchy, const char *group, const char *file, const char *first, const char *second);
