#define _GNU_SOURCE
#include "member.h"

#include "gang.h"
#include "launchers.h"
#include "listener.h"
#include "network.h"
#include "probes.h"
#include "rendezvous.h"
#include "runner.h"
#include "sandbox.h"
#include "step.h"

// The result of the first member should reach the master first. Otherwise the master would stop that member.
#define LINGER_MS 5000
// Several agents may warn of the same event.
#define WARNING_GAP_MS 1000
// Many programs give up at a second SIGTERM. The driver of a site may signal all processes itself, and gets this time for it.
#define STOP_DELAY_MS 500
#define KILLED_MESSAGE "the process reeve-step was killed; check the node's log, and that the task doesn't kill it"

static struct {
  pid_t command, sentinel;  // 0: ended
  int status, sentinel_socket;
  bool is_stopping, is_stopped_by_agent, has_sent_end;
  bool has_signalled;  // the descendants have got the SIGTERM of the stop
  bool *has_ended;  // by rank: FRAME_END has arrived
  int lost_rank;    // the first peer that was stopped or lost. -1: none
  int64_t deadline, next_warning[NSIG];
  int64_t stop_time;  // when the descendants get SIGTERM
  struct written_file written;
  int writer_rank;  // the later member that has written this file. 0: none
  const char *outputs;
} state = {.lost_rank = -1, .deadline = NEVER, .stop_time = NEVER};

#define EACH_PEER(rank) for (int rank = peers[0] == NULL; rank < gang.count && peers[rank] != NULL; rank++)

static void broadcast(enum frame_type type, int number, int origin) {
  EACH_PEER(rank) {
    if (rank != origin) link_send(peers[rank], type, number, NULL, 0);
  }
}

// MARK: Children

/// A plain SIGTERM can be a warning or a stop. Only a stop reaches this child, because it handles no signal.
static void start_sentinel(void) {
  int ends[2];
  if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0) fail("cannot open a socket: %m");
  if ((state.sentinel = fork_or_fail()) == 0) {
    signals_reset();
    close_files_except(ends[1]);
    for (char byte; read(ends[1], &byte, 1) == 1 && write(ends[1], &byte, 1) == 1;) continue;
    _exit(0);
  }
  close(ends[1]);
  state.sentinel_socket = ends[0];
}

static bool is_sentinel_alive(void) {
  char byte = 0;
  return send(state.sentinel_socket, &byte, 1, MSG_NOSIGNAL) == 1 && read(state.sentinel_socket, &byte, 1) == 1;
}

static void start_command(char **command) {
  state.command = fork_or_fail();
  // With its own group, `kill 0` in a script doesn't look like a stop.
  setpgid(state.command, state.command);
  if (state.command != 0) return;
  signals_reset();
  restore_file_limit();
  failure.exit_code = EXIT_NOT_STARTED;
  int per_node = number_variable("REEVE_STEP_PER_NODE", 0);
  if (per_node == 0) launchers_execute(command);
  launchers_reject_copies(command, per_node * gang.count);
  // The peers must notice the death of this member.
  EACH_PEER(rank) link_free(peers[rank]);
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  end_like(step_run(&(struct step_options){.command = command,
                                           .flags = STEP_OFFERS_PMI | STEP_OFFERS_PMIX,
                                           .per_node = per_node,
                                           .is_whole_task = true,
                                           .has_labels = true,
                                           .ends_together = true,
                                           .overlaps = true}));
}

static void start_runner(struct link *link, struct frame frame) {
  bool is_wanted = frame.type == FRAME_STEP && frame.number == PROTOCOL_VERSION && !state.has_sent_end;
  if (is_wanted && fork() == 0) runner_main(link);
  link_free(link);
}

// MARK: Events

static void spread_warning(int number, int origin) {
  if (number <= 0 || number >= NSIG || now_ms() < state.next_warning[number]) return;
  state.next_warning[number] = now_ms() + WARNING_GAP_MS;
  if (origin != gang.rank) descendants_warn(number);
  broadcast(FRAME_WARN, number, origin);
}

static void spread_stop(int origin) {
  if (state.is_stopping || state.has_sent_end) return;
  state.is_stopping = true;
  if (origin != gang.rank) state.stop_time = now_ms() + STOP_DELAY_MS;
  broadcast(FRAME_STOP, 0, origin);
}

static void handle_signals(int signals) {
  for (struct signalfd_siginfo received; read(signals, &received, sizeof received) > 0;) {
    int number = (int)received.ssi_signo;
    bool is_delegated = received.ssi_code == SI_QUEUE && received.ssi_int == PURPOSE_STOP;
    if (number == SIGTERM && (is_delegated || !is_sentinel_alive())) {
      state.is_stopped_by_agent = true;
      state.has_signalled |= !is_delegated;
      state.stop_time = 0;
      spread_stop(gang.rank);
    } else if (number != SIGCHLD && number != SIGPIPE) {
      spread_warning(number, gang.rank);
    }
  }
  int status;
  for (pid_t pid; (pid = waitpid(-1, &status, WNOHANG)) > 0;) {
    if (pid == state.sentinel) state.sentinel = 0;
    if (pid != state.command) continue;
    state.command = 0;
    state.status = status;
  }
}

static void handle_end(int rank, struct frame frame) {
  state.has_ended[rank] = true;
  if (rank == 0) {
    state.outputs = strndup(frame.bytes, frame.length);
  } else if (frame.length > 0 && !state.written.is_output) {
    state.written = (struct written_file){strndup(frame.bytes, frame.length), frame.number};
    state.writer_rank = rank;
  }
}

