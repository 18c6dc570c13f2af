#define _GNU_SOURCE
#include "gang.h"
#include "layout.h"
#include "output.h"
#include "pmi.h"
#include "step.h"
#include "terminal.h"

// After a failure, the other ranks have this time between SIGTERM and SIGKILL.
#define GRACE_MS 10000
#define INPUT_BYTES 65536
// This is the exit code of ssh.
#define LOST_STATUS W_EXITCODE(255, 0)
#define FAILED_STATUS W_EXITCODE(1, 0)

struct rank_progress {
  enum { MPI_UNUSED, MPI_ACTIVE, MPI_FINALIZED } phase;
  int status;
  struct buffer request;
};

struct node_progress {
  bool is_done, wants_input;
};

static const struct step_options *options;
static struct link **links;
static struct rank_progress *ranks;
static struct node_progress *nodes;

static struct {
  int status, done_count, exit_count, fence_count;
  int absent_rank;  // a rank that has ended without MPI_Init. -1: none
  bool uses_mpi, has_failed, has_input;
  bool is_stopping;  // all ranks have got SIGTERM, and may need the task's grace period
  int64_t deadline, time_limit;
  struct buffer fence;
  const char *runner_error, *message;
} step = {.absent_rank = -1, .has_input = true, .deadline = NEVER, .time_limit = NEVER};

static const char *node_name(int node) { return gang.members[layout.nodes[node].member].name; }

static void broadcast(enum frame_type type, int number, const char *bytes, size_t length) {
  for (int node = 0; node < layout.node_count; node++) link_send(links[node], type, number, bytes, length);
}

// MARK: Failures

/// Ends all ranks. Only the first failure counts, because it causes the others.
static void fail_step(int status, const char *message) {
  if (step.has_failed) return;
  step.has_failed = true;
  step.status = status != 0 ? status : FAILED_STATUS;
  if (step.is_stopping) return;
  step.message = message;
  if (message != NULL) note_for_agent(REASON_EXIT_CODE, message);
  broadcast(FRAME_SIGNAL, SIGTERM, NULL, 0);
  step.deadline = now_ms() + GRACE_MS;
}

static void fail_rank(int rank, int status, const char *event) {
  fail_step(status, formatted("rank %d on %s %s", rank, node_name(layout.node_of_rank[rank]), event));
}

static void fail_for_exit(int rank, const char *suffix) {
  int status = ranks[rank].status;
  if (WIFSIGNALED(status)) fail_rank(rank, status, formatted("died of signal %d%s", WTERMSIG(status), suffix));
  else fail_rank(rank, status, formatted("exited with %d%s", WEXITSTATUS(status), suffix));
}

static void handle_abort(int rank, int code) {
  fail_rank(rank, W_EXITCODE((uint8_t)code, 0), formatted("called MPI_Abort with %d", code));
}

/// Names a rank that has died without a chance to say why. The other ranks continue.
static void note_crash(int rank, int number) {
  bool is_crash = number == SIGSEGV || number == SIGBUS || number == SIGILL || number == SIGFPE || number == SIGABRT || number == SIGKILL;
  if (!is_crash || step.message != NULL) return;
  step.message = formatted("rank %d on %s died of signal %d", rank, node_name(layout.node_of_rank[rank]), number);
}

static void handle_exit(int rank, int status) {
  output_flush(rank);
  ranks[rank].status = status;
  step.exit_count++;
  if (step.has_failed) return;
  if (exit_code_of(status) > exit_code_of(step.status)) step.status = status;
  if (step.is_stopping) return;
  if (WIFSIGNALED(status)) note_crash(rank, WTERMSIG(status));
  if (step.exit_count == 1 && options->wait_seconds > 0) step.deadline = now_ms() + options->wait_seconds * INT64_C(1000);
  if (step.exit_count == layout.size) step.deadline = step.time_limit = NEVER;
  // The other ranks of an MPI program would wait for this one forever.
  if (ranks[rank].phase == MPI_ACTIVE && layout.size > 1) fail_for_exit(rank, " before MPI_Finalize");
  else if (status != 0 && options->ends_together) fail_for_exit(rank, "");
  else if (ranks[rank].phase == MPI_UNUSED && step.absent_rank < 0) step.absent_rank = rank;
}

