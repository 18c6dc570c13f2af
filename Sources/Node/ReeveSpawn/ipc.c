#define _GNU_SOURCE
#include "ipc.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/msg.h>
#include <sys/sem.h>
#include <sys/shm.h>
#include <sys/stat.h>
#include <unistd.h>

#include "files.h"
#include "log.h"

// A new namespace has the kernel's defaults in these files, and not the operator's values.
static const char *const limit_paths[] = {
    "/proc/sys/kernel/shmmax",         "/proc/sys/kernel/shmall",         "/proc/sys/kernel/shmmni",
    "/proc/sys/kernel/msgmax",         "/proc/sys/kernel/msgmnb",         "/proc/sys/kernel/msgmni",
    "/proc/sys/kernel/sem",            "/proc/sys/fs/mqueue/queues_max",  "/proc/sys/fs/mqueue/msg_max",
    "/proc/sys/fs/mqueue/msgsize_max", "/proc/sys/fs/mqueue/msg_default", "/proc/sys/fs/mqueue/msgsize_default",
};
#define LIMIT_COUNT (sizeof limit_paths / sizeof *limit_paths)

static char limits[LIMIT_COUNT][64];
static int machine_namespace;

static int open_namespace(void) { return open("/proc/thread-self/ns/ipc", O_RDONLY | O_CLOEXEC); }

bool ipc_prepare(void) {
  for (size_t i = 0; i < LIMIT_COUNT; i++) read_file(AT_FDCWD, limit_paths[i], limits[i], sizeof limits[i]);
  machine_namespace = open_namespace();
  // The way back is tried first, so that the supervisor can't get stuck in the new namespace.
  return setns(machine_namespace, CLONE_NEWIPC) == 0 && unshare(CLONE_NEWIPC) == 0 && setns(machine_namespace, CLONE_NEWIPC) == 0;
}

static void copy_limits(void) {
  for (size_t i = 0; i < LIMIT_COUNT; i++) {
    // In a container, these files are often read-only.
    int file = open(limit_paths[i], O_WRONLY | O_CLOEXEC);
    if (file < 0) continue;
    if (write(file, limits[i], strlen(limits[i])) < 0) note("limit not copied file=%s reason=\"%s\"", limit_paths[i], strerror(errno));
    close(file);
  }
}

static int open_queues(void) {
  int context = fsopen("mqueue", FSOPEN_CLOEXEC);
  if (context < 0) return -1;
  int queues = fsconfig(context, FSCONFIG_CMD_CREATE, NULL, NULL, 0) == 0 ? fsmount(context, FSMOUNT_CLOEXEC, 0) : -1;
  close(context);
  return queues;
}

static off_t size_of(int directory) {
  struct stat found;
  return fstat(directory, &found) == 0 ? found.st_size : -1;
}

bool ipc_create(struct ipc *ipc) {
  if (unshare(CLONE_NEWIPC) != 0 || (ipc->namespace = open_namespace()) < 0) return false;
  copy_limits();
  ipc->queues = open_queues();
  ipc->empty_size = size_of(ipc->queues);
  return true;
}

static void leave_namespace(void) {
  if (setns(machine_namespace, CLONE_NEWIPC) != 0) die("cannot leave the IPC namespace of a task: %s", strerror(errno));
}

bool ipc_is_empty(const struct ipc *ipc) {
  if (ipc->namespace < 0) return true;
  if (size_of(ipc->queues) != ipc->empty_size || setns(ipc->namespace, CLONE_NEWIPC) != 0) return false;
  struct shm_info segments = {0};
  struct msginfo queues = {0};
  struct seminfo semaphores = {0};
  shmctl(0, SHM_INFO, (void *)&segments);
  msgctl(0, MSG_INFO, (void *)&queues);
  semctl(0, 0, SEM_INFO, &semaphores);
  leave_namespace();
  return segments.used_ids == 0 && queues.msgpool == 0 && semaphores.semusz == 0;
}

/// Each INFO command returns the highest index in use, and each STAT command the ID at an index.
static void remove_objects(void) {
  for (int i = shmctl(0, SHM_INFO, (void *)&(struct shm_info){0}); i >= 0; i--) {
    shmctl(shmctl(i, SHM_STAT, &(struct shmid_ds){0}), IPC_RMID, NULL);
  }
  for (int i = msgctl(0, MSG_INFO, (void *)&(struct msginfo){0}); i >= 0; i--) {
    msgctl(msgctl(i, MSG_STAT, &(struct msqid_ds){0}), IPC_RMID, NULL);
  }
  for (int i = semctl(0, 0, SEM_INFO, &(struct seminfo){0}); i >= 0; i--) {
    semctl(semctl(i, 0, SEM_STAT, &(struct semid_ds){0}), 0, IPC_RMID);
  }
}

void ipc_remove(const struct ipc *ipc) {
  if (ipc->namespace < 0) return;
  if (setns(ipc->namespace, CLONE_NEWIPC) == 0) {
    remove_objects();
    leave_namespace();
  }
  if (ipc->queues >= 0) close(ipc->queues);
  close(ipc->namespace);
}
