#define _GNU_SOURCE
#include <sys/stat.h>

#include "environment.h"
#include "gang.h"
#include "launchers.h"
#include "layout.h"
#include "network.h"
#include "output.h"
#include "runner.h"
#include "step.h"
#include "terminal.h"

#define RETRY_MS 200

/// A single local rank needs no runner. Its signals, streams and exit status then need no translation.
static noreturn void become_rank(const struct step_options *options) {
  environment_enter(environment_of_rank(options, 0, 0));
  for (int stream = STDOUT_FILENO; stream <= STDERR_FILENO; stream++) dup2(output_file(0, stream), stream);
  restore_file_limit();
  signals_reset();
  execute_rank(options->command);
  if (options->exits_with_errno) failure.exit_code = errno;
  fail("%s: %m", options->command[0]);
}

static struct link *fork_runner(void) {
  int ends[2];
  if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0) fail("cannot open a socket: %m");
  if (fork_or_fail() == 0) runner_main(link_open(ends[1], LINK_LOCAL));
  close(ends[1]);
  return link_open(ends[0], LINK_LOCAL);
}

static struct link *connect_to_runner(const struct member *member) {
  for (int64_t deadline = now_ms() + network_timeout_ms();; usleep(RETRY_MS * 1000)) {
    int socket = network_connect(member->address, member->port, deadline), error = socket < 0 ? errno : ETIMEDOUT;
    if (socket >= 0) {
      struct link *link = link_open(socket, LINK_CLIENT);
      if (link_establish(link, deadline)) {
        link_send(link, FRAME_STEP, PROTOCOL_VERSION, NULL, 0);
        link_flush(link, deadline);
        return link;
      }
      link_free(link);
    }
    if (error != ECONNREFUSED && now_ms() < deadline) continue;
    // The members decide whether the node is lost.
    failure.file = NULL;
    fail("cannot reach %s port %d: %s; check that node and the network", member->host, member->port, strerror(error));
  }
}

/// The current directory. In the sandbox, it begins with REEVE_SANDBOX even if that path has symbolic links.
static char *current_directory(void) {
  const char *sandbox = gang.members[gang.rank].paths[PATH_SANDBOX];
  char *current = getcwd(NULL, 0), *resolved = realpath(sandbox, NULL);
  if (current == NULL) fail("cannot find the current directory: %m");
  if (resolved == NULL || !has_prefix(formatted("%s/", current), formatted("%s/", resolved))) return current;
  return formatted("%s%s", sandbox, current + strlen(resolved));
}

static struct words describe_for_pmix(void) {
  struct words words = {0};
  words_add(&words, formatted("reeve.%u", random_number()));
  for (const struct step_node *node = layout.nodes; node < layout.nodes + layout.node_count; node++) {
    const char *host = gang.members[node->member].host;
    // PMIx tells nodes apart by their names.
    words_add(&words, first_on_host(node->member) == node->member ? host : formatted("member%d-%s", node->member, host));
    struct buffer ranks = {0};
    for (int local = 0; local < node->rank_count; local++) buffer_join(&ranks, ",", "%d", node->ranks[local]);
    words_add(&words, ranks.bytes);
  }
  return words;
}

static void send_requests(const struct step_options *options, struct link **links, const struct limits *limits) {
  struct words command = {0}, pmix = describe_for_pmix();
  words_add(&command, current_directory());
  for (char **word = options->command; *word != NULL; word++) words_add(&command, *word);
  mode_t mask = umask(0);
  umask(mask);
  for (int node = 0; node < layout.node_count; node++) {
    struct link *link = links[node];
    link_send_words(link, FRAME_COMMAND, options->flags, command.items);
    link_send_words(link, FRAME_VARIABLES, gang.rank, environ);
    link_send(link, FRAME_LIMITS, (int)mask, limits, sizeof *limits);
    link_send_words(link, FRAME_PMIX, node, pmix.items);
    for (int local = 0; local < layout.nodes[node].rank_count; local++) {
      link_send_words(link, FRAME_RANK, layout.nodes[node].ranks[local], environment_of_rank(options, node, local).items);
    }
    link_send(link, FRAME_START, options->input_rank, NULL, 0);
  }
}

int step_run(struct step_options *options) {
  if (options->directory != NULL) {
    if (chdir(options->directory) != 0) fail("--chdir=%s: %m", options->directory);
    setenv("PWD", current_directory(), true);
  }
  if (options->input != NULL) {
    int file = open(options->input, O_RDONLY | O_CLOEXEC);
    if (file < 0 || dup2(file, STDIN_FILENO) < 0) fail("--input=%s: %m", options->input);
  }
  layout_choose(options);
  if (options->input_rank >= layout.size) fail("--input=%d is invalid; use a rank below %d", options->input_rank, layout.size);
  // MPI starts a single rank without help. Only Open MPI 4 refuses, if it finds the variables of a step.
  bool needs_pmix = getenv("SLURM_NODELIST") != NULL && ((options->flags & STEP_NEEDS_PMIX) || has_old_open_mpi());
  if (layout.size == 1) options->flags &= STEP_IS_REMOTE_SHELL | (needs_pmix ? STEP_OFFERS_PMI | STEP_OFFERS_PMIX : 0);
  struct limits limits = limits_read();
  raise_file_limit();
  output_open(options);
  environment_prepare(options);
  bool needs_runner = layout.size > 1 || options->has_labels || options->time_seconds > 0 || (options->flags & STEP_OFFERS_PMI);
  if (!needs_runner && layout.nodes[0].member == gang.rank) become_rank(options);
  struct link **links = zeroed(layout.node_count, sizeof *links);
  for (int node = 0; node < layout.node_count; node++) {
    int member = layout.nodes[node].member;
    links[node] = member == gang.rank ? fork_runner() : connect_to_runner(&gang.members[member]);
  }
  if (options->has_terminal) terminal_send_size(links[0]);
  send_requests(options, links, &limits);
  return step_follow(options, links, signals_open());
}
