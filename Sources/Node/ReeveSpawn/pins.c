#define _GNU_SOURCE
#include "pins.h"

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "members.h"

static void pin_threads(pid_t pid, void *context) {
  const struct pins *pins = context;
  char path[32];
  snprintf(path, sizeof path, "/proc/%d/task", (int)pid);
  DIR *threads = opendir(path);
  if (threads == NULL) return;
  for (struct dirent *entry = readdir(threads); entry != NULL; entry = readdir(threads)) {
    int thread = atoi(entry->d_name);
    if (thread > 0) syscall(SYS_sched_setaffinity, thread, sizeof pins->mask, pins->mask);
  }
  closedir(threads);
}

void pins_change(const struct pins *pins, const struct group *group, pid_t leader) {
  struct pins copy = *pins;
  if (group != NULL) members_each(group_name(group), pin_threads, &copy);
  else pin_threads(leader, &copy);
}
