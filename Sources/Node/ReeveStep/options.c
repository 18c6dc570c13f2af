#define _GNU_SOURCE
#include "options.h"

#include <ctype.h>
#include <getopt.h>

// Larger numbers are mistakes, and their products would overflow.
#define NUMBER_MAX 1000000
#define LONG_OPTION 256

// An entry is [LETTER,]NAME. `=` marks a value, and `?` an optional one.
#define APPLIED_OPTIONS                                                                                          \
  "n,ntasks= N,nodes= ntasks-per-node= tasks-per-node= c,cpus-per-task= w,nodelist= x,exclude= r,relative= "     \
  "m,distribution= G,gpus= gpus-per-node= gpus-per-task= gres= gpu-bind= jobid= pty mpi= i,input= "              \
  "o,output= e,error= open-mode= l,label u,unbuffered D,chdir= export= K,kill-on-bad-exit? W,wait= overlap "     \
  "t,time= O,overcommit s,oversubscribe external-launcher multi-prog E,preserve-env V,version h,help usage "
// These describe the job, which has started already, or ask for the usual behaviour.
#define NEEDLESS_OPTIONS                                                                                         \
  "A,account= p,partition= q,qos= J,job-name= comment= C,constraint= M,clusters= L,licenses= wckey= "            \
  "reservation= mail-type= mail-user= mem= mem-per-cpu= mem-per-gpu= tmp= mincpus= switches= contiguous exact "  \
  "exclusive? whole spread-job use-min-nodes propagate? Q,quiet v,verbose X,disable-status quit-on-interrupt "
// These tune a step. Slurm's clients read standard error, so they cause no warning.
#define IGNORED_OPTIONS                                                                                          \
  "time-min= hint= mem-bind= mem_bind= accel-bind= cpu-freq= gpu-freq= cpus-per-gpu= gres-flags= "               \
  "threads-per-core= cores-per-socket= sockets-per-node= ntasks-per-core= ntasks-per-socket= ntasks-per-gpu= "   \
  "B,extra-node-info= S,core-spec= T,threads= network= profile= acctg-freq= signal= slurmd-debug= resv-ports? "  \
  "nice? I,immediate? k,no-kill? cpu-bind= cpu_bind= x11?"

static int number_from(int lowest, const char *name, const char *value) {
  char *end;
  long number = strtol(value, &end, 10);
  if (end != value && *end == 0 && number >= lowest && number <= NUMBER_MAX) return (int)number;
  fail("--%s=%s is invalid; use a whole number from %d to %d", name, value, lowest, NUMBER_MAX);
}

static int mpi_flags(const char *value) {
  if (is_equal(value, "none")) return 0;
  if (is_equal(value, "pmi2")) return STEP_OFFERS_PMI;
  // Scripts name the type of their site, which needn't be that of this cluster's MPI.
  if (is_equal(value, "pmix") || has_prefix(value, "pmix_v")) return STEP_OFFERS_PMI | STEP_OFFERS_PMIX | STEP_NEEDS_PMIX;
  if (!is_equal(value, "list")) fail("--mpi=%s isn't supported; use pmix, pmi2 or none, or leave it out", value);
  puts("none\npmi2\npmix");
  exit(0);
}

/// Reads `[TYPE:]COUNT`.
static int gpu_count(const char *name, const char *value) {
  const char *colon = strrchr(value, ':');
  return number_from(0, name, colon != NULL ? colon + 1 : value);
}

static void read_resources(struct step_options *options, const char *value) {
  struct words parts = words_split(value, ",");
  for (int index = 0; index < parts.count; index++) {
    const char *part = parts.items[index], *colon = strrchr(part, ':');
    if (!is_equal(part, "gpu") && !has_prefix(part, "gpu:")) continue;
    options->gpus_per_node = colon != NULL && isdigit((unsigned char)colon[1]) ? gpu_count("gres", part) : 1;
  }
}

static void read_nodes(struct step_options *options, const char *value) {
  const char *dash = strchr(value, '-');
  options->node_count = number_from(1, "nodes", dash != NULL && dash != value ? strndup(value, dash - value) : value);
  options->node_count_max = dash != NULL ? number_from(options->node_count, "nodes", dash + 1) : 0;
}

static void read_distribution(struct step_options *options, const char *value) {
  size_t length = strcspn(value, ":,");
  if (!is_listed(strndup(value, length), "block cyclic *")) fail("--distribution=%s isn't supported; use block or cyclic", value);
  options->is_cyclic = has_prefix(value, "cyclic");
}

static void read_input(struct step_options *options, const char *value) {
  if (is_equal(value, "none")) options->input = "/dev/null";
  else if (value[strspn(value, "0123456789")] == 0) options->input_rank = number_from(0, "input", value);
  else if (!is_equal(value, "all")) options->input = value;
}

/// Reads `MINUTES[:SECONDS]`, `HOURS:MINUTES:SECONDS` or `DAYS-HOURS[:MINUTES[:SECONDS]]`. 0: no limit.
static int64_t seconds_from(const char *value) {
  static const int units[] = {86400, 3600, 60, 1};
  if (strcasecmp(value, "unlimited") == 0 || strcasecmp(value, "infinite") == 0 || is_equal(value, "-1")) return 0;
  int unit = strchr(value, '-') != NULL ? 0 : strchr(value, ':') != strrchr(value, ':') ? 1 : 2;
  int64_t seconds = 0;
  for (char *rest = (char *)value; unit < COUNT_OF(units) && isdigit((unsigned char)*rest); unit++) {
    int64_t number = strtol(rest, &rest, 10);
    if (number > NUMBER_MAX) break;
    seconds += number * units[unit];
    if (*rest == 0) return seconds;
    if (*rest++ != (unit == 0 ? '-' : ':')) break;
  }
  fail("--time=%s is invalid; use minutes, HOURS:MINUTES:SECONDS or DAYS-HOURS", value);
}

