#define _GNU_SOURCE
#include "namespaces.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "buffer.h"
#include "ipc.h"
#include "log.h"
#include "threads.h"

#define PATH "/dev/shm"
#define QUEUES_PATH "/dev/mqueue"
#define IDLE_MAX 128
// Limits the wait for freed memory, because the removal of a namespace can also wait for a dead file server.
#define FREEING_MAX_MS 30000
// A busy node looks at its idle namespaces only this often.
#define REFILL_LOOK_MS 20

struct descriptors {
  int namespace, root, mounts;  // `root` is its /dev/shm, and `mounts` its list of mounts
  struct ipc ipc;
};

struct namespaces {
  uint32_t user;
  struct descriptors open;
  uint64_t generation;
  bool own_shm;
  pthread_t remover;
  uint64_t freed_by_ms;  // 0: it has no `remover`
};

static struct namespaces *idle[IDLE_MAX];  // oldest first
static int idle_count, machine_mounts = -1;
static bool can_mount, can_separate_ipc;
static uint64_t generation;  // counts the changes of the machine's mounts

static int open_mounts(void) { return open("/proc/thread-self/mountinfo", O_RDONLY | O_CLOEXEC); }

/// Whether the mounts have changed since the last call with this descriptor.
static bool have_changed(int mounts) { return poll(&(struct pollfd){.fd = mounts, .events = POLLPRI}, 1, 0) != 0; }

int namespaces_prepare(void) {
  char here[sizeof PATH + 1] = "";
  // The slots would be hidden.
  bool is_inside = readlink("/proc/self/cwd", here, sizeof PATH) > 0 && strcmp(here, PATH "/") == 0;
  if (geteuid() != 0) return -1;
  can_separate_ipc = ipc_prepare();
  if (!can_separate_ipc) note("task shares IPC objects reason=\"%s\"", strerror(errno));
  if (is_inside) return -1;
  machine_mounts = open_mounts();
  can_mount = machine_mounts >= 0;
  return open_mounts();
}

bool namespaces_can_separate_ipc(void) { return can_separate_ipc; }

static void close_mounts(struct descriptors *open) {
  if (open->mounts >= 0) close(open->mounts);
  if (open->root >= 0) close(open->root);
  if (open->namespace >= 0) close(open->namespace);
  open->mounts = open->root = open->namespace = -1;
}

static void *close_all(void *pointer) {
  struct descriptors *open = pointer;
  ipc_remove(&open->ipc);
  close_mounts(open);
  free(open);
  return NULL;
}

/// Closes the descriptors in a thread, because that frees all files. False: there was no thread, but they are closed.
static bool start_removal(const struct namespaces *set, pthread_t *joinable) {
  struct descriptors *open = must_allocate(sizeof *open);
  *open = set->open;
  if (thread_start(close_all, open, joinable)) return true;
  close_all(open);
  return false;
}

/// Whether a task gets the same root directory in the namespace. That isn't so after chroot(2).
static bool keeps_root(int namespace) {
  struct stat before, after;
  if (stat("/", &before) != 0 || setns(namespace, CLONE_NEWNS) != 0 || stat("/", &after) != 0) return false;
  errno = EXDEV;
  return before.st_dev == after.st_dev && before.st_ino == after.st_ino;
}

/// Mounts a tmpfs like that of the machine. All other mounts stay shared with the machine, as far as they were.
static bool mount_own(void) {
  struct statvfs machine;
  if (statvfs(PATH, &machine) != 0 || unshare(CLONE_NEWNS) != 0 || mount(NULL, PATH, NULL, MS_SLAVE, NULL) != 0) return false;
  char options[64];
  snprintf(options, sizeof options, "mode=1777,size=%llu", (unsigned long long)machine.f_blocks * machine.f_frsize);
  return mount("tmpfs", PATH, "tmpfs", MS_NOSUID | MS_NODEV | (machine.f_flag & ST_NOEXEC ? MS_NOEXEC : 0), options) == 0;
}

/// Hides the machine's message queues, if it has mounted them. Otherwise a task could create some there.
static bool mount_queues(void) {
  if (mount(NULL, QUEUES_PATH, NULL, MS_SLAVE, NULL) != 0) return true;
  return mount("mqueue", QUEUES_PATH, "mqueue", MS_NOSUID | MS_NODEV | MS_NOEXEC, NULL) == 0;
}

/// Logs the failure in errno. Returns whether another try can succeed.
static bool note_sharing(const char *resource) {
  int error = errno;
  note("task shares %s reason=\"%s\"", resource, strerror(error));
  return error == EAGAIN || error == ENOMEM || error == EMFILE || error == ENFILE;
}

