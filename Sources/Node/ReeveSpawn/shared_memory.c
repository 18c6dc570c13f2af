#define _GNU_SOURCE
#include "shared_memory.h"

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
#include "log.h"
#include "threads.h"

#define PATH "/dev/shm"
#define IDLE_MAX 128
// Limits the wait for freed memory, because the removal of a namespace can also wait for a dead file server.
#define FREEING_MAX_MS 30000

struct descriptors {
  int namespace, root, mounts;  // `root` is its /dev/shm, and `mounts` its list of mounts
};

struct shared_memory {
  struct shared_memory *next;
  struct descriptors open;
  uint64_t generation;
  int error;
  pthread_t remover;
  uint64_t freed_by_ms;  // 0: it has no `remover`
};

static struct shared_memory *idle;
static int idle_count, machine_mounts = -1;
static uint64_t generation;  // counts the changes of the machine's mounts

static int open_mounts(void) { return open("/proc/thread-self/mountinfo", O_RDONLY | O_CLOEXEC); }

/// Whether the mounts have changed since the last call with this descriptor.
static bool have_changed(int mounts) { return poll(&(struct pollfd){.fd = mounts, .events = POLLPRI}, 1, 0) != 0; }

int shared_memory_prepare(void) {
  char here[sizeof PATH + 1] = "";
  // The slots would be hidden.
  bool is_inside = readlink("/proc/self/cwd", here, sizeof PATH) > 0 && strcmp(here, PATH "/") == 0;
  if (geteuid() != 0 || is_inside) return -1;
  machine_mounts = open_mounts();
  return open_mounts();
}

static void *close_all(void *pointer) {
  struct descriptors *open = pointer;
  if (open->mounts >= 0) close(open->mounts);
  if (open->root >= 0) close(open->root);
  if (open->namespace >= 0) close(open->namespace);
  free(open);
  return NULL;
}

/// Closes the descriptors in a thread, because that frees all files. False: there was no thread, but they are closed.
static bool start_removal(const struct shared_memory *memory, pthread_t *joinable) {
  struct descriptors *open = must_allocate(sizeof *open);
  *open = memory->open;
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

/// Runs in a thread of its own, so that the supervisor stays in its namespace.
static void *create(void *pointer) {
  struct shared_memory *memory = pointer;
  struct descriptors *files = &memory->open;
  bool is_made = mount_own() && (files->namespace = open("/proc/thread-self/ns/mnt", O_RDONLY | O_CLOEXEC)) >= 0
                 && (files->root = open(PATH, O_PATH | O_CLOEXEC)) >= 0 && (files->mounts = open_mounts()) >= 0
                 && keeps_root(files->namespace);
  memory->error = is_made ? 0 : errno;
  return NULL;
}

void shared_memory_drop_outdated(void) {
  if (machine_mounts < 0 || !have_changed(machine_mounts)) return;
  generation++;
  for (struct shared_memory *next; idle != NULL; idle = next, idle_count--) {
    next = idle->next;
    start_removal(idle, NULL);
    free(idle);
  }
}

struct shared_memory *shared_memory_take(void) {
  static bool is_impossible;
  if (machine_mounts < 0 || is_impossible) return NULL;
  shared_memory_drop_outdated();
  struct shared_memory *memory = idle;
  if (memory != NULL) {
    idle = memory->next;
    idle_count--;
    return memory;
  }
  memory = must_allocate(sizeof *memory);
  *memory = (struct shared_memory){.open = {-1, -1, -1}, .generation = generation, .error = EAGAIN};
  pthread_t creator;
  if (thread_start(create, memory, &creator)) pthread_join(creator, NULL);
  if (memory->error == 0) return memory;
  note("task shares " PATH " reason=\"%s\"", strerror(memory->error));
  is_impossible = memory->error != EAGAIN && memory->error != ENOMEM && memory->error != EMFILE && memory->error != ENFILE;
  start_removal(memory, NULL);
  free(memory);
  return NULL;
}

int shared_memory_namespace(const struct shared_memory *memory) { return memory->open.namespace; }

static bool is_empty(const struct shared_memory *memory) {
  struct statvfs found;
  return fstatvfs(memory->open.root, &found) == 0 && found.f_files - found.f_ffree == 1;
}

bool shared_memory_give_back(struct shared_memory **owner) {
  struct shared_memory *memory = *owner;
  if (memory == NULL) return true;
  if (memory->freed_by_ms != 0) {
    if (pthread_tryjoin_np(memory->remover, NULL) != 0) {
      if (boot_ms() < memory->freed_by_ms) return false;
      pthread_detach(memory->remover);
    }
  } else if (!is_empty(memory)) {
    memory->freed_by_ms = boot_ms() + FREEING_MAX_MS;
    if (start_removal(memory, &memory->remover)) return false;
  } else if (memory->generation != generation || have_changed(memory->open.mounts) || idle_count == IDLE_MAX) {
    start_removal(memory, NULL);
  } else {
    memory->next = idle;
    idle = memory;
    idle_count++;
    memory = NULL;
  }
  free(memory);
  *owner = NULL;
  return true;
}
