#define _GNU_SOURCE
#include "outputs.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/stat.h>
#include <unistd.h>

#include "held_pipes.h"
#include "log.h"
#include "table.h"
#include "threads.h"

// Most tasks of a busy node have ended by then, and need neither the poll set nor a thread.
#define WATCH_AFTER_MS 10
// A task with a full pipe waits meanwhile. So the delay is shorter for a while after a task has needed a thread.
#define WATCH_EARLY_AFTER_MS 3
#define WATCH_EARLY_FOR_MS 1000
// A thread exits after this time without output. It retries a failed write at the same interval.
#define IDLE_MS 100

static int poll_set;
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static uint64_t next_ms = UINT64_MAX, early_until_ms;

int outputs_prepare(void) { return poll_set = epoll_create1(EPOLL_CLOEXEC); }
uint64_t outputs_next_tick(void) { return next_ms; }

static void watch_after(struct stream *stream, uint64_t delay_ms) {
  stream->watch_at_ms = boot_ms() + delay_ms;
  if (stream->watch_at_ms < next_ms) next_ms = stream->watch_at_ms;
}

/// Asks for one event.
static bool watch(struct stream *stream) {
  struct epoll_event interest = {.events = EPOLLIN | EPOLLONESHOT, .data.ptr = stream};
  if (epoll_ctl(poll_set, stream->is_watched ? EPOLL_CTL_MOD : EPOLL_CTL_ADD, stream->copy.pipe, &interest) != 0) return false;
  return stream->is_watched = true;
}

static void attach(struct output *output, uint64_t attempt, const struct slot *slot, const int pipes[2]) {
  for (int i = 0; i < 2; i++) {
    struct copy copy = {.attempt = attempt, .descriptor = i + 1, .pipe = pipes[i], .file = i == 0 ? slot->output : slot->error};
    output->streams[i] = (struct stream){.copy = copy};
    watch_after(&output->streams[i], boot_ms() < early_until_ms ? WATCH_EARLY_AFTER_MS : WATCH_AFTER_MS);
  }
  output->is_open = true;
}

bool output_open(struct output *output, uint64_t attempt, const struct slot *slot, uint32_t owner, int writing[2]) {
  int ends[4] = {-1, -1, -1, -1};
  struct stat found;
  bool is_made = pipe2(ends, O_CLOEXEC) == 0 && pipe2(ends + 2, O_CLOEXEC) == 0 && fstat(ends[0], &found) == 0;
  // Only the owner of a pipe can open it as /dev/stdout.
  for (int i = 0; is_made && owner != found.st_uid && i < 4; i += 2) is_made = fchown(ends[i], owner, (gid_t)-1) == 0;
  if (!is_made) {
    int error = errno;
    for (int i = 0; i < 4 && ends[i] >= 0; i++) close(ends[i]);
    errno = error;
    return false;
  }
  int reading[2] = {ends[0], ends[2]};
  writing[0] = ends[1];
  writing[1] = ends[3];
  held_pipes_add(attempt, reading);
  attach(output, attempt, slot, reading);
  output->inode = found.st_ino;
  return true;
}

bool output_adopt(struct output *output, uint64_t attempt, const struct slot *slot) {
  int pipes[2];
  if (!held_pipes_inherit(attempt, pipes)) return false;
  attach(output, attempt, slot, pipes);
  for (int i = 0; i < 2; i++) copy_adopt_stage(&output->streams[i].copy);
  return pipes[1] >= 0;
}

void outputs_clear(void) {
  held_pipes_close_inherited();
  copying_clear_stages();
}

// MARK: While the task runs

/// The events of a pipe. Unlike all other calls, `poll` doesn't need its lock.
static short wait_for(const struct stream *stream, int timeout_ms) {
  struct pollfd end = {.fd = stream->copy.pipe, .events = POLLIN};
  return poll(&end, 1, timeout_ms) == 1 ? end.revents : 0;
}

static bool is_ending(const struct stream *stream) { return __atomic_load_n(&stream->is_ending, __ATOMIC_RELAXED); }

static void *copy_until_idle(void *pointer) {
  struct stream *stream = pointer;
  do {
    stream->error = copy_available(&stream->copy);
    if (stream->error != 0 && !is_ending(stream)) poll(NULL, 0, IDLE_MS);
  } while (!is_ending(stream) && (stream->error != 0 || (wait_for(stream, IDLE_MS) & POLLIN) != 0));
  if (stream->error == 0) copy_leave_stage(&stream->copy);
  // With the lock, the loop can neither miss the next event nor close the pipe in between.
  pthread_mutex_lock(&lock);
  if (!is_ending(stream)) watch(stream);
  stream->has_thread = false;
  pthread_mutex_unlock(&lock);
  return NULL;
}

