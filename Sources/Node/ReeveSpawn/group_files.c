#define _GNU_SOURCE
#include "group_files.h"

#include <fcntl.h>
#include <sys/resource.h>
#include <unistd.h>

// Only descriptors below this number, and in this part of the limit, stay open. The others are for tasks.
#define KEPT_MAX 512
#define KEPT_PART 8

static const struct {
  enum control control;
  int access;
  const char *names[2];  // in version 1, and in version 2
} kinds[FILE_DOOR] = {
    [FILE_MEMORY_EVENTS] = {CONTROL_MEMORY, O_RDONLY, {"memory.oom_control", "memory.events"}},
    [FILE_MEMORY_USAGE] = {CONTROL_MEMORY, O_RDONLY, {"memory.usage_in_bytes", "memory.current"}},
    [FILE_MEMORY_PEAK] = {CONTROL_MEMORY, O_RDWR, {"memory.max_usage_in_bytes", NULL}},
    [FILE_CPU_TIME] = {CONTROL_CPU_TIME, O_RDONLY, {"cpuacct.usage", "cpu.stat"}},
    [FILE_PROCESSES] = {CONTROL_PROCESSES, O_RDONLY, {"pids.current", "pids.current"}},
};

void group_files_prepare(struct group_files *files, const char *group) {
  files->group = group;
  for (int i = 0; i < FILE_DOOR + HIERARCHIES_MAX; i++) files->open[i] = -1;
}

static void close_from(struct group_files *files, int lowest) {
  for (int i = 0; i < FILE_DOOR + HIERARCHIES_MAX; i++) {
    if (files->open[i] < lowest) continue;
    close(files->open[i]);
    files->open[i] = -1;
  }
}

void group_files_close(struct group_files *files) { close_from(files, 0); }

void group_files_trim(struct group_files *files) {
  struct rlimit limit;
  if (!files->has_new || getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
  files->has_new = false;
  close_from(files, limit.rlim_cur / KEPT_PART < KEPT_MAX ? (int)(limit.rlim_cur / KEPT_PART) : KEPT_MAX);
}

static int open_once(struct group_files *files, int index, const struct hierarchy *hierarchy, const char *name, int access) {
  if (files->open[index] >= 0) return files->open[index];
  files->has_new = true;
  return files->open[index] = hierarchy_open(hierarchy, files->group, name, access);
}

/// -1: the host lacks the file.
static int descriptor_of(struct group_files *files, enum group_file file) {
  const struct hierarchy *hierarchy = hierarchy_of(kinds[file].control);
  const char *name = hierarchy == NULL ? NULL : kinds[file].names[hierarchy->is_unified];
  return name == NULL ? -1 : open_once(files, (int)file, hierarchy, name, kinds[file].access);
}

void group_files_read(struct group_files *files, enum group_file file, char *text, size_t size) {
  int descriptor = descriptor_of(files, file);
  ssize_t length = descriptor < 0 ? 0 : pread(descriptor, text + 1, size - 2, 0);
  text[0] = '\n';
  text[length > 0 ? length + 1 : 1] = 0;
  group_files_trim(files);
}

uint64_t group_files_number(struct group_files *files, enum group_file file, const char *word) {
  char text[512];
  group_files_read(files, file, text, sizeof text);
  return number_behind(text, word);
}

void group_files_reset_peak(struct group_files *files) {
  int descriptor = descriptor_of(files, FILE_MEMORY_PEAK);
  ssize_t ignored = descriptor < 0 ? 0 : write(descriptor, "0", 1);
  (void)ignored;
  group_files_trim(files);
}

bool group_files_open_doors(struct group_files *files, int doors[HIERARCHIES_MAX]) {
  for (int i = 0; i < hierarchy_count; i++) {
    doors[i] = open_once(files, FILE_DOOR + i, &hierarchies[i], hierarchy_door(&hierarchies[i]), O_WRONLY);
    if (doors[i] < 0) return false;
  }
  return true;
}
