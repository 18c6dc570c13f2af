#define _GNU_SOURCE
#include "environment.h"

#include <elf.h>
#include <sys/stat.h>

#include "gang.h"
#include "layout.h"

// The positions of a rank's GPUs. Only the runner knows their IDs.
#define GPU_POSITIONS "REEVE_STEP_GPUS="
#define GENERATED_LIST "REEVE_GENERATED"
#define COMMANDS_VARIABLE "REEVE_SLURM_COMMANDS"
// Lists of hosts could make the list of marks too long for a variable.
#define MARKED_VALUE_MAX 256
// Each rank gets the list of the ranks on its node, so the request grows with the square of their number.
#define LISTED_RANKS_MAX 1024

static char *name_of(const char *assignment) { return strndup(assignment, strcspn(assignment, "=")); }

static bool describes_node(const char *name) {
  return has_prefix(name, "REEVE_") || strstr(name, "_VISIBLE_DEVICES") != NULL ||
         is_listed(name, "CUDA_DEVICE_ORDER SLURMD_NODENAME SLURM_NODEID SLURM_CPUS_ON_NODE");
}

void add_generated_mark(const char *mark) {
  const char *list = variable(GENERATED_LIST, "");
  if (!is_listed(mark, list)) setenv(GENERATED_LIST, formatted("%s %s", list, mark), true);
}

void generate_variable(const char *name, const char *value, bool replaces) {
  if (!replaces && getenv(name) != NULL) return;
  setenv(name, value, true);
  bool is_plain = strlen(value) <= MARKED_VALUE_MAX && strchr(value, ' ') == NULL;
  add_generated_mark(is_plain ? formatted("%s:%s", name, value) : name);
}

// MARK: In the client

/// The variables with which a process has started. Those of another user are empty, also for root.
static struct words variables_of(pid_t pid) {
  struct words variables = {0};
  FILE *file = fopen(formatted("/proc/%d/environ", pid), "re");
  if (file == NULL) return variables;
  struct stat status;
  bool is_own = fstat(fileno(file), &status) == 0 && status.st_uid == geteuid();
  for (char *assignment = NULL; is_own && getdelim(&assignment, &(size_t){0}, 0, file) > 0; assignment = NULL) words_add(&variables, assignment);
  fclose(file);
  return variables;
}

/// Whether a process has gained rights at its start, as `sudo` does. It belongs to root, but has the caller's variables.
static bool has_gained_rights(pid_t pid) {
  FILE *file = fopen(formatted("/proc/%d/auxv", pid), "re");
  if (file == NULL) return false;
  bool is_secure = false;
  for (Elf64_auxv_t entry; fread(&entry, sizeof entry, 1, file) == 1;) is_secure |= entry.a_type == AT_SECURE && entry.a_un.a_val != 0;
  fclose(file);
  return is_secure;
}

static bool describes_job(const char *name) {
  return has_prefix(name, "SLURM_JOB") || has_prefix(name, "SLURM_ARRAY_") || has_prefix(name, "SLURM_SUBMIT_") ||
         is_listed(name, "SLURM_NODELIST SLURMD_NODENAME SLURM_CPUS_ON_NODE SLURM_GPUS_ON_NODE SLURM_CLUSTER_NAME SLURM_RESTART_COUNT");
}

void environment_restore(void) {
  bool lacks_task = getenv("REEVE_SANDBOX") == NULL;
  for (struct tree_process above = {.parent = getppid()}; process_describe(above.parent, &above);) {
    if (getenv("REEVE_SANDBOX") != NULL && (getenv("SLURM_JOB_NODELIST") != NULL || getenv(COMMANDS_VARIABLE) == NULL)) return;
    // Otherwise a command under `sudo` would use the sockets and programs that the caller has named.
    if (has_gained_rights(above.pid)) return;
    struct words variables = variables_of(above.pid);
    bool is_in_job = false;
    for (int index = 0; index < variables.count; index++) is_in_job |= has_prefix(variables.items[index], COMMANDS_VARIABLE "=");
    for (int index = 0; is_in_job && index < variables.count; index++) {
      const char *name = name_of(variables.items[index]);
      if (getenv(name) == NULL && (describes_job(name) || (lacks_task && describes_node(name)))) putenv(variables.items[index]);
    }
  }
}

