#define _GNU_SOURCE
#include "slots.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "protocol.h"

#define BUCKETS 1024u
#define IDLE_MAX 128
#define PRIVATE_MODE 0700

static struct slot *buckets[BUCKETS];
static struct slot *newest, *oldest;  // idle ones
static int idle;

static struct slot **bucket_of(const char *path) {
  uint32_t hash = 2166136261u;
  for (const char *c = path; *c != 0; c++) hash = (hash ^ (unsigned char)*c) * 16777619u;
  return &buckets[hash % BUCKETS];
}

static void idle_remove(struct slot *slot) {
  *(slot->newer != NULL ? &slot->newer->older : &newest) = slot->older;
  *(slot->older != NULL ? &slot->older->newer : &oldest) = slot->newer;
  slot->newer = slot->older = NULL;
  idle--;
}

static void idle_add(struct slot *slot) {
  slot->older = newest;
  *(newest != NULL ? &newest->newer : &oldest) = slot;
  newest = slot;
  idle++;
}

static void slot_free(struct slot *slot) {
  struct slot **link = bucket_of(slot->path);
  while (*link != NULL && *link != slot) link = &(*link)->next;
  if (*link == slot) *link = slot->next;
  if (slot->work >= 0) close(slot->work);
  if (slot->temporary >= 0) close(slot->temporary);
  if (slot->output >= 0) close(slot->output);
  if (slot->error >= 0) close(slot->error);
  free(slot->path);
  free(slot);
}

bool slots_close_oldest(void) {
  if (oldest == NULL) return false;
  struct slot *slot = oldest;
  idle_remove(slot);
  slot_free(slot);
  return true;
}

/// Opens a file. If descriptors run out, it closes idle slots and tries again.
static int open_somehow(int at, const char *path, int flags) {
  for (;;) {
    int file = openat(at, path, flags | O_CLOEXEC, 0600);
    if (file >= 0 || (errno != EMFILE && errno != ENFILE)) return file;
    if (!slots_close_oldest()) {
      errno = EMFILE;
      return -1;
    }
  }
}

/// Opens a directory, and creates it if it is missing. If a task has replaced it with a link or a file, that is removed.
static int open_directory(int at, const char *name, mode_t mode) {
  for (int tries = 0; tries < 2; tries++) {
    if (mkdirat(at, name, mode) != 0 && errno != EEXIST) break;
    int directory = open_somehow(at, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW);
    if (directory >= 0) return directory;
    if ((errno != ENOTDIR && errno != ELOOP) || unlinkat(at, name, 0) != 0) break;
  }
  return -1;
}

/// Opens the file of a stream. If a task has replaced it with a link, a pipe or an unwritable file, that is removed.
/// Otherwise a link could lead anywhere, and a pipe would block the supervisor.
static int open_output(int place, const char *name) {
  for (int tries = 0; tries < 2; tries++) {
    int file = open_somehow(place, name, O_WRONLY | O_CREAT | O_NOFOLLOW | O_NONBLOCK);
    struct stat found;
    if (file >= 0 && fstat(file, &found) == 0 && S_ISREG(found.st_mode) && found.st_nlink == 1) return file;
    if (file >= 0) close(file);
    else if (errno != ELOOP && errno != ENXIO && errno != EACCES) break;
    if (unlinkat(place, name, 0) != 0) break;
  }
  return -1;
}

/// Opens the file of a stream that a running task writes to, and keeps its content.
/// If the task has removed it, its output is dropped. Otherwise the task would wait for the file forever.
static int reopen_output(int place, const char *name) {
  int file = open_somehow(place, name, O_WRONLY | O_NOFOLLOW | O_NONBLOCK);
  struct stat found;
  if (file >= 0 && fstat(file, &found) == 0 && S_ISREG(found.st_mode)) return file;
  if (file >= 0) close(file);
  return open_somehow(AT_FDCWD, "/dev/null", O_WRONLY);
}