static bool has_thread(const struct stream *stream) {
  pthread_mutex_lock(&lock);
  bool result = stream->has_thread;
  pthread_mutex_unlock(&lock);
  return result;
}

static bool start_thread(struct stream *stream) {
  early_until_ms = boot_ms() + WATCH_EARLY_FOR_MS;
  pthread_mutex_lock(&lock);
  bool is_started = stream->has_thread = thread_start(copy_until_idle, stream, NULL);
  pthread_mutex_unlock(&lock);
  return is_started;
}

void outputs_serve(void) {
  struct epoll_event events[64];
  int count = epoll_wait(poll_set, events, 64, 0);
  for (int i = 0; i < count; i++) {
    struct stream *stream = events[i].data.ptr;
    // Without a writer, more output comes only if a process opens the pipe again. `output_finish` stores that.
    if (is_ending(stream) || (events[i].events & EPOLLIN) == 0) continue;
    if (!start_thread(stream)) watch_after(stream, IDLE_MS);
  }
}

void outputs_tick(uint64_t now) {
  if (now < next_ms) return;
  next_ms = UINT64_MAX;
  for (struct task *task = living.first; task != NULL; task = task->next) {
    for (struct stream *stream = task->output.streams; stream < task->output.streams + 2; stream++) {
      if (stream->watch_at_ms > now && stream->watch_at_ms < next_ms) next_ms = stream->watch_at_ms;
      if (stream->watch_at_ms == 0 || stream->watch_at_ms > now) continue;
      stream->watch_at_ms = 0;
      // An adopted stage may have output although the pipe is empty.
      if (!(stream->copy.stage != NULL ? start_thread(stream) : watch(stream))) watch_after(stream, IDLE_MS);
    }
  }
}

// MARK: At its end

bool output_has_writer(const struct output *output, bool *has_unread) {
  struct pollfd ends[2] = {{output->streams[0].copy.pipe, POLLIN, 0}, {output->streams[1].copy.pipe, POLLIN, 0}};
  if (!output->is_open || poll(ends, 2, 0) < 0) return false;
  *has_unread = ((ends[0].revents | ends[1].revents) & POLLIN) != 0;
  return (ends[0].revents & ends[1].revents & POLLHUP) == 0;
}

static enum output_state finish(struct stream *stream) {
  if (stream->is_done) return OUTPUT_STORED;
  __atomic_store_n(&stream->is_ending, true, __ATOMIC_RELAXED);
  stream->watch_at_ms = 0;
  if (has_thread(stream)) return OUTPUT_COPYING;
  short events = wait_for(stream, 0);
  stream->has_writer = (events & POLLHUP) == 0;
  bool has_more = (events & POLLIN) != 0 || stream->copy.stage != NULL;
  if (has_more && !stream->has_writer) {
    stream->error = copy_available(&stream->copy);
  } else if (has_more && !stream->has_last_thread) {
    if (start_thread(stream)) {
      stream->has_last_thread = true;
      return OUTPUT_COPYING;
    }
    stream->error = EAGAIN;
  }
  stream->has_last_thread = false;
  stream->is_done = stream->error == 0 && !stream->copy.has_lost;
  return stream->is_done ? OUTPUT_STORED : OUTPUT_FAILING;
}

enum output_state output_finish(struct output *output) {
  if (!output->is_open) return OUTPUT_STORED;
  enum output_state first = finish(&output->streams[0]), second = finish(&output->streams[1]);
  if (first == OUTPUT_COPYING || second == OUTPUT_COPYING) return OUTPUT_COPYING;
  return first != OUTPUT_STORED ? first : second;
}

void output_close(struct output *output) {
  if (!output->is_open) return;
  bool has_writer = false;
  for (struct stream *stream = output->streams; stream < output->streams + 2; stream++) {
    // Closing isn't enough, because the guard has the same open file.
    if (stream->is_watched) epoll_ctl(poll_set, EPOLL_CTL_DEL, stream->copy.pipe, NULL);
    copy_leave_stage(&stream->copy);
    close(stream->copy.pipe);
    has_writer |= stream->has_writer;
  }
  // An escaped process must get SIGPIPE. Otherwise it would wait forever.
  held_pipes_remove(output->streams[0].copy.attempt, has_writer);
  output->is_open = false;
}
