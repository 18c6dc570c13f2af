#define _GNU_SOURCE
#include "runner_start.h"

#include <sys/ioctl.h>
#include <sys/stat.h>

#include "../ReeveSpawn/flush.h"
#include "environment.h"
#include "gang.h"
#include "launchers.h"
#include "network.h"
#include "terminal.h"

// Wrapper scripts use the lower descriptors.
#define PMI_DESCRIPTOR_MIN 10

struct runner runner;

static struct {
  struct words command, pmix;
  struct limits limits;
  int origin, node, input_rank, terminal_error;
} request;

static void add_rank(struct frame frame) {
  runner.ranks = resized(runner.ranks, (runner.rank_count + 1) * sizeof *runner.ranks);
  runner.ranks[runner.rank_count++] =
      (struct rank){.number = frame.number, .variables = words_unpack(frame.bytes, frame.length), .files = {-1, -1, -1, -1}};
}

static bool read_request(void) {
  for (struct frame frame; link_await(runner.client, &frame, NEVER);) {
    switch (frame.type) {
      case FRAME_COMMAND:
        runner.flags = frame.number;
        request.command = words_unpack(frame.bytes, frame.length);
        break;
      case FRAME_VARIABLES:
        if (frame.number < 0 || frame.number >= gang.count) return false;
        request.origin = frame.number;
        environment_adopt(words_unpack(frame.bytes, frame.length), request.origin);
        break;
      case FRAME_LIMITS:
        umask((mode_t)frame.number);
        memcpy(&request.limits, frame.bytes, MIN(frame.length, sizeof request.limits));
        break;
      case FRAME_PMIX:
        request.node = frame.number;
        request.pmix = words_unpack(frame.bytes, frame.length);
        break;
      case FRAME_TERMINAL:
        if (!terminal_resize(frame)) request.terminal_error = errno;
        break;
      case FRAME_RANK: add_rank(frame); break;
      case FRAME_START: request.input_rank = frame.number; return request.command.count > 1 && runner.rank_count > 0;
      default: return false;
    }
  }
  return false;
}

// MARK: PMIx

static bool fork_pmix(void) {
  runner.pmix_directory = mkdtemp(formatted("%s/pmix-XXXXXX", variable("TMPDIR", "/tmp")));
  if (runner.pmix_directory == NULL) runner.pmix_directory = mkdtemp(formatted("/tmp/pmix-XXXXXX"));
  int ends[2];
  if (runner.pmix_directory == NULL || socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0) return false;
  if ((runner.pmix_pid = fork()) == 0) {
    // Signals stay blocked, so that ranks can still finalize after a stop.
    setpgid(0, 0);
    dup2(ends[1], STDIN_FILENO);
    // The task's libraries may include another libpmix.
    unsetenv("LD_LIBRARY_PATH");
    unsetenv("LD_PRELOAD");
    const char *self = own_program();
    execl(formatted("%.*sreeve-pmix", (int)(basename(self) - self), self), "reeve-pmix", runner.pmix_directory, NULL);
    _exit(EXIT_NOT_STARTED);
  }
  close(ends[1]);
  runner.pmix = link_open(ends[0], LINK_LOCAL);
  return true;
}

/// Open MPI names its shared memory by the machine and the local rank, which members on one machine have in common.
static void separate_shared_memory(const char *directory) {
  for (int other = 0; other < gang.rank; other++) {
    if (!is_equal(gang.members[other].address, gang.members[gang.rank].address)) continue;
    generate_variable("OMPI_MCA_btl_vader_backing_directory", directory, false);
  }
}

static bool start_pmix(void) {
  if (!fork_pmix()) return false;
  link_send_words(runner.pmix, FRAME_PMIX, request.node, request.pmix.items);
  EACH_RANK(rank) {
    struct frame frame;
    if (!link_await(runner.pmix, &frame, now_ms() + network_timeout_ms())) return false;
    struct words variables = words_unpack(frame.bytes, frame.length);
    for (int index = 0; index < variables.count; index++) words_add(&rank->variables, variables.items[index]);
  }
  separate_shared_memory(runner.pmix_directory);
  return true;
}

/// Without PMIx, each rank of Open MPI would run as a job of its own, and succeed. It fails with this name instead.
static void prevent_separate_jobs(const char *advice) {
  if (number_variable("PMI_SIZE", 1) > 1) generate_variable("OMPI_MCA_pml", advice, true);
  unsetenv("OMPI_MCA_schizo");
}

// MARK: Ranks

static void start_group(int input) {
  if (isatty(input) && setsid() >= 0 && ioctl(input, TIOCSCTTY, 0) == 0) return;
  // Without control groups, the supervisor finds orphans only in the task's session.
  setpgid(0, 0);
  // The terminal would suspend a rank that reads it.
  int terminal = open("/dev/tty", O_RDONLY | O_CLOEXEC);
  if (terminal >= 0) ioctl(terminal, TIOCNOTTY);
}