/// Runs in a thread of its own, so that the supervisor stays in its namespaces. The loop waits meanwhile.
static void *create(void *pointer) {
  struct namespaces *set = pointer;
  struct descriptors *files = &set->open;
  if (can_separate_ipc && !ipc_create(&files->ipc)) {
    // Removed namespaces count towards the kernel's limit for a while.
    bool is_full = errno == ENOSPC;
    can_separate_ipc = note_sharing("IPC objects") || is_full;
  }
  if (!set->own_shm) return NULL;
  bool is_made = mount_own() && (files->ipc.namespace < 0 || mount_queues())
                 && (files->namespace = open("/proc/thread-self/ns/mnt", O_RDONLY | O_CLOEXEC)) >= 0
                 && (files->root = open(PATH, O_PATH | O_CLOEXEC)) >= 0 && (files->mounts = open_mounts()) >= 0
                 && keeps_root(files->namespace);
  if (is_made) return NULL;
  can_mount = note_sharing(PATH);
  close_mounts(files);
  return NULL;
}

static struct namespaces *take_idle(int index) {
  struct namespaces *set = idle[index];
  memmove(idle + index, idle + index + 1, (size_t)(--idle_count - index) * sizeof *idle);
  return set;
}

static void drop_idle(int index) {
  start_removal(idle[index], NULL);
  free(take_idle(index));
}

static bool has_files(const struct namespaces *set) {
  struct statvfs found;
  return set->open.root >= 0 && (fstatvfs(set->open.root, &found) != 0 || found.f_files - found.f_ffree != 1);
}

/// Frees the files that a task has put into an idle /dev/shm, through a kept descriptor.
static void drop_refilled(void) {
  static uint64_t next_ms;
  if (boot_ms() < next_ms) return;
  next_ms = boot_ms() + REFILL_LOOK_MS;
  for (int i = idle_count - 1; i >= 0; i--) {
    if (has_files(idle[i])) drop_idle(i);
  }
}

bool namespaces_close_oldest(void) {
  if (idle_count == 0) return false;
  ipc_remove(&idle[0]->open.ipc);
  close_mounts(&idle[0]->open);
  free(take_idle(0));
  return true;
}

void namespaces_drop_outdated(void) {
  if (machine_mounts < 0 || !have_changed(machine_mounts)) return;
  generation++;
  while (idle_count > 0) drop_idle(0);
}

struct namespaces *namespaces_take(uint32_t user, bool own_shm) {
  own_shm = own_shm && can_mount;
  if (!own_shm && !can_separate_ipc) return NULL;
  namespaces_drop_outdated();
  drop_refilled();
  for (int i = idle_count - 1; i >= 0; i--) {
    if (idle[i]->user == user && idle[i]->own_shm == own_shm) return take_idle(i);
  }
  struct namespaces *set = must_allocate(sizeof *set);
  *set = (struct namespaces){.user = user, .open = {-1, -1, -1, {-1, -1, 0}}, .generation = generation, .own_shm = own_shm};
  pthread_t creator;
  if (thread_start(create, set, &creator)) pthread_join(creator, NULL);
  else note("task shares " PATH " and IPC objects reason=\"too many threads\"");
  return set;
}

int namespaces_mount(const struct namespaces *set) { return set == NULL ? -1 : set->open.namespace; }
int namespaces_ipc(const struct namespaces *set) { return set == NULL ? -1 : set->open.ipc.namespace; }

/// Whether new namespaces would be like these empty ones.
static bool is_reusable(const struct namespaces *set) {
  if (can_separate_ipc && set->open.ipc.queues < 0) return false;
  return !set->own_shm || (set->open.namespace >= 0 && set->generation == generation && !have_changed(set->open.mounts));
}

bool namespaces_give_back(struct namespaces **owner) {
  struct namespaces *set = *owner;
  if (set == NULL) return true;
  drop_refilled();
  if (set->freed_by_ms != 0) {
    if (pthread_tryjoin_np(set->remover, NULL) != 0) {
      if (boot_ms() < set->freed_by_ms) return false;
      pthread_detach(set->remover);
    }
  } else if (has_files(set) || !ipc_is_empty(&set->open.ipc)) {
    set->freed_by_ms = boot_ms() + FREEING_MAX_MS;
    if (start_removal(set, &set->remover)) return false;
  } else if (!is_reusable(set)) {
    start_removal(set, NULL);
  } else {
    if (idle_count == IDLE_MAX) drop_idle(0);
    idle[idle_count++] = set;
    set = NULL;
  }
  free(set);
  *owner = NULL;
  return true;
}