static int slot_open(struct slot *slot, uint8_t *step) {
  *step = STEP_SLOT;
  int place = open_directory(AT_FDCWD, slot->path, 0711);
  if (place < 0) return errno;
  slot->work = open_directory(place, "work", PRIVATE_MODE);
  if (slot->work < 0) *step = STEP_DIRECTORY;
  else slot->temporary = open_directory(place, "tmp", PRIVATE_MODE);
  if (slot->temporary >= 0 && (slot->output = open_output(place, "stdout")) >= 0) slot->error = open_output(place, "stderr");
  int error = slot->error < 0 ? errno : 0;
  close(place);
  return error;
}

/// Returns a directory's mtime, after backdating it if it is recent, so that the next change is detectable.
/// On kernels with coarse file times, two changes within one tick of a few milliseconds get the same mtime.
static struct timespec settle_time(int at, const char *directory, const struct stat *found) {
  struct timespec now;
  clock_gettime(CLOCK_REALTIME, &now);
  if (now.tv_sec > found->st_mtim.tv_sec + 1) return found->st_mtim;
  struct timespec times[2] = {{.tv_nsec = UTIME_OMIT}, {.tv_sec = now.tv_sec - 60}};
  struct stat again;
  bool is_set = utimensat(at, directory, times, AT_SYMLINK_NOFOLLOW) == 0
                && fstatat(at, directory, &again, AT_SYMLINK_NOFOLLOW) == 0;
  return is_set ? again.st_mtim : found->st_mtim;
}

/// Records the state of the slot's directories before a task starts.
static bool remember(struct slot *slot) {
  struct stat place, work;
  if (fstatat(AT_FDCWD, slot->path, &place, AT_SYMLINK_NOFOLLOW) != 0 || fstat(slot->work, &work) != 0) return false;
  slot->device = place.st_dev;
  slot->inode = place.st_ino;
  slot->changed = settle_time(AT_FDCWD, slot->path, &place);
  slot->modified = settle_time(slot->work, ".", &work);
  slot->owner = work.st_uid;
  slot->mode = work.st_mode;
  return true;
}

static bool is_same_time(struct timespec a, struct timespec b) { return a.tv_sec == b.tv_sec && a.tv_nsec == b.tv_nsec; }

/// Whether the open descriptors still refer to the files at the slot's path.
static bool is_unchanged(const struct slot *slot) {
  struct stat found;
  return fstatat(AT_FDCWD, slot->path, &found, AT_SYMLINK_NOFOLLOW) == 0 && found.st_dev == slot->device
         && found.st_ino == slot->inode && is_same_time(found.st_mtim, slot->changed);
}

static struct slot *slot_find(const char *path) {
  struct slot *slot = *bucket_of(path);
  while (slot != NULL && strcmp(slot->path, path) != 0) slot = slot->next;
  return slot;
}

static struct slot *slot_new(const char *path) {
  struct slot *slot = must_allocate(sizeof *slot);
  slot->path = strdup(path);
  if (slot->path == NULL) abort();
  slot->work = slot->temporary = slot->output = slot->error = -1;
  struct slot **bucket = bucket_of(path);
  slot->next = *bucket;
  *bucket = slot;
  return slot;
}

static struct slot *slot_make(const char *path, int *error, uint8_t *step) {
  struct slot *slot = slot_new(path);
  *error = slot_open(slot, step);
  if (*error == 0 && remember(slot)) return slot;
  if (*error == 0) *error = errno;
  slot_free(slot);
  return NULL;
}

static void copy_path(struct text path, char name[PATH_BYTES_MAX + 1]) {
  memcpy(name, path.bytes, path.length);
  name[path.length] = 0;
}

