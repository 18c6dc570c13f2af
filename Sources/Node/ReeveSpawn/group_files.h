// The files of a control group that every task needs. They stay open, because opening takes five times as long as reading.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "hierarchies.h"

/// FILE_DOOR is the first of one file per hierarchy. See `hierarchy_door`.
enum group_file { FILE_MEMORY_EVENTS, FILE_MEMORY_USAGE, FILE_MEMORY_PEAK, FILE_CPU_TIME, FILE_PROCESSES, FILE_DOOR };

struct group_files {
  const char *group;
  int open[FILE_DOOR + HIERARCHIES_MAX];  // -1: closed
  bool has_new;                           // a file was opened since the last `group_files_trim`
};

void group_files_prepare(struct group_files *files, const char *group);

/// Reads a file into `text`, after a leading line break. If that fails, only the line break is there.
void group_files_read(struct group_files *files, enum group_file file, char *text, size_t size);

/// The number after `word` in a file. An empty `word` selects the first number. 0: the word or the file is missing.
uint64_t group_files_number(struct group_files *files, enum group_file file, const char *word);

/// Resets the peak of the memory. Only version 1 can do that.
void group_files_reset_peak(struct group_files *files);

/// Opens the door of each hierarchy. They are valid until the next call. False with errno: failure.
bool group_files_open_doors(struct group_files *files, int doors[HIERARCHIES_MAX]);

/// Closes the files whose descriptors tasks may need.
void group_files_trim(struct group_files *files);

void group_files_close(struct group_files *files);
