#define _GNU_SOURCE
#include "descriptors.h"

#include <fcntl.h>
#include <sys/resource.h>
#include <unistd.h>

#include "table.h"

// Enough for a start with its child, and afterwards for a new agent and for reading /proc.
#define RESERVE 32
// Upper bounds for the descriptors of one task, and for all others, such as those of idle slots and spare groups.
#define PER_TASK_MAX 26
#define OTHERS_MAX 1792

static bool is_reserve_free(void) {
  int files[RESERVE], count = 0;
  while (count < RESERVE && (files[count] = fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, 0)) >= 0) count++;
  for (int i = 0; i < count; i++) close(files[i]);
  return count == RESERVE;
}

bool descriptors_restore_reserve(void) {
  struct rlimit limit;
  if (getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur > OTHERS_MAX + (rlim_t)living.count * PER_TASK_MAX) return true;
  while (!is_reserve_free()) {
    if (!slots_close_oldest() && !namespaces_close_oldest()) return false;
  }
  return true;
}
