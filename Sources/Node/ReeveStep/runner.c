#define _GNU_SOURCE
#include "runner.h"

#include <ftw.h>
#include <sys/ioctl.h>

#include "../ReeveSpawn/flush.h"
#include "input.h"
#include "runner_start.h"
#include "terminal.h"

// Ranks wait if the client is this far behind.
#define UNSENT_BYTES_MAX (256 << 10)
#define CHUNK_BYTES 65536
#define PMIX_END_MS 2000

/// Whether the task has got SIGTERM. Programs may then outlive their wrapper scripts and the client.
static bool is_stopping;

// MARK: Streams

static ssize_t forward_chunk(struct rank *rank, int channel) {
  static const enum frame_type types[] = {[CHANNEL_OUTPUT] = FRAME_OUTPUT, [CHANNEL_ERROR] = FRAME_ERROR, [CHANNEL_PMI] = FRAME_PMI};
  char bytes[CHUNK_BYTES];
  ssize_t count = read(rank->files[channel], bytes, sizeof bytes);
  if (count > 0) link_send(runner.client, types[channel], rank->number, bytes, count);
  else if (count == 0 || errno != EAGAIN) close_file(&rank->files[channel]);
  return count;
}

/// Forwards the bytes that the rank has written so far.
static void drain_rank(struct rank *rank) {
  for (int channel = CHANNEL_OUTPUT; channel < CHANNEL_COUNT; channel++) {
    int unread = 0;
    ioctl(rank->files[channel], FIONREAD, &unread);
    for (ssize_t count; unread > 0 && (count = forward_chunk(rank, channel)) > 0;) unread -= (int)count;
  }
}

static void forward_pmix(void) {
  if (runner.pmix == NULL) return;
  link_receive(runner.pmix);
  for (struct frame frame; link_next(runner.pmix, &frame);) link_send(runner.client, frame.type, frame.number, frame.bytes, frame.length);
}

// MARK: Events

static void handle_frame(struct frame frame) {
  if (frame.type == FRAME_FENCE && runner.pmix != NULL) link_send(runner.pmix, FRAME_FENCE, 0, frame.bytes, frame.length);
  if (frame.type == FRAME_INPUT) input_add(frame);
  if (frame.type == FRAME_TERMINAL) terminal_resize(frame);
  EACH_RANK(rank) {
    if (frame.type == FRAME_SIGNAL && rank->pid > 0) kill(-rank->pid, frame.number);
    if (frame.type != FRAME_PMI || (frame.number != ALL_RANKS && frame.number != rank->number)) continue;
    // A rank reads each answer before its next request, so the socket has room.
    if (write(rank->files[CHANNEL_PMI], frame.bytes, frame.length) >= 0 || errno != EAGAIN) continue;
    close_file(&rank->files[CHANNEL_PMI]);
  }
}

static void read_signals(int signals) {
  for (struct signalfd_siginfo received; read(signals, &received, sizeof received) > 0;) {
    if (received.ssi_signo != SIGTERM) continue;
    is_stopping = true;
    if (is_sent_by_reeve(&received)) link_send(runner.client, FRAME_STOP, 0, NULL, 0);
  }
}

static void handle_signals(int signals) {
  read_signals(signals);
  int status;
  for (pid_t pid; (pid = waitpid(-1, &status, WNOHANG)) > 0;) {
    // The client must know of a stop before the exit. Otherwise it would send the other ranks a second SIGTERM.
    read_signals(signals);
    EACH_RANK(rank) {
      if (rank->pid != pid) continue;
      rank->pid = 0;
      runner.running_count--;
      // The client must know of MPI_Finalize before the exit.
      forward_pmix();
      drain_rank(rank);
      const char *text = formatted("%d", status);
      link_send(runner.client, FRAME_EXIT, rank->number, text, strlen(text));
    }
  }
}

static bool has_open_output(void) {
  EACH_RANK(rank) {
    if (rank->files[CHANNEL_OUTPUT] >= 0 || rank->files[CHANNEL_ERROR] >= 0) return true;
  }
  return false;
}

