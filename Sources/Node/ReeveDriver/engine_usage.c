#define _GNU_SOURCE
#include "engine_usage.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "usage_report.h"

// The status of a process lists all its groups before its memory.
#define TEXT_BYTES 16384

/// Allocates nothing, because it is called for as long as the task runs.
static void read_process(DIR *processes, int pid, const char *name, char *text) {
  snprintf(text, TEXT_BYTES, "%d/%s", pid, name);
  int file = openat(dirfd(processes), text, O_RDONLY | O_CLOEXEC);
  ssize_t count = file < 0 ? 0 : read(file, text, TEXT_BYTES - 1);
  text[count < 0 ? 0 : count] = 0;
  if (file >= 0) close(file);
}

static uint64_t number_after(const char *text, const char *label) {
  const char *found = strstr(text, label);
  return found == NULL ? 0 : strtoull(found + strlen(label), NULL, 10);
}

void engine_usage_sample(DIR *processes) {
  uint64_t count = 0, ticks = 0, memory_bytes = 0, read_bytes = 0, written_bytes = 0;
  rewinddir(processes);
  for (struct dirent *entry; (entry = readdir(processes)) != NULL;) {
    int pid = atoi(entry->d_name);
    if (pid <= 0) continue;
    char text[TEXT_BYTES], state;
    unsigned long long times[4];
    read_process(processes, pid, "stat", text);
    const char *fields = strrchr(text, ')');
    const char *format = ") %c %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %llu %llu %llu %llu";
    if (fields == NULL || sscanf(fields, format, &state, &times[0], &times[1], &times[2], &times[3]) != 5) continue;
    ticks += times[0] + times[1] + times[2] + times[3];
    // The first process is the entrypoint.
    if (pid == 1) continue;
    count += state != 'Z';
    // Mapped files don't count, because the kernel can drop their pages at any time.
    read_process(processes, pid, "status", text);
    memory_bytes += (number_after(text, "\nRssAnon:") + number_after(text, "\nRssShmem:")) * 1024;
    read_process(processes, pid, "io", text);
    read_bytes += number_after(text, "\nread_bytes: ");
    written_bytes += number_after(text, "\nwrite_bytes: ");
  }
  usage_set(USAGE_PROCESSES, count);
  usage_set(USAGE_MEMORY_BYTES, memory_bytes);
  usage_raise(USAGE_PEAK_BYTES, memory_bytes);
  usage_raise(USAGE_CPU_MICROS, ticks * 1000000 / (uint64_t)sysconf(_SC_CLK_TCK));
  usage_raise(USAGE_READ_BYTES, read_bytes);
  usage_raise(USAGE_WRITTEN_BYTES, written_bytes);
  usage_publish();
}

void engine_usage_finish(const struct rusage *used) {
  struct timeval user = used->ru_utime, system = used->ru_stime;
  usage_raise(USAGE_CPU_MICROS, (uint64_t)(user.tv_sec + system.tv_sec) * 1000000 + (uint64_t)(user.tv_usec + system.tv_usec));
  usage_raise(USAGE_PEAK_BYTES, (uint64_t)used->ru_maxrss * 1024);
  usage_raise(USAGE_READ_BYTES, (uint64_t)used->ru_inblock * 512);
  usage_raise(USAGE_WRITTEN_BYTES, (uint64_t)used->ru_oublock * 512);
  usage_publish();
}
