#define _GNU_SOURCE
#include "process_look.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "files.h"

struct process_look process_look(pid_t pid) {
  char path[32], text[1024];
  snprintf(path, sizeof path, "/proc/%d/stat", (int)pid);
  read_file(AT_FDCWD, path, text, sizeof text);
  // Parse after the last ')', because the name may contain any character.
  // The fields are: 3 state, 4 parent, 14 to 17 CPU times, 22 start time.
  char *field = strrchr(text, ')');
  struct process_look look = {.parent = -1, .runs = field != NULL && strncmp(field, ") Z", 3) != 0};
  uint64_t tick_us = 1000000 / (uint64_t)sysconf(_SC_CLK_TCK);
  for (int number = 3; field != NULL && number <= 22; number++) {
    field = strchr(field + 1, ' ');
    uint64_t value = field == NULL || number == 3 ? 0 : strtoull(field, NULL, 10);
    if (number == 4) look.parent = (pid_t)value;
    if (number >= 14 && number <= 17) look.cpu_us += value * tick_us;
    if (number == 22) look.started_ms = value * tick_us / 1000;
  }
  return look;
}

void each_process(void (*visit)(pid_t pid)) {
  DIR *processes = opendir("/proc");
  if (processes == NULL) return;
  for (struct dirent *entry = readdir(processes); entry != NULL; entry = readdir(processes)) {
    char *end;
    long pid = strtol(entry->d_name, &end, 10);
    if (*end == 0 && pid > 1) visit((pid_t)pid);
  }
  closedir(processes);
}
