#define _GNU_SOURCE
#include "session.h"

#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <termios.h>
#include <time.h>

#include "../ReeveSpawn/flush.h"
#include "../ReeveSpawn/unix_sockets.h"
#include "child.h"
#include "frames.h"

// The time that a task's terminal waits for a client. It covers a fail-over and the restart of an agent.
#define DETACHED_SECONDS 60
// The time between SIGHUP and SIGKILL.
#define HANG_UP_MS 5000
// The time in which all leftover processes can still write, such as those of a stopped task. Filters get longer.
#define LINGER_MS 1000
// The time that a client has to close the stream after EXIT. If the relay closed it first, unread frames could be lost.
#define CLOSE_MS 10000
#define START_HEAD 5u
#define NEVER INT64_MAX

static struct {
  int from, to;  // -1: there is no client
  int link;      // the connection of `reeve-relay attach`, which exits when it is closed
  bool has_started;
  uint32_t taken;  // bytes of input that the next TAKEN confirms
} client = {.from = -1, .to = -1, .link = -1};

static struct queue received, unsent, input;
static bool is_input_complete;
static int listener = -1;
static char **held_words;
static int64_t hang_up_at_ms = NEVER, kill_at_ms = NEVER;
static bool has_killed;
static bool is_stopping;  // the task has got SIGTERM
static struct flush flush = {.inputs = &child.input_inode, .input_count = 1};