static void apply(struct step_options *options, const char *name, const char *value) {
  if (is_equal(name, "ntasks")) options->size = number_from(1, name, value);
  if (is_equal(name, "nodes")) read_nodes(options, value);
  if (is_listed(name, "ntasks-per-node tasks-per-node")) options->per_node = number_from(1, name, value);
  if (is_equal(name, "cpus-per-task")) options->cpus_per_rank = number_from(1, name, value);
  if (is_equal(name, "nodelist")) options->included_nodes = value;
  if (is_equal(name, "exclude")) options->excluded_nodes = value;
  if (is_equal(name, "relative")) options->first_node = number_from(0, name, value);
  if (is_equal(name, "distribution")) read_distribution(options, value);
  if (is_equal(name, "gpus")) options->gpus = gpu_count(name, value);
  if (is_equal(name, "gpus-per-node")) options->gpus_per_node = gpu_count(name, value);
  if (is_equal(name, "gpus-per-task")) options->gpus_per_rank = gpu_count(name, value);
  if (is_equal(name, "gres")) read_resources(options, value);
  if (is_equal(name, "gpu-bind")) options->shares_gpus = strstr(value, "none") != NULL;
  if (is_equal(name, "jobid")) options->job = value;
  if (is_equal(name, "pty")) options->has_terminal = true;
  if (is_equal(name, "preserve-env")) options->keeps_counts = true;
  if (is_equal(name, "mpi")) options->flags = mpi_flags(value);
  if (is_equal(name, "input")) read_input(options, value);
  if (is_equal(name, "output")) options->output = value;
  if (is_equal(name, "error")) options->error = value;
  if (is_equal(name, "open-mode")) options->appends = *value == 'a';
  if (is_equal(name, "open-mode") && *value != 'a' && *value != 't') fail("--open-mode=%s is invalid; use append or truncate", value);
  if (is_equal(name, "label")) options->has_labels = true;
  if (is_equal(name, "unbuffered")) options->is_unbuffered = true;
  if (is_equal(name, "chdir")) options->directory = value;
  if (is_equal(name, "export")) options->exports = value;
  if (is_equal(name, "kill-on-bad-exit")) options->ends_together = !is_equal(value, "0");
  if (is_equal(name, "time")) options->time_seconds = seconds_from(value);
  if (is_equal(name, "wait")) options->wait_seconds = number_from(0, name, value);
  if (is_listed(name, "overlap overcommit oversubscribe external-launcher")) options->overlaps = true;
  if (is_listed(name, "overcommit external-launcher")) options->overcommits = true;
  if (is_equal(name, "multi-prog")) fail("--multi-prog isn't supported; use a script that chooses the program by SLURM_PROCID");
  // Launchers choose their options by this version.
  if (is_equal(name, "version")) exit(puts("slurm 24.05.0") < 0);
  if (is_listed(name, "help usage")) {
    exit(puts("usage: srun [-n PROCESSES] [-N NODES] [OPTION...] COMMAND...\n"
              "Starts a command on the nodes of this task. Reeve's manual lists the options for Slurm.") < 0);
  }
}

/// Makes the two tables of `getopt_long`.
static struct option *make_table(struct buffer *letters) {
  struct words entries = words_split(APPLIED_OPTIONS NEEDLESS_OPTIONS IGNORED_OPTIONS, " ");
  struct option *table = zeroed(entries.count + 1, sizeof *table);
  buffer_join(letters, "", "+:");
  for (int index = 0; index < entries.count; index++) {
    char *entry = entries.items[index], *mark = entry + strcspn(entry, "=?");
    int colons = *mark == '=' ? required_argument : *mark == '?' ? optional_argument : no_argument;
    bool has_letter = entry[1] == ',';
    *mark = 0;
    table[index] = (struct option){has_letter ? entry + 2 : entry, colons, NULL, has_letter ? *entry : LONG_OPTION + index};
    if (has_letter) buffer_join(letters, "", "%c%.*s", *entry, colons, "::");
  }
  return table;
}

struct step_options options_read(int count, char **arguments) {
  struct step_options options = {.flags = STEP_OFFERS_PMI | STEP_OFFERS_PMIX, .input_rank = ALL_RANKS, .exits_with_errno = true};
  if (variable("SLURM_MPI_TYPE", NULL) != NULL) options.flags = mpi_flags(variable("SLURM_MPI_TYPE", NULL));
  struct buffer letters = {0};
  const struct option *table = make_table(&letters);
  for (int code, word = 1; (code = getopt_long(count, arguments, letters.bytes, table, NULL)) != -1; word = optind) {
    if (code == '?') fail("%s isn't supported; remove it, or check its spelling", arguments[word]);
    if (code == ':') fail("%s needs a value", arguments[word]);
    int index = 0;
    while (table[index].val != code) index++;
    apply(&options, table[index].name, optarg != NULL ? optarg : "");
  }
  options.command = arguments + optind;
  if (optind == count) fail("missing command; write it after the options, such as `srun -n 4 ./simulate`");
  for (char **word = options.command + 1; *word != NULL; word++) {
    if (is_equal(*word, ":")) fail("\":\" between commands isn't supported; use a script that chooses the program by SLURM_PROCID");
  }
  if (options.has_terminal && (options.input != NULL || !isatty(STDIN_FILENO))) {
    print_warning("--pty has no effect, because the input isn't a terminal");
    options.has_terminal = false;
  }
  if (options.has_terminal) options.input_rank = 0;
  options.is_unbuffered |= options.has_terminal;
  return options;
}
