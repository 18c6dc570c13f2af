#define _GNU_SOURCE
#include "layout.h"

#include "gang.h"

// Each CPU and GPU is a byte that is locked in a file. The kernel then frees it however the step ends.
enum { BYTE_OF_COUNTER, BYTE_OF_TURN, BYTE_OF_UNITS };
enum unit { UNIT_CPU, UNIT_GPU, UNIT_KINDS };
#define UNITS_MAX 65536
#define RETRY_MS 50
// Each rank needs four descriptors and a process.
#define RANKS_PER_NODE_MAX 10000

struct layout layout;

enum eligibility { NODE_ALLOWED, NODE_REQUIRED, NODE_EXCLUDED };
static enum eligibility *eligibility;
static int locks = -1;

// MARK: Lists of nodes

/// Expands a list such as `a,n[01-03,7]`.
static struct words expand_hosts(const char *list) {
  struct words hosts = {0};
  for (const char *rest = list; *rest != 0; rest += *rest != 0) {
    const char *prefix = strndup(rest, strcspn(rest, ",[ \n"));
    rest += strlen(prefix);
    const char *end = strchr(rest, ']');
    if (*rest != '[' || end == NULL) {
      if (*prefix != 0) words_add(&hosts, prefix);
      continue;
    }
    struct words ranges = words_split(strndup(rest + 1, end - rest - 1), ",");
    const char *suffix = strndup(end + 1, strcspn(end + 1, ", \n"));
    rest = end + 1 + strlen(suffix);
    for (int index = 0; index < ranges.count; index++) {
      int first = 0, last = 0, width = 0, found = sscanf(ranges.items[index], "%9d%n-%9d", &first, &width, &last);
      if (found == 1) last = first;
      if (found < 1 || last < first || last - first > UNITS_MAX) fail("the list of nodes %s is invalid; write it like n[1-3],m", list);
      while (first <= last) words_add(&hosts, formatted("%s%0*d%s", prefix, width, first++, suffix));
    }
  }
  return hosts;
}

static int count_nodes(enum eligibility wanted) {
  int count = 0;
  for (int member = 0; member < gang.count; member++) count += eligibility[member] == wanted;
  return count;
}

static void mark_nodes(const struct step_options *options) {
  eligibility = zeroed(gang.count, sizeof *eligibility);
  struct words excluded = expand_hosts(options->excluded_nodes != NULL ? options->excluded_nodes : "");
  for (int member = 0; member < gang.count; member++) {
    if (member < options->first_node) eligibility[member] = NODE_EXCLUDED;
    for (int index = 0; index < excluded.count; index++) {
      if (member_has_name(member, excluded.items[index])) eligibility[member] = NODE_EXCLUDED;
    }
  }
  struct words included = expand_hosts(options->included_nodes != NULL ? options->included_nodes : "");
  for (int index = 0; index < included.count; index++) {
    int found = -1;
    // A repeated name means the next member on that host.
    for (int member = 0; member < gang.count && (found < 0 || eligibility[found] == NODE_REQUIRED); member++) {
      if (eligibility[member] != NODE_EXCLUDED && member_has_name(member, included.items[index])) found = member;
    }
    if (found < 0) fail("--nodelist: %s is excluded or isn't a node of this job; use one of SLURM_JOB_NODELIST", included.items[index]);
    eligibility[found] = NODE_REQUIRED;
  }
}

// MARK: Ranks