static void handle_peer(int rank) {
  struct link *link = peers[rank];
  if (is_ready(link->socket)) link_receive(link);
  for (struct frame frame; link_next(link, &frame);) {
    if (frame.type == FRAME_WARN) spread_warning(frame.number, rank);
    if (frame.type == FRAME_END) handle_end(rank, frame);
    if (frame.type != FRAME_STOP) continue;
    // The command may now exit with 0, although it hasn't done its work.
    if (gang.rank == 0 && state.lost_rank < 0) state.lost_rank = rank;
    spread_stop(rank);
  }
  if (link->socket >= 0) return;
  if (!state.has_ended[rank] && state.lost_rank < 0) state.lost_rank = rank;
  if (state.deadline != NEVER) return;
  if (state.lost_rank >= 0) state.deadline = now_ms() + STOP_WAIT_MS;
  else if (gang.rank != 0) state.deadline = now_ms() + LINGER_MS;
}

// MARK: Ending

static noreturn void end_in_order(int status) {
  char note[sizeof REASON_LOST] = "";
  int file = open(failure.file, O_RDONLY | O_NONBLOCK);
  if (read(file, note, sizeof note - 1) > 0 && is_equal(note, REASON_LOST)) unlink(failure.file);
  end_like(status);
}

static noreturn void end_for_loss(int rank) {
  descendants_signal(SIGKILL);
  fail_for_lost_member(rank);
}

static void send_end(int number, const char *text) {
  if (state.has_sent_end) return;
  gang_mark_end();
  EACH_PEER(rank) link_send(peers[rank], FRAME_END, number, text, strlen(text));
  state.has_sent_end = true;
}

static void report_written_file(void) {
  const char *path = state.written.path, *node = gang.members[state.writer_rank].name;
  const char *hint = "write results on the first node, or to a shared directory";
  failure.reason = REASON_DATA;
  if (state.written.is_output) fail("the output \"%s\" is on %s, but only the first node publishes outputs; %s", path, node, hint);
  print_warning("`reeve get` can't fetch files of other nodes, such as \"%s\" on %s; %s", path, node, hint);
}

/// The processes of a stopped task may use its grace period.
static bool is_using_grace(void) { return state.is_stopping && has_descendants_except(state.sentinel); }

static void end_first_if_done(void) {
  if (state.command != 0 || is_using_grace()) return;
  // A command that fails because of a dead node must not decide the result. Therefore, all members confirm.
  send_end(0, variable("REEVE_STEP_OUTPUTS", ""));
  if (state.lost_rank >= 0 && !state.is_stopped_by_agent) return;
  EACH_PEER(rank) {
    if (!state.has_ended[rank] && peers[rank]->socket >= 0) return;
  }
  launchers_repeat_rejection();
  if (state.status == 0 && !state.is_stopping && state.writer_rank > 0) report_written_file();
  end_in_order(state.status);
}

static void end_other_if_done(void) {
  if (is_using_grace()) return;
  if (state.has_ended[0] && !state.has_sent_end) {
    descendants_signal(SIGKILL);
    struct written_file written = sandbox_find_written(state.outputs);
    send_end(written.is_output, written.path);
  }
  if (!state.is_stopped_by_agent && now_ms() < state.deadline) return;
  link_flush(peers[0], now_ms() + LINGER_MS);
  if (state.is_stopped_by_agent || state.lost_rank < 0) end_in_order(0);
}

/// reeve-relay reads this file, so that srun and mpirun also work in `reeve exec`. Secrets stay out of it.
static void store_new_variables(struct words inherited) {
  struct buffer packed = {0};
  for (int index = 0; environ[index] != NULL; index++) {
    if (index >= inherited.count || environ[index] != inherited.items[index]) buffer_pack(&packed, "%s", environ[index]);
  }
  write_file(gang_file("variables"), packed);
}

noreturn void member_main(char **command) {
  failure.file = gang_file("failure");
  failure.reason = REASON_START;
  prctl(PR_SET_CHILD_SUBREAPER, 1);
  raise_file_limit();
  gang_create(number_variable("REEVE_NODE_RANK", 0), number_variable("REEVE_NODE_COUNT", 1));
  // A killed member can't report, and its death would look like that of the command.
  if (gang.count > 1) note_for_agent(REASON_LOST, KILLED_MESSAGE);
  if (gang.rank > 0) sandbox_remember();
  struct words inherited = all_variables();
  launchers_prepare(rendezvous());
  store_new_variables(inherited);
  state.has_ended = zeroed(gang.count, sizeof *state.has_ended);
  start_sentinel();
  int signals = signals_open();
  if (gang.rank == 0) start_command(command);
  prctl(PR_SET_NAME, STEP_MEMBER_NAME);
  for (;;) {
    handle_signals(signals);
    EACH_PEER(rank) handle_peer(rank);
    listener_serve(start_runner);
    if (state.is_stopped_by_agent) state.deadline = NEVER;
    if (now_ms() >= state.stop_time) {
      state.stop_time = NEVER;
      if (!state.has_signalled) descendants_signal(SIGTERM);
      state.has_signalled = true;
    }
    if (gang.rank == 0) end_first_if_done();
    else end_other_if_done();
    if (state.lost_rank >= 0 && now_ms() >= state.deadline) end_for_loss(state.lost_rank);
    bool is_ending = state.is_stopping || state.has_sent_end || state.lost_rank >= 0;
    int unreachable = is_ending ? -1 : probes_advance();
    if (unreachable >= 0) end_for_loss(unreachable);
    watch(signals, POLLIN);
    listener_watch();
    EACH_PEER(rank) link_watch(peers[rank]);
    int64_t deadline = state.lost_rank >= 0 || state.has_sent_end ? state.deadline : NEVER;
    await_events(is_ending ? MIN(state.stop_time, deadline) : probes_watch());
  }
}