static void limit_exports(const char *list) {
  struct words parts = words_split(list, ","), all = all_variables();
  struct buffer kept = {0};
  buffer_join(&kept, " ", "PATH TMPDIR");
  for (int index = 0; index < parts.count; index++) {
    if (strcasecmp(parts.items[index], "ALL") == 0) all.count = 0;
    if (strchr(parts.items[index], '=') != NULL) putenv(parts.items[index]);
    buffer_join(&kept, " ", "%s", name_of(parts.items[index]));
  }
  for (int index = 0; index < all.count; index++) {
    const char *name = name_of(all.items[index]);
    if (!has_prefix(name, "SLURM_") && !describes_node(name) && !is_listed(name, kept.bytes)) unsetenv(name);
  }
}

static void set_numbers(const char *names, int value) {
  for (char **name = words_split(names, " ").items; *name != NULL; name++) generate_variable(*name, formatted("%d", value), true);
}

static void describe_step(const struct step_options *options) {
  struct buffer hosts = {0}, counts = {0};
  for (int index = 0, repeats = 1; index < layout.node_count; index++, repeats++) {
    const struct step_node *node = &layout.nodes[index];
    buffer_join(&hosts, ",", "%s", gang.members[node->member].host);
    if (index + 1 < layout.node_count && node[1].rank_count == node->rank_count) continue;
    buffer_join(&counts, ",", "%d", node->rank_count);
    if (repeats > 1) buffer_join(&counts, "", "(x%d)", repeats);
    repeats = 0;
  }
  generate_variable("SLURM_STEP_NODELIST", hosts.bytes, true);
  generate_variable("SLURM_STEP_TASKS_PER_NODE", counts.bytes, true);
  generate_variable("SLURM_LAUNCH_NODE_IPADDR", gang.members[gang.rank].address, true);
  generate_variable("SLURM_SRUN_COMM_HOST", gang.members[gang.rank].address, true);
  set_numbers("SLURM_STEP_NUM_TASKS", layout.size);
  set_numbers("SLURM_STEP_ID SLURM_STEPID", layout.id);
  set_numbers("SLURM_STEP_NUM_NODES", layout.node_count);
  if (!options->keeps_counts) {
    generate_variable("SLURM_TASKS_PER_NODE", counts.bytes, true);
    set_numbers("SLURM_NTASKS SLURM_NPROCS", layout.size);
    set_numbers("SLURM_NNODES", layout.node_count);
  }
  if (options->cpus_per_rank == 0) return;
  set_numbers("SLURM_CPUS_PER_TASK", options->cpus_per_rank);
  bool has_default_threads = is_equal(variable("OMP_NUM_THREADS", ""), variable("REEVE_STEP_THREADS", "none"));
  if (has_default_threads) set_numbers("OMP_NUM_THREADS", options->cpus_per_rank);
}

void environment_prepare(const struct step_options *options) {
  if (options->exports != NULL) limit_exports(options->exports);
  // These belong to the rank that has started this step.
  struct words all = all_variables();
  for (int index = 0; index < all.count; index++) {
    const char *name = name_of(all.items[index]);
    if (is_listed(name, "PMI_FD PMI_RANK PMI_SIZE PMIX_RANK PMIX_NAMESPACE") || has_prefix(name, "PMIX_SERVER_URI")) unsetenv(name);
  }
  if (options->flags & STEP_IS_REMOTE_SHELL) return;
  if (!options->is_whole_task || getenv("SLURM_JOB_ID") != NULL) describe_step(options);
  if (options->is_whole_task) set_numbers("WORLD_SIZE", layout.size);
  if (options->flags == 0) return;
  // Open MPI 4 would otherwise guess from Slurm's variables whether it has a PMIx server.
  generate_variable("OMPI_MCA_schizo", "ompi", false);
  set_numbers("PMI_SIZE", layout.size);
  // MPICH 5 aborts if it finds both protocols.
  generate_variable("MPIR_CVAR_PMI_VERSION", "1", false);
}