static void handle_deadline(void) {
  step.deadline = NEVER;
  if (step.has_failed) broadcast(FRAME_SIGNAL, SIGKILL, NULL, 0);
  else fail_step(step.status, formatted("some ranks still ran %d s after the first had ended; raise --wait", options->wait_seconds));
}

static void handle_time_limit(void) {
  step.time_limit = NEVER;
  fail_step(W_EXITCODE(0, SIGTERM), formatted("the step has reached its time limit of %ld s; raise --time", (long)options->time_seconds));
}

static void handle_stop(void) {
  step.is_stopping = true;
  step.deadline = step.time_limit = NEVER;
}

// MARK: MPI

static void handle_initialization(int rank) {
  ranks[rank].phase = MPI_ACTIVE;
  step.uses_mpi = true;
}

static void handle_pmi(int rank, struct frame frame) {
  struct buffer *request = &ranks[rank].request;
  buffer_add(request, frame.bytes, frame.length);
  for (char *end; (end = memchr(request->bytes, '\n', request->length)) != NULL; buffer_drop(request, end + 1 - request->bytes)) {
    *end = 0;
    struct pmi_result result = pmi_handle(request->bytes);
    if (result.event == PMI_INITIALIZED) handle_initialization(rank);
    if (result.event == PMI_FINALIZED) ranks[rank].phase = MPI_FINALIZED;
    if (result.event == PMI_ABORTED) handle_abort(rank, result.exit_code);
    if (result.event == PMI_UNSUPPORTED) {
      fail_rank(rank, 0, formatted("sent the unsupported PMI request \"%.60s\"; start the program with mpirun", request->bytes));
    }
    if (result.answer == NULL) continue;
    if (result.event == PMI_BARRIER) broadcast(FRAME_PMI, ALL_RANKS, result.answer, strlen(result.answer));
    else link_send(links[layout.node_of_rank[rank]], FRAME_PMI, rank, result.answer, strlen(result.answer));
    free(result.answer);
  }
}

static void handle_fence(struct frame frame) {
  buffer_add(&step.fence, frame.bytes, frame.length);
  if (++step.fence_count < layout.node_count) return;
  broadcast(FRAME_FENCE, 0, step.fence.bytes, step.fence.length);
  step.fence.length = step.fence_count = 0;
}

// MARK: Events

static void finish_node(int node) {
  nodes[node].is_done = true;
  step.done_count++;
  close_file(&links[node]->socket);
  for (int local = 0; local < layout.nodes[node].rank_count; local++) output_flush(layout.nodes[node].ranks[local]);
}

static void handle_runner_error(int node, struct frame frame) {
  if (step.has_failed) return;
  step.runner_error = gang.count == 1 ? strdup(frame.bytes) : formatted("on %s: %s", node_name(node), frame.bytes);
  if (options->exits_with_errno && frame.number > 0) failure.exit_code = frame.number;
  fail_step(0, NULL);
}

static void handle_frame(int node, struct frame frame) {
  if (frame.type == FRAME_FAILED) handle_runner_error(node, frame);
  int rank = frame.number;
  if (rank < 0 || rank >= layout.size) return;
  switch (frame.type) {
    case FRAME_OUTPUT: output_write(rank, STDOUT_FILENO, frame.bytes, frame.length); break;
    case FRAME_ERROR: output_write(rank, STDERR_FILENO, frame.bytes, frame.length); break;
    case FRAME_INPUT: nodes[node].wants_input = true; break;
    case FRAME_PMI: handle_pmi(rank, frame); break;
    case FRAME_FENCE: handle_fence(frame); break;
    case FRAME_INITIALIZED: handle_initialization(rank); break;
    case FRAME_FINALIZED: ranks[rank].phase = MPI_FINALIZED; break;
    case FRAME_ABORT: handle_abort(rank, atoi(frame.bytes)); break;
    case FRAME_EXIT: handle_exit(rank, atoi(frame.bytes)); break;
    case FRAME_STOP: handle_stop(); break;
    case FRAME_DONE: finish_node(node); break;
    default: break;
  }
}