static noreturn void become_rank(const struct rank *rank, const int *files, int report) {
  start_group(files[CHANNEL_INPUT]);
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  for (int channel = CHANNEL_INPUT; channel <= CHANNEL_ERROR; channel++) {
    if (files[channel] >= 0) dup2(files[channel], channel);
  }
  if (files[CHANNEL_PMI] >= 0) generate_variable("PMI_FD", formatted("%d", fcntl(files[CHANNEL_PMI], F_DUPFD, PMI_DESCRIPTOR_MIN)), true);
  environment_enter(rank->variables);
  limits_apply(&request.limits);
  signals_reset();
  execute_rank(request.command.items + 1);
  write_all(report, (char *)&(int){errno}, sizeof(int));
  _exit(EXIT_NOT_STARTED);
}

/// The runner's end comes first.
static bool open_channel(const struct rank *rank, int channel, int ends[2]) {
  if (channel == CHANNEL_PMI) return socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) == 0;
  if (rank->number == 0 && terminal_connect(ends)) {
    // All output of a terminal is one stream.
    if (channel == CHANNEL_ERROR) close_file(&ends[0]);
    return ends[1] >= 0;
  }
  if (pipe2(ends, O_CLOEXEC) != 0) return false;
  if (channel == CHANNEL_INPUT) memcpy(ends, (int[]){ends[1], ends[0]}, 2 * sizeof *ends);
  return true;
}

/// Returns an error number, or 0.
static int start_rank(struct rank *rank) {
  int files[CHANNEL_COUNT] = {-1, -1, -1, -1}, ends[2], error = 0;
  for (int channel = 0; channel < CHANNEL_COUNT; channel++) {
    if (channel == CHANNEL_INPUT && request.input_rank != ALL_RANKS && request.input_rank != rank->number) continue;
    if (channel == CHANNEL_PMI && !(runner.flags & STEP_OFFERS_PMI)) continue;
    if (!open_channel(rank, channel, ends)) return errno;
    rank->files[channel] = ends[0];
    files[channel] = ends[1];
    fcntl(rank->files[channel], F_SETFL, O_NONBLOCK);
  }
  runner.inputs[rank - runner.ranks] = pipe_inode(files[CHANNEL_INPUT]);
  if (pipe2(ends, O_CLOEXEC) != 0 || (rank->pid = fork()) < 0) return errno;
  if (rank->pid == 0) become_rank(rank, files, ends[1]);
  runner.running_count++;
  for (int channel = 0; channel < CHANNEL_COUNT; channel++) close_file(&files[channel]);
  close(ends[1]);
  if (read(ends[0], &error, sizeof error) < 0) error = errno;
  close(ends[0]);
  return error;
}

const char *runner_start(void) {
  if (!read_request()) return "the request is invalid; use the same version of Reeve on all nodes";
  if (request.terminal_error != 0) return "--pty: cannot open a terminal; check /dev/pts, or remove the option";
  char **words = request.command.items;
  for (char **word = words; *word != NULL; word++) *word = translate_paths(*word, request.origin);
  if (request.origin != gang.rank && chdir(words[0]) != 0 && !(runner.flags & STEP_IS_REMOTE_SHELL)) {
    return formatted("cannot enter %s: %m; use a directory that all nodes have", words[0]);
  }
  if (runner.flags & STEP_IS_REMOTE_SHELL) separate_shared_memory(gang.members[gang.rank].paths[PATH_STEP]);
  if (runner.flags == STEP_OFFERS_PMI) prevent_separate_jobs("Open-MPI-needs-srun--mpi=pmix");
  if ((runner.flags & STEP_OFFERS_PMIX) && !start_pmix()) {
    if (runner.flags & STEP_NEEDS_PMIX) return "--mpi=pmix: reeve-pmix can't start; install the package libpmix2, or use mpirun";
    prevent_separate_jobs("install-libpmix2-or-use-mpirun");
    // In a script for Slurm, Open MPI 4 fails earlier, and blames its own build.
    const char *warning = "warning: reeve-pmix can't start; for Open MPI, install the package libpmix2, or use mpirun\n";
    if (has_old_open_mpi()) link_send(runner.client, FRAME_ERROR, runner.ranks[0].number, warning, strlen(warning));
  }
  runner.inputs = zeroed(runner.rank_count, sizeof *runner.inputs);
  EACH_RANK(rank) {
    runner.start_error = start_rank(rank);
    if (runner.start_error != 0) return formatted("%s: %s", words[1], strerror(runner.start_error));
  }
  return NULL;
}
