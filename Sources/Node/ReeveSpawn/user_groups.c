#define _GNU_SOURCE
#include "user_groups.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "buffer.h"
#include "group_files.h"
#include "group_limits.h"

struct user_group {
  struct user_group *next;
  uint32_t user, subgroup_count;
  char name[sizeof "user-4294967295"];
  uint64_t cpu;                // the sum of the requests, in thousandths of a core
  uint64_t weight, processes;  // as the kernel has them. UINT64_MAX: unknown
  struct group_files files;
};

static struct user_group *users;

const char *user_group_name(const struct user_group *group) { return group->name; }

struct user_group *user_group_retain(uint32_t user) {
  struct user_group *group = users;
  while (group != NULL && group->user != user) group = group->next;
  if (group != NULL) {
    group->subgroup_count++;
    return group;
  }
  group = must_allocate(sizeof *group);
  *group = (struct user_group){.next = users, .user = user, .subgroup_count = 1, .weight = UINT64_MAX, .processes = UINT64_MAX};
  snprintf(group->name, sizeof group->name, "user-%u", user);
  group_files_prepare(&group->files, group->name);
  users = group;
  for (int i = 0; i < hierarchy_count; i++) {
    if (hierarchy_make_parent(&hierarchies[i], group->name)) continue;
    user_group_release(group);
    return NULL;
  }
  return group;
}

void user_group_release(struct user_group *group) {
  if (--group->subgroup_count > 0) return;
  int error = errno;
  group_files_close(&group->files);
  for (int i = 0; i < hierarchy_count; i++) unlinkat(hierarchies[i].place, group->name, AT_REMOVEDIR);
  struct user_group **link = &users;
  while (*link != group) link = &(*link)->next;
  *link = group->next;
  free(group);
  errno = error;
}

bool user_group_limit_processes(struct user_group *group, uint64_t most) {
  return limit_processes(group->name, &group->processes, most);
}

bool user_group_is_full(struct user_group *group) {
  return group->processes > 0 && group_files_number(&group->files, FILE_PROCESSES, "") >= group->processes;
}

/// Gives the kernel the weights of the users that compete. The tasks of a single user cause no writes.
static void write_weights(void) {
  uint64_t largest = CPU_WEIGHT_MAX;
  int competing = 0;
  for (const struct user_group *group = users; group != NULL; group = group->next) {
    competing += group->cpu > 0;
    if (group->cpu > largest) largest = group->cpu;
  }
  if (competing < 2) return;
  // All weights shrink together if one would exceed the kernel's range.
  uint64_t divisor = (largest - 1) / CPU_WEIGHT_MAX + 1;
  for (struct user_group *group = users; group != NULL; group = group->next) {
    if (group->cpu > 0) limit_cpu_weight(group->name, &group->weight, group->cpu / divisor);
  }
}

void user_group_change_cpu(struct user_group *group, uint64_t before, uint64_t after) {
  if (before == after) return;
  group->cpu = group->cpu - before + after;
  write_weights();
}