struct slot *slot_adopt(struct text path) {
  char name[PATH_BYTES_MAX + 1];
  copy_path(path, name);
  struct slot *slot = slot_new(name);
  int place = open_somehow(AT_FDCWD, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW);
  if (place >= 0) {
    slot->work = open_somehow(place, "work", O_RDONLY | O_DIRECTORY | O_NOFOLLOW);
    slot->temporary = open_somehow(place, "tmp", O_RDONLY | O_DIRECTORY | O_NOFOLLOW);
  }
  slot->output = reopen_output(place, "stdout");
  slot->error = reopen_output(place, "stderr");
  if (place >= 0) close(place);
  // The slot will count as touched, because there is no recorded mtime to compare with.
  slot->used = true;
  return slot;
}

struct slot *slot_take(struct text path, int *error, uint8_t *step) {
  char name[PATH_BYTES_MAX + 1];
  copy_path(path, name);
  struct slot *slot = slot_find(name);
  if (slot != NULL && slot->used) {
    *error = EBUSY;
    *step = STEP_SLOT;
    return NULL;
  }
  if (slot != NULL) {
    idle_remove(slot);
    if (!is_unchanged(slot) || !remember(slot)) {
      slot_free(slot);
      slot = NULL;
    }
  }
  if (slot == NULL) slot = slot_make(name, error, step);
  if (slot != NULL) {
    slot->used = true;
    slot->cut[0] = slot->cut[1] = 0;
  }
  return slot;
}

bool slot_give(struct slot *slot, uint32_t owner) {
  // Skip this only for the supervisor's own user, because the agent may have changed the owner of `work` alone.
  if (slot->owner == owner && owner == geteuid()) return true;
  if (fchown(slot->work, owner, (gid_t)-1) != 0 || fchown(slot->temporary, owner, (gid_t)-1) != 0) return false;
  slot->owner = owner;
  return true;
}

static void trim(int file, uint64_t most, uint64_t *cut) {
  struct stat found;
  if (fstat(file, &found) != 0 || (uint64_t)found.st_size <= most) return;
  uint64_t block = 4096, first = most / 2 / block * block, end = ((uint64_t)found.st_size - most / 2) / block * block;
  uint64_t from = *cut > first ? *cut : first;
  // Punch at least `most` / 8 bytes at once, not after every line. So a stream can keep slightly more than `most`.
  if (end < from + most / 8) return;
  if (fallocate(file, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, (off_t)from, (off_t)(end - from)) == 0) *cut = end;
}

void slot_trim(struct slot *slot, uint64_t most) {
  trim(slot->output, most, &slot->cut[0]);
  trim(slot->error, most, &slot->cut[1]);
}

/// Whether the next task can get a directory as it is.
static bool is_empty(int directory) {
  struct stat found;
  if (fstat(directory, &found) != 0 || (found.st_mode & ACCESSPERMS) != PRIVATE_MODE || lseek(directory, 0, SEEK_SET) != 0) return false;
  // This has room for `.`, `..` and one entry of any length.
  union {
    struct dirent64 first;
    char bytes[3 * sizeof(struct dirent64)];
  } entries;
  ssize_t length = getdents64(directory, &entries, sizeof entries);
  int count = 0;
  for (ssize_t at = 0; at < length; at += ((struct dirent64 *)(entries.bytes + at))->d_reclen) count++;
  return count == 2;
}

struct slot_use slot_look(const struct slot *slot) {
  struct slot_use use = {.has_temporary_files = !is_empty(slot->temporary)};
  struct stat found;
  if (fstat(slot->output, &found) == 0) use.stdout_size = (uint64_t)found.st_size;
  if (fstat(slot->error, &found) == 0) use.stderr_size = (uint64_t)found.st_size;
  use.touched = fstat(slot->work, &found) != 0 || !is_same_time(found.st_mtim, slot->modified)
                || found.st_mode != slot->mode || !is_unchanged(slot);
  return use;
}

void slot_release(struct slot *slot, bool clean) {
  slot->used = false;
  if (!clean) {
    slot_free(slot);
    return;
  }
  idle_add(slot);
  if (idle > IDLE_MAX) slots_close_oldest();
}