struct words environment_of_rank(const struct step_options *options, int index, int local_rank) {
  struct words variables = {0};
  if (options->flags & STEP_IS_REMOTE_SHELL) return variables;
  const struct step_node *node = &layout.nodes[index];
  int rank = node->ranks[local_rank];
  if (options->is_whole_task) {
    variables = words_split(formatted("RANK=%d LOCAL_RANK=%d LOCAL_WORLD_SIZE=%d NODE_RANK=%d PET_NODE_RANK=%d", rank, local_rank,
                                      node->rank_count, index, index), " ");
  }
  if (getenv("SLURM_STEP_ID") != NULL) {
    words_add(&variables, formatted("SLURM_PROCID=%d", rank));
    words_add(&variables, formatted("SLURM_LOCALID=%d", local_rank));
    words_add(&variables, formatted("SLURM_NODEID=%d", index));
    struct buffer ranks = {0};
    for (int local = 0; local < node->rank_count && node->rank_count <= LISTED_RANKS_MAX; local++) buffer_join(&ranks, ",", "%d", node->ranks[local]);
    words_add(&variables, formatted("SLURM_GTIDS=%s", ranks.length > 0 ? ranks.bytes : ""));
  }
  if (options->flags & STEP_OFFERS_PMI) words_add(&variables, formatted("PMI_RANK=%d", rank));
  struct buffer gpus = {0};
  for (int gpu = 0; gpu < (layout.gpus_per_rank > 0 ? layout.gpus_per_rank : node->gpu_count); gpu++) {
    buffer_join(&gpus, " ", "%d", node->gpus[local_rank * layout.gpus_per_rank + gpu]);
  }
  if (gpus.length > 0) words_add(&variables, formatted(GPU_POSITIONS "%s", gpus.bytes));
  return variables;
}

struct limits limits_read(void) {
  struct limits limits;
  for (int kind = 0; kind < RLIM_NLIMITS; kind++) {
    struct rlimit limit;
    limits.soft[kind] = getrlimit(kind, &limit) == 0 ? limit.rlim_cur : RLIM_INFINITY;
  }
  return limits;
}

// MARK: In the runner

void environment_adopt(struct words variables, int origin) {
  if (origin == gang.rank) return;
  struct words local = all_variables();
  clearenv();
  for (int index = 0; index < variables.count; index++) putenv(translate_paths(variables.items[index], origin));
  unsetenv("REEVE_CHECKPOINT");
  const char *client_marks = formatted("%s", variable(GENERATED_LIST, ""));
  const char *client_commands = variable(COMMANDS_VARIABLE, "");
  // The interface differs between hosts, unless the user has chosen it.
  bool has_default_interface = is_equal(variable("GLOO_SOCKET_IFNAME", "none"), variable("REEVE_STEP_INTERFACE", ""));
  if (has_default_interface) unsetenv("GLOO_SOCKET_IFNAME");
  for (int index = 0; index < local.count; index++) {
    const char *name = name_of(local.items[index]);
    if (describes_node(name) || (has_default_interface && is_equal(name, "GLOO_SOCKET_IFNAME"))) putenv(local.items[index]);
  }
  add_generated_mark(client_marks);
  // Each node has Slurm's commands in its own directory.
  const char *path = variable("PATH", ""), *found = *client_commands == 0 ? NULL : strstr(path, client_commands);
  if (found == NULL) return;
  setenv("PATH", formatted("%.*s%s%s", (int)(found - path), path, variable(COMMANDS_VARIABLE, ""), found + strlen(client_commands)), true);
}

static void select_gpus(const char *name, const char *positions) {
  struct words all = words_split(variable(name, ""), ",");
  struct buffer selected = {0};
  for (int index = 0; index < all.count; index++) {
    if (is_listed(formatted("%d", index), positions)) buffer_join(&selected, ",", "%s", all.items[index]);
  }
  if (selected.length > 0) generate_variable(name, selected.bytes, true);
}

void environment_enter(struct words variables) {
  if (getenv("SLURM_STEP_ID") != NULL) set_numbers("SLURM_TASK_PID", getpid());
  for (int index = 0; index < variables.count; index++) {
    char *assignment = variables.items[index];
    if (has_prefix(assignment, GPU_POSITIONS)) {
      select_gpus("CUDA_VISIBLE_DEVICES", assignment + strlen(GPU_POSITIONS));
      select_gpus("HIP_VISIBLE_DEVICES", assignment + strlen(GPU_POSITIONS));
    } else if (strchr(assignment, '=') != NULL) {
      generate_variable(name_of(assignment), strchr(assignment, '=') + 1, true);
    }
  }
  const char *gpus = variable("CUDA_VISIBLE_DEVICES", "-1");
  if (getenv("SLURM_STEP_ID") != NULL && !is_equal(gpus, "-1")) generate_variable("SLURM_STEP_GPUS", gpus, true);
}

void limits_apply(const struct limits *limits) {
  for (int kind = 0; kind < RLIM_NLIMITS; kind++) {
    struct rlimit limit;
    if (getrlimit(kind, &limit) == 0) setrlimit(kind, &(struct rlimit){MIN(limits->soft[kind], limit.rlim_max), limit.rlim_max});
  }
}
