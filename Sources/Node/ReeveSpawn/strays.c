#define _GNU_SOURCE
#include "strays.h"

#include <signal.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "buffer.h"
#include "groups.h"
#include "members.h"
#include "process_look.h"

typedef bool (*choice)(pid_t pid, pid_t session);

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
