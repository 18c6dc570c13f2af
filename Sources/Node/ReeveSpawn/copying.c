#define _GNU_SOURCE
#include "copying.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <unistd.h>

#include "log.h"

// Few, because the kernel limits the memory of all pipes of a user. More tasks at full speed would wait for the disk.
#define STAGES 2
// The sizes of a pipe by default, and while it has a stage.
#define USUAL_BYTES (64 << 10)
#define LARGE_BYTES (1 << 20)

struct stage {
  int pipe[2];
  bool is_taken;
  uint64_t attempt;
  int descriptor;
};

static struct stage *stages;
static bool is_adopted[STAGES];

void copying_prepare(void) {
  stages = mmap(NULL, STAGES * sizeof *stages, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  if (stages == MAP_FAILED) die("mmap: %s", strerror(errno));
  for (int i = 0; i < STAGES; i++) {
    if (pipe2(stages[i].pipe, O_CLOEXEC | O_NONBLOCK) != 0) die("pipe: %s", strerror(errno));
  }
}

static int unread_bytes(int pipe) {
  int count = 0;
  return ioctl(pipe, FIONREAD, &count) == 0 ? count : 0;
}

/// For the few file systems without `splice`. Returns the number of written bytes.
static ssize_t read_and_write(struct copy *copy, int pipe, size_t count) {
  char bytes[16 << 10];
  ssize_t length = read(pipe, bytes, count < sizeof bytes ? count : sizeof bytes);
  for (ssize_t done = 0; done < length;) {
    ssize_t more = write(copy->file, bytes + done, (size_t)(length - done));
    copy->has_lost |= more < 0;
    if (more < 0) return -1;
    done += more;
  }
  return length;
}

static int move_to_file(struct copy *copy, int pipe, int count) {
  while (count > 0) {
    // `splice` refuses files with O_APPEND.
    lseek(copy->file, 0, SEEK_END);
    ssize_t moved = splice(pipe, NULL, copy->file, NULL, (size_t)count, SPLICE_F_NONBLOCK);
    if (moved < 0 && errno == EINVAL) moved = read_and_write(copy, pipe, (size_t)count);
    // A task can read from its own pipe.
    if (moved == 0 || (moved < 0 && errno == EAGAIN)) break;
    if (moved < 0) return errno;
    count -= (int)moved;
  }
  return 0;
}

static void take_stage(struct copy *copy) {
  for (struct stage *stage = stages; stage < stages + STAGES && copy->stage == NULL; stage++) {
    if (__atomic_exchange_n(&stage->is_taken, true, __ATOMIC_ACQUIRE)) continue;
    stage->attempt = copy->attempt;
    stage->descriptor = copy->descriptor;
    copy->stage = stage;
    // Smaller pipes are only slower.
    fcntl(stage->pipe[0], F_SETPIPE_SZ, LARGE_BYTES);
    fcntl(copy->pipe, F_SETPIPE_SZ, LARGE_BYTES);
  }
}

int copy_available(struct copy *copy) {
  int count = unread_bytes(copy->pipe);
  if (count >= USUAL_BYTES / 2) take_stage(copy);
  if (copy->stage == NULL) return move_to_file(copy, copy->pipe, count);
  const int *stage = copy->stage->pipe;
  for (ssize_t moved = unread_bytes(stage[0]);; count -= (int)moved) {
    int error = move_to_file(copy, stage[0], (int)moved);
    if (error != 0 || count <= 0) return error;
    moved = splice(copy->pipe, NULL, stage[1], NULL, (size_t)count, SPLICE_F_NONBLOCK);
    if (moved <= 0) return moved == 0 || errno == EAGAIN ? 0 : errno;
  }
}

static void free_stage(struct stage *stage) {
  char bytes[16 << 10];
  while (read(stage->pipe[0], bytes, sizeof bytes) > 0) continue;
  stage->descriptor = 0;
  __atomic_store_n(&stage->is_taken, false, __ATOMIC_RELEASE);
}

void copy_leave_stage(struct copy *copy) {
  if (copy->stage == NULL) return;
  free_stage(copy->stage);
  copy->stage = NULL;
  fcntl(copy->pipe, F_SETPIPE_SZ, USUAL_BYTES);
}

void copy_adopt_stage(struct copy *copy) {
  for (int i = 0; i < STAGES; i++) {
    if (stages[i].attempt != copy->attempt || stages[i].descriptor != copy->descriptor) continue;
    copy->stage = &stages[i];
    is_adopted[i] = true;
  }
}

void copying_clear_stages(void) {
  for (int i = 0; i < STAGES; i++) {
    if (!is_adopted[i]) free_stage(&stages[i]);
  }
}