static void handle_node(int node) {
  if (is_ready(links[node]->socket)) link_receive(links[node]);
  for (struct frame frame; !nodes[node].is_done && link_next(links[node], &frame);) handle_frame(node, frame);
  if (nodes[node].is_done || links[node]->socket >= 0) return;
  finish_node(node);
  // A step in the background ends with its script.
  if (gang_has_ended()) fail_step(LOST_STATUS, NULL);
  else fail_step(LOST_STATUS, formatted("lost the connection to %s; check that node and the network", node_name(node)));
}

static void handle_signals(int signals) {
  for (struct signalfd_siginfo received; read(signals, &received, sizeof received) > 0;) {
    int number = (int)received.ssi_signo;
    if (number == SIGWINCH && options->has_terminal) terminal_send_size(links[0]);
    if (number == SIGCHLD || number == SIGPIPE || number == SIGWINCH) continue;
    if (!is_sent_by_reeve(&received)) {
      broadcast(FRAME_SIGNAL, number == SIGTSTP ? SIGSTOP : number, NULL, 0);
    } else if (number == SIGTERM) {
      handle_stop();
    }
    if (number != SIGTSTP || is_sent_by_reeve(&received)) continue;
    for (int node = 0; node < layout.node_count; node++) link_flush(links[node], now_ms() + GRACE_MS);
    raise(SIGSTOP);
  }
}

static bool gets_input(int node) {
  return !nodes[node].is_done && (options->input_rank == ALL_RANKS || layout.node_of_rank[options->input_rank] == node);
}

static bool is_input_wanted(void) {
  bool has_reader = false;
  for (int node = 0; node < layout.node_count && step.has_input; node++) {
    if (!gets_input(node)) continue;
    if (links[node]->unsent.length > 0) return false;
    has_reader |= nodes[node].wants_input;
  }
  return has_reader;
}

static void forward_input(void) {
  char bytes[INPUT_BYTES];
  ssize_t count = read(STDIN_FILENO, bytes, sizeof bytes);
  int error = errno;
  if (count < 0 && error == EAGAIN) return;
  step.has_input = count > 0;
  // Reads also fail after `nohup`, and in the background of a terminal.
  if (count < 0 && error != EBADF && !isatty(STDIN_FILENO)) {
    fail_step(0, formatted("cannot read the input: %s; check it, or use --input=none", strerror(error)));
    return;
  }
  for (int node = 0; node < layout.node_count; node++) {
    nodes[node].wants_input = false;
    if (gets_input(node)) link_send(links[node], FRAME_INPUT, 0, bytes, MAX(count, 0));
  }
}

int step_follow(const struct step_options *given, struct link **runners, int signals) {
  options = given;
  links = runners;
  if (options->time_seconds > 0) step.time_limit = now_ms() + options->time_seconds * 1000;
  ranks = zeroed(layout.size, sizeof *ranks);
  nodes = zeroed(layout.node_count, sizeof *nodes);
  if (options->has_terminal) terminal_make_raw();
  for (int node = 0; node < layout.node_count; node++) handle_node(node);
  while (step.done_count < layout.node_count) {
    watch(signals, POLLIN);
    for (int node = 0; node < layout.node_count; node++) link_watch(links[node]);
    if (is_input_wanted()) watch(STDIN_FILENO, POLLIN);
    await_events(MIN(step.deadline, step.time_limit));
    handle_signals(signals);
    if (is_ready(STDIN_FILENO)) forward_input();
    for (int node = 0; node < layout.node_count; node++) handle_node(node);
    if (step.uses_mpi && step.absent_rank >= 0 && !step.has_failed) fail_for_exit(step.absent_rank, " before MPI_Init");
    if (now_ms() >= step.deadline) handle_deadline();
    if (now_ms() >= step.time_limit) handle_time_limit();
  }
  terminal_restore();
  // The cause comes last, after the complaints of other ranks about their connections.
  if (step.message != NULL) dprintf(STDERR_FILENO, "%s: error: %s\n", failure.program, step.message);
  if (step.runner_error != NULL) fail("%s", step.runner_error);
  return step.status;
}