static void choose_size(const struct step_options *options) {
  int required = count_nodes(NODE_REQUIRED), available = gang.count - count_nodes(NODE_EXCLUDED);
  if (available == 0) fail("--exclude and --relative leave no node; the job has %d", gang.count);
  if (options->node_count > available) fail("--nodes=%d: the job has only %d for this step; request more nodes", options->node_count, available);
  int nodes = MIN(available, MAX(options->node_count, options->node_count_max));
  if (nodes > 0 && nodes < required) {
    // The step takes some of the listed nodes.
    for (int member = 0; member < gang.count; member++) {
      eligibility[member] = eligibility[member] == NODE_REQUIRED ? NODE_ALLOWED : NODE_EXCLUDED;
    }
  }
  if (nodes == 0) nodes = required;
  if (nodes == 0 && options->size > 0 && options->per_node > 0) nodes = MIN(available, howmany(options->size, options->per_node));
  if (nodes == 0) nodes = available;
  int64_t size = options->size, per_node = options->per_node;
  if (per_node == 0 && nodes < gang.count) per_node = number_variable("SLURM_NTASKS_PER_NODE", 0);
  if (size == 0) size = per_node > 0 ? per_node * nodes : number_variable("SLURM_NTASKS", nodes);
  if (howmany(size, nodes) > RANKS_PER_NODE_MAX) fail("%ld processes are too many; use at most %d per node", (long)size, RANKS_PER_NODE_MAX);
  layout.size = (int)size;
  layout.node_count = MIN(nodes, layout.size);
  if (options->node_count > size) print_warning("--nodes=%d exceeds the processes; using %d", options->node_count, layout.size);
  if (options->per_node > 0 && per_node * nodes < size) print_warning("--ntasks=%d overrides --ntasks-per-node", layout.size);
}

static void distribute_ranks(const struct step_options *options) {
  int count = layout.node_count, next = 0;
  layout.nodes = zeroed(count, sizeof *layout.nodes);
  layout.node_of_rank = zeroed(layout.size, sizeof *layout.node_of_rank);
  for (int index = 0; index < count; index++) {
    struct step_node *node = &layout.nodes[index];
    node->rank_count = layout.size / count + (index < layout.size % count);
    node->ranks = zeroed(node->rank_count, sizeof *node->ranks);
    for (int local = 0; local < node->rank_count; local++) {
      node->ranks[local] = options->is_cyclic ? local * count + index : next++;
      layout.node_of_rank[node->ranks[local]] = index;
    }
  }
}

/// The numbers of the job itself always pass, because --cpus may have replaced its CPUs.
static void check_cpus(const struct step_options *options) {
  if (options->overcommits || options->is_whole_task || getenv("SLURM_JOB_ID") == NULL) return;
  if (options->size + options->per_node + options->cpus_per_rank == 0) return;
  int64_t needed = (int64_t)layout.nodes[0].rank_count * MAX(1, options->cpus_per_rank);
  int cpus = 0;
  for (int member = 0; member < gang.count; member++) cpus = MAX(cpus, gang.members[member].cpus);
  if (cpus == 0 || needed <= cpus) return;
  fail("the step needs %ld CPUs on a node, but the job has %d; lower --ntasks or --cpus-per-task, or add --overcommit", (long)needed, cpus);
}

static int visible_gpus(void) {
  const char *list = variable("CUDA_VISIBLE_DEVICES", variable("HIP_VISIBLE_DEVICES", ""));
  return is_equal(list, "-1") ? 0 : words_split(list, ",").count;
}

static void distribute_gpus(const struct step_options *options) {
  int visible = visible_gpus();
  int64_t per_rank = options->gpus_per_rank;
  if (per_rank + options->gpus + options->gpus_per_node == 0 && !(options->flags & STEP_IS_REMOTE_SHELL)) {
    per_rank = number_variable("SLURM_GPUS_PER_TASK", 0);
    if (per_rank * layout.nodes[0].rank_count > visible) per_rank = 0;
  }
  layout.gpus_per_rank = options->shares_gpus ? 0 : (int)per_rank;
  for (struct step_node *node = layout.nodes; node < layout.nodes + layout.node_count; node++) {
    int64_t count = MAX(per_rank * node->rank_count, MAX(options->gpus_per_node, howmany(options->gpus, layout.node_count)));
    if (count > visible) fail("the step needs %ld GPUs on a node, but the job has %d; request more GPUs", (long)count, visible);
    node->gpu_count = (int)count;
    node->gpus = zeroed(count, sizeof *node->gpus);
    for (int index = 0; index < count; index++) node->gpus[index] = index;
  }
}

// MARK: Waiting for other steps

