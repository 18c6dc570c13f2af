#define _GNU_SOURCE
#include "strays.h"

#include <dirent.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "buffer.h"
#include "files.h"
#include "groups.h"
#include "members.h"

typedef bool (*choice)(pid_t pid, pid_t session);

struct process_look process_look(pid_t pid) {
  char path[32], text[1024];
  snprintf(path, sizeof path, "/proc/%d/stat", (int)pid);
  read_file(AT_FDCWD, path, text, sizeof text);
  // Parse after the last ')', because the name may contain any character.
  // The fields are: 3 state, 4 parent, 14 to 17 CPU times, 22 start time, 24 resident memory.
  char *field = strrchr(text, ')');
  struct process_look look = {.parent = -1, .runs = field != NULL && strncmp(field, ") Z", 3) != 0};
  uint64_t tick_us = 1000000 / (uint64_t)sysconf(_SC_CLK_TCK);
  for (int number = 3; field != NULL && number <= 24; number++) {
    field = strchr(field + 1, ' ');
    uint64_t value = field == NULL || number == 3 ? 0 : strtoull(field, NULL, 10);
    if (number == 4) look.parent = (pid_t)value;
    if (number >= 14 && number <= 17) look.cpu_us += value * tick_us;
    if (number == 22) look.started_ms = value * tick_us / 1000;
    if (number == 24) look.memory = value * (uint64_t)sysconf(_SC_PAGESIZE);
  }
  return look;
}

static bool is_stray(pid_t pid, pid_t session) { return getsid(pid) == session && getpgid(pid) != session; }

static bool kill_one(pid_t pid, pid_t session, choice is_meant) {
  int process = (int)syscall(SYS_pidfd_open, pid, 0);
  if (process < 0) return false;
  // Check again with the pidfd open, because the pid may have been reused since it was listed.
  bool meant = is_meant(pid, session);
  if (meant) syscall(SYS_pidfd_send_signal, process, SIGKILL, NULL, 0);
  close(process);
  return meant;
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

static struct {
  pid_t session;
  choice is_meant;
  bool any;
} hunt;

static void hunt_one(pid_t pid) {
  if (hunt.is_meant(pid, hunt.session) && kill_one(pid, hunt.session, hunt.is_meant)) hunt.any = true;
}

static void look_at_one(pid_t pid) { hunt.any |= is_stray(pid, hunt.session); }

struct stray {
  pid_t pid, session;
};

// The strays of all sessions. Tasks without a control group share this list.
static struct buffer strays;
static bool is_current;

void strays_expire(void) { is_current = false; }

static void list_stray(pid_t pid) {
  struct stray stray = {pid, getsid(pid)};
  if (stray.session != getpgid(pid)) put_bytes(&strays, &stray, sizeof stray);
}

static void visit_member(pid_t pid, void *visit) { (*(void (**)(pid_t))visit)(pid); }

/// Visits the processes that may be strays of the session. Returns `hunt.any`.
static bool hunt_strays(const struct group *group, pid_t session, void (*visit)(pid_t pid)) {
  hunt.session = session;
  hunt.is_meant = is_stray;
  hunt.any = false;
  if (group != NULL) {
    members_each(group_name(group), visit_member, &visit);
    return hunt.any;
  }
  if (!is_current) {
    strays.length = 0;
    each_process(list_stray);
    is_current = true;
  }
  const struct stray *listed = (const struct stray *)strays.bytes;
  for (size_t i = 0; i < strays.length / sizeof *listed; i++) {
    if (listed[i].session == session) visit(listed[i].pid);
  }
  return hunt.any;
}

bool kill_strays(const struct group *group, pid_t session) { return hunt_strays(group, session, hunt_one); }

bool has_strays(const struct group *group, pid_t session) { return hunt_strays(group, session, look_at_one); }

bool kill_chosen(bool (*is_meant)(pid_t pid, pid_t session)) {
  hunt.session = 0;
  hunt.is_meant = is_meant;
  hunt.any = false;
  each_process(hunt_one);
  return hunt.any;
}