static void exchange(int signals, int64_t deadline) {
  for (struct frame frame; link_next(runner.client, &frame);) handle_frame(frame);
  input_feed();
  watch(signals, POLLIN);
  link_watch(runner.client);
  if (runner.pmix != NULL) link_watch(runner.pmix);
  EACH_RANK(rank) {
    if (runner.client->unsent.length >= UNSENT_BYTES_MAX) continue;
    for (int channel = CHANNEL_OUTPUT; channel < CHANNEL_COUNT; channel++) watch(rank->files[channel], POLLIN);
  }
  await_events(deadline);
  link_receive(runner.client);
  forward_pmix();
  EACH_RANK(rank) {
    for (int channel = CHANNEL_OUTPUT; channel < CHANNEL_COUNT; channel++) {
      if (is_ready(rank->files[channel])) forward_chunk(rank, channel);
    }
  }
  if (is_ready(signals)) handle_signals(signals);
}

static void follow_filters(int signals) {
  struct flush flush = {.inputs = runner.inputs, .input_count = runner.rank_count};
  while (runner.client->socket >= 0 && !is_stopping) {
    // Filters have to wait for a slow client, so that time doesn't count.
    if (runner.client->unsent.length >= UNSENT_BYTES_MAX) exchange(signals, NEVER);
    else if (flush_descendants(&flush, runner.pmix_pid)) exchange(signals, now_ms() + flush_wait_ms(&flush));
    else break;
  }
  if (flush.verdict == FLUSH_NO_VERDICT) return;
  link_send(runner.client, FRAME_ERROR, runner.ranks[0].number, FLUSH_KILLED_LINE, strlen(FLUSH_KILLED_LINE));
  const char *error = "a filter was killed before it had passed on its data";
  if (flush.verdict == FLUSH_LOST_DATA) link_send(runner.client, FRAME_FAILED, 0, error, strlen(error));
}

static void follow_ranks(int signals) {
  while (runner.running_count > 0 && (runner.client->socket >= 0 || is_stopping)) exchange(signals, NEVER);
  // Like ssh, a remote shell waits for the end of its output, and leaves daemons alone.
  bool is_remote_shell = runner.flags & STEP_IS_REMOTE_SHELL;
  while (is_remote_shell && runner.client->socket >= 0 && has_open_output()) exchange(signals, NEVER);
  if (!is_remote_shell) follow_filters(signals);
  while (is_stopping && has_descendants_except(runner.pmix_pid)) exchange(signals, NEVER);
}

static int remove_entry(const char *path, const struct stat *status, int type, struct FTW *position) {
  (void)status, (void)type, (void)position;
  remove(path);
  return 0;
}

noreturn void runner_main(struct link *client) {
  prctl(PR_SET_NAME, STEP_NAME);
  failure.file = NULL;
  runner.client = client;
  // The runner must survive a signal that kills the group of its client.
  setpgid(0, 0);
  prctl(PR_SET_CHILD_SUBREAPER, 1);
  close_files_except(client->socket);
  int signals = signals_open();
  const char *error = runner_start();
  if (error == NULL) follow_ranks(signals);
  else link_send(client, FRAME_FAILED, runner.start_error, error, strlen(error));
  if (runner.pmix != NULL) {
    // reeve-pmix removes the shared memory of dead ranks before it exits.
    shutdown(runner.pmix->socket, SHUT_WR);
    for (struct frame frame; link_await(runner.pmix, &frame, now_ms() + PMIX_END_MS);) continue;
  }
  if (client->socket < 0 || !(runner.flags & STEP_IS_REMOTE_SHELL)) descendants_kill();
  if (runner.pmix_directory != NULL) nftw(runner.pmix_directory, remove_entry, 16, FTW_DEPTH | FTW_PHYS);
  EACH_RANK(rank) drain_rank(rank);
  link_send(client, FRAME_DONE, 0, NULL, 0);
  // Closing a socket with unread input would discard the last output.
  for (struct frame frame; link_await(client, &frame, NEVER);) continue;
  _exit(0);
}