static int64_t now_ms(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

/// Leaves a signal to `take_signal`.
static void block_signal(int number) {
  sigset_t blocked;
  sigemptyset(&blocked);
  sigaddset(&blocked, number);
  sigprocmask(SIG_BLOCK, &blocked, NULL);
}

// MARK: Clients

static void drop_client(void) {
  close_file(&client.from);
  close_file(&client.to);
  close_file(&client.link);
  client.has_started = false;
  received.length = unsent.length = input.length = client.taken = 0;
  hang_up_at_ms = now_ms() + (listener < 0 ? 0 : DETACHED_SECONDS * 1000);
}

static void take_client(int from, int to) {
  fcntl(client.from = from, F_SETFL, O_NONBLOCK);
  fcntl(client.to = to, F_SETFL, O_NONBLOCK);
  hang_up_at_ms = NEVER;
}

static void accept_client(void) {
  int link = accept4(listener, NULL, NULL, SOCK_CLOEXEC), files[PASSED_FILES_MAX];
  if (link < 0) return;
  if (socket_receive(link, &(char){0}, 1, files) != 2) {
    close(link);
    return;
  }
  // This byte says that the client was replaced.
  if (client.link >= 0) send(client.link, "", 1, MSG_DONTWAIT);
  drop_client();
  take_client(files[0], files[1]);
  client.link = link;
}

// MARK: Frames

static struct winsize size_in(const unsigned char *bytes) {
  return (struct winsize){.ws_row = bytes[0] | bytes[1] << 8, .ws_col = bytes[2] | bytes[3] << 8};
}

static void resize(struct winsize size) {
  if (child.terminal >= 0) ioctl(child.terminal, TIOCSWINSZ, &size);
}

static bool start(struct frame frame) {
  if (frame.length <= START_HEAD || frame.body[frame.length - 1] != 0) return false;
  struct winsize size = size_in(frame.body + 1);
  char *type = (char *)frame.body + START_HEAD, **words = calloc(frame.length, sizeof *words);
  if (words == NULL) fail("store the command");
  size_t count = 0;
  for (char *word = strchr(type, 0) + 1; word < (char *)frame.body + frame.length; word = strchr(word, 0) + 1) words[count++] = word;
  client.has_started = (count == 0) == (held_words != NULL);
  if (client.has_started && child.pid == 0) {
    if (*type != 0) setenv("TERM", type, true);
    // When the task is stopped, its terminal must last for the grace period.
    if (held_words != NULL) block_signal(SIGTERM);
    child_start(held_words != NULL ? held_words : words, frame.body[0] != 0 ? &size : NULL);
  }
  free(words);
  resize(size);
  frame_add(&unsent, FRAME_STARTED, "", 0);
  return client.has_started;
}

/// False: the frame has to wait until the command has read more input.
static bool handle(struct frame frame) {
  struct termios settings;
  switch (frame.kind) {
    case FRAME_INPUT: return queue_add(&input, frame.body, frame.length);
    case FRAME_END_INPUT:
      if (tcgetattr(child.terminal, &settings) == 0) return queue_add(&input, &settings.c_cc[VEOF], 1);
      is_input_complete = true;
      break;
    case FRAME_RESIZE:
      if (frame.length == 4) resize(size_in(frame.body));
      break;
    case FRAME_SIGNAL:
      if (frame.length == 1 && !child.has_ended) kill(-child.pid, frame.body[0]);
      break;
  }
  return true;
}

/// False: the client has violated the protocol.
static bool handle_frames(void) {
  for (struct frame frame; frame_peek(&received, &frame); queue_remove(&received, FRAME_HEAD + frame.length)) {
    if (!client.has_started && (frame.kind != FRAME_START || !start(frame))) return false;
    if (!handle(frame)) return true;
  }
  return received.length < QUEUE_BYTES;
}

// MARK: The streams of the command

/// If the command has closed its input, the rest stays unconfirmed, so that the client stops reading.
static void write_input(void) {
  size_t before = input.length;
  if (child.input >= 0 && queue_write(&input, child.input)) {
    client.taken += (uint32_t)(before - input.length);
    if (!is_input_complete || input.length > 0) return;
  }
  close_file(&child.input);
  input.length = 0;
}

static void read_output(int stream) {
  static unsigned char chunk[CHUNK_BYTES];
  ssize_t count = read(child.outputs[stream], chunk, sizeof chunk);
  if (count > 0 && !client.has_started) return;
  if (count > 0) frame_add(&unsent, stream == 0 ? FRAME_OUTPUT : FRAME_ERROR, chunk, (uint32_t)count);
  else if (count == 0 || errno != EAGAIN || has_killed) close_file(&child.outputs[stream]);
}

// MARK: Turns

static bool has_open_output(void) { return child.outputs[0] >= 0 || child.outputs[1] >= 0; }

static void meet_deadlines(void) {
  int64_t now = now_ms();
  if (child.has_ended && kill_at_ms == NEVER && !has_killed) kill_at_ms = now + LINGER_MS;
  if (child.has_ended && !has_open_output() && !has_killed) kill_at_ms = now;
  if (hang_up_at_ms <= now) {
    if (listener >= 0) fprintf(stderr, "reeve: the terminal was closed, because it had no client for %d s\n", DETACHED_SECONDS);
    if (child.pid == 0) exit(EXIT_RELAY_FAILED);
    close_file(&listener);
    child_signal_all(SIGHUP);
    child_signal_all(SIGCONT);
    hang_up_at_ms = NEVER;
    kill_at_ms = now + HANG_UP_MS;
  }
  if (kill_at_ms > now) return;
  // Filters have to wait for a slow client.
  if (unsent.length > 0) flush.idle_ms = 0;
  if (child.has_ended && client.from >= 0 && flush_descendants(&flush, 0)) {
    kill_at_ms = now + flush_wait_ms(&flush);
    return;
  }
  if (flush.verdict != FLUSH_NO_VERDICT) frame_add(&unsent, FRAME_ERROR, FLUSH_KILLED_LINE, strlen(FLUSH_KILLED_LINE));
  child.status = flush_status(flush.verdict, child.status);
  child_kill_all();
  kill_at_ms = NEVER;
  has_killed = true;
}

static void take_signal(int signals) {
  struct signalfd_siginfo arrived;
  if (read(signals, &arrived, sizeof arrived) <= 0) return;
  if (arrived.ssi_signo == SIGTERM) is_stopping = true;
  else child_reap();
}

/// Output is read only when the client has taken the previous one.
/// Without a client, a stopping task's output is dropped, because a blocked write would delay its end.
static void turn(int signals) {
  bool reads = client.has_started ? unsent.length == 0 : is_stopping;
  enum { FROM, TO, LISTENER, SIGNALS, INPUT, OUTPUTS, COUNT = OUTPUTS + 2 };
  struct pollfd files[COUNT] = {
      {client.from, received.length < QUEUE_BYTES ? POLLIN : 0, 0},
      {client.to, unsent.length > 0 || client.taken > 0 ? POLLOUT : 0, 0},
      {listener, POLLIN, 0},
      {signals, POLLIN, 0},
      {input.length > 0 && !child.has_ended ? child.input : -1, POLLOUT, 0},
      {reads ? child.outputs[0] : -1, POLLIN, 0},
      {reads ? child.outputs[1] : -1, POLLIN, 0},
  };
  int64_t deadline = hang_up_at_ms < kill_at_ms ? hang_up_at_ms : kill_at_ms, left = deadline - now_ms();
  bool drains = reads && has_killed && has_open_output();
  poll(files, COUNT, drains || left < 0 ? 0 : deadline == NEVER ? -1 : (int)left);
  if (files[SIGNALS].revents != 0) take_signal(signals);
  bool is_connected = (files[TO].revents & ~POLLOUT) == 0 && (files[FROM].revents == 0 || queue_read(&received, client.from));
  // Each write can make room for a frame that has waited.
  for (size_t before = SIZE_MAX; is_connected && before != received.length + input.length; write_input()) {
    before = received.length + input.length;
    is_connected = handle_frames();
  }
  for (int stream = 0; reads && stream < 2; stream++) {
    if (files[OUTPUTS + stream].revents != 0 || has_killed) read_output(stream);
  }
  if (reads && client.taken > 0) {
    frame_add(&unsent, FRAME_TAKEN, &client.taken, sizeof client.taken);
    client.taken = 0;
  }
  if (!is_connected || !queue_write(&unsent, client.to)) drop_client();
  if (files[LISTENER].revents != 0) accept_client();
  meet_deadlines();
}

static void send_exit(void) {
  uint8_t number = WIFSIGNALED(child.status) ? WTERMSIG(child.status) : 0;
  frame_add(&unsent, FRAME_EXIT, (uint8_t[]){number != 0 ? EXIT_SIGNAL_BASE + number : WEXITSTATUS(child.status), number}, 2);
  for (;;) {
    struct pollfd files[] = {{client.from, POLLIN, 0}, {client.to, unsent.length > 0 ? POLLOUT : 0, 0}};
    received.length = 0;
    if (poll(files, 2, unsent.length > 0 ? -1 : CLOSE_MS) == 0 || (files[1].revents & ~POLLOUT) != 0) return;
    if (!queue_read(&received, client.from) || !queue_write(&unsent, client.to)) return;
  }
}

static void serve(void) {
  signal(SIGPIPE, SIG_IGN);
  signal(SIGCHLD, SIG_DFL);
  sigset_t watched;
  sigemptyset(&watched);
  sigaddset(&watched, SIGCHLD);
  sigprocmask(SIG_SETMASK, &watched, NULL);
  // SIGTERM still ends the relay until it is blocked.
  sigaddset(&watched, SIGTERM);
  int signals = signalfd(-1, &watched, SFD_CLOEXEC | SFD_NONBLOCK);
  if (signals < 0) fail("wait for signals");
  while (!child.has_ended || (client.from >= 0 && (has_open_output() || !has_killed))) turn(signals);
  child_kill_all();
  if (client.has_started) send_exit();
}

void session_run(void) {
  child.is_guest = true;
  take_client(STDIN_FILENO, STDOUT_FILENO);
  serve();
}

int session_hold(int clients, char **words) {
  listener = clients;
  held_words = words;
  drop_client();
  serve();
  return child.status;
}