/// False: another step has the lock. A length of 0 means all further bytes.
static bool set_lock(int command, short type, off_t start, off_t length) {
  struct flock range = {.l_type = type, .l_whence = SEEK_SET, .l_start = start, .l_len = length};
  return fcntl(locks, command, &range) == 0 || (errno != EAGAIN && errno != EACCES);
}

static off_t first_byte(int member, enum unit kind) { return BYTE_OF_UNITS + ((off_t)member * UNIT_KINDS + kind) * UNITS_MAX; }

static bool lock_units(int member, enum unit kind, int64_t needed, int total, int *positions) {
  // Waiting wouldn't help a step that is larger than the job.
  if (needed > total) return true;
  int count = 0;
  for (int unit = 0; unit < total && count < needed; unit++) {
    if (!set_lock(F_OFD_SETLK, F_WRLCK, first_byte(member, kind) + unit, 1)) continue;
    if (positions != NULL) positions[count] = unit;
    count++;
  }
  if (count < needed) set_lock(F_OFD_SETLK, F_UNLCK, first_byte(member, UNIT_CPU), UNIT_KINDS * UNITS_MAX);
  return count == needed;
}

static bool try_members(int64_t cpus_per_rank, int gpus) {
  int chosen = 0, optional = layout.node_count - count_nodes(NODE_REQUIRED);
  for (int member = 0; member < gang.count && chosen < layout.node_count; member++) {
    if (eligibility[member] == NODE_EXCLUDED || (eligibility[member] == NODE_ALLOWED && optional <= 0)) continue;
    struct step_node *node = &layout.nodes[chosen];
    if (!lock_units(member, UNIT_CPU, node->rank_count * cpus_per_rank, gang.members[member].cpus, NULL)) continue;
    if (!lock_units(member, UNIT_GPU, node->gpu_count, gpus, node->gpus)) continue;
    node->member = member;
    optional -= eligibility[member] == NODE_ALLOWED;
    chosen++;
  }
  if (chosen < layout.node_count) set_lock(F_OFD_SETLK, F_UNLCK, BYTE_OF_UNITS, 0);
  return chosen == layout.node_count;
}

static void number_step(void) {
  const char *directory = variable("REEVE_STEP_DIRECTORY", variable("REEVE_SANDBOX", NULL));
  // Agents delete files with this prefix. It stays open in a command that replaces this process.
  if (directory != NULL) locks = open(formatted("%s/.reeve-srun", directory), O_RDWR | O_CREAT, 0600);
  if (locks < 0) return;
  set_lock(F_OFD_SETLKW, F_WRLCK, BYTE_OF_COUNTER, 1);
  if (pread(locks, &layout.id, sizeof layout.id, 0) < 0 || pwrite(locks, &(int){layout.id + 1}, sizeof layout.id, 0) < 0) {
    print_warning("cannot count the steps in %s: %m", directory);
  }
  set_lock(F_OFD_SETLK, F_UNLCK, BYTE_OF_COUNTER, 1);
}

void layout_choose(const struct step_options *options) {
  mark_nodes(options);
  choose_size(options);
  distribute_ranks(options);
  check_cpus(options);
  distribute_gpus(options);
  if (!(options->flags & STEP_IS_REMOTE_SHELL)) number_step();
  // A command in a step can't wait for the CPUs that the step itself holds.
  if (options->overlaps || getenv("SLURM_STEP_ID") != NULL) close_file(&locks);
  int cpus = options->cpus_per_rank > 0 ? options->cpus_per_rank : number_variable("SLURM_CPUS_PER_TASK", 1);
  // A script that hides some GPUs divides them itself.
  int gpus = visible_gpus() < number_variable("SLURM_GPUS_ON_NODE", 0) ? 0 : visible_gpus();
  // Only the first waiting step looks for CPUs, so that a large one isn't overtaken forever.
  set_lock(F_OFD_SETLKW, F_WRLCK, BYTE_OF_TURN, 1);
  while (!try_members(cpus, gpus)) usleep(RETRY_MS * 1000);
  set_lock(F_OFD_SETLK, F_UNLCK, BYTE_OF_TURN, 1);
}
