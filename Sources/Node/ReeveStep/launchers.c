#define _GNU_SOURCE
#include "launchers.h"

#include <sys/stat.h>

#include "environment.h"
#include "gang.h"
#include "network.h"

#define MPI_LAUNCHERS "mpirun mpiexec mpirun.openmpi mpiexec.openmpi mpirun.mpich mpiexec.mpich mpiexec.hydra"

/// Sets each of the variables, unless the user has.
static void set_defaults(const char *names, const char *value) {
  for (char **name = words_split(names, " ").items; *name != NULL; name++) generate_variable(*name, value, false);
}

// MARK: Preparing a member

/// Reads a list such as `3,2(x2)`.
static int slots_of(int rank) {
  const char *part = getenv("SLURM_JOB_ID") == NULL ? "" : variable("SLURM_TASKS_PER_NODE", "");
  for (int covered = 0; *part != 0; part += *part == ',') {
    int slots = 1, repeats = 1;
    sscanf(part, "%d(x%d)", &slots, &repeats);
    if ((covered += repeats) > rank) return slots;
    part += strcspn(part, ",");
  }
  return MAX(1, gang.members[rank].cpus);
}

static void describe_hosts(void) {
  struct buffer hosts = {0}, open_mpi = {0}, hydra = {0};
  int *slots = zeroed(gang.count, sizeof *slots);
  for (int rank = 0; rank < gang.count; rank++) slots[first_on_host(rank)] += slots_of(rank);
  for (int rank = 0; rank < gang.count; rank++) {
    const char *host = gang.members[rank].host;
    buffer_join(&hosts, ",", "%s", host);
    if (slots[rank] == 0) continue;
    buffer_join(&open_mpi, "", "%s slots=%d\n", host, slots[rank]);
    buffer_join(&hydra, "", "%s:%d\n", host, slots[rank]);
  }
  write_file(gang_file("hosts"), open_mpi);
  write_file(gang_file("hosts.hydra"), hydra);
  setenv("REEVE_HOSTS", hosts.bytes, true);
  setenv("REEVE_HOSTFILE", gang_file("hosts"), true);
  if (getenv("SLURM_JOB_ID") == NULL) return;
  generate_variable("SLURM_JOB_NODELIST", hosts.bytes, true);
  generate_variable("SLURM_NODELIST", hosts.bytes, true);
  generate_variable("SLURMD_NODENAME", gang.members[gang.rank].host, true);
  generate_variable("SLURM_NODEID", formatted("%d", gang.rank), true);
}

/// Searches the PATH, but skips links to this program. NULL: not found.
static char *find_other_program(const char *name) {
  struct words directories = words_split(variable("PATH", ""), ":");
  for (int index = 0; index < directories.count; index++) {
    char *path = formatted("%s/%s", directories.items[index], name), target[PATH_MAX];
    if (access(path, X_OK) == 0 && realpath(path, target) != NULL && !is_equal(basename(target), STEP_NAME)) return path;
  }
  return NULL;
}

bool has_old_open_mpi(void) { return find_other_program("orted") != NULL; }

static bool is_in_sandbox(void) {
  char sandbox[PATH_MAX], current[PATH_MAX];
  if (realpath(variable("REEVE_SANDBOX", ""), sandbox) == NULL || getcwd(current, sizeof current) == NULL) return false;
  return has_prefix(formatted("%s/", current), formatted("%s/", sandbox));
}

/// A script may put MPI before the links in the PATH, as with `module load`. Bash prefers a function to both.
static void define_launcher(const char *name) {
  if (symlink(own_program(), gang_file(name)) != 0) fail("cannot create %s: %m", gang_file(name));
  const char *body = formatted("() {  REEVE_STEP_SUBSHELL=$BASH_SUBSHELL \"$REEVE_STEP_DIRECTORY/%s\" \"$@\"\n}", name);
  generate_variable(formatted("BASH_FUNC_%s%%%%", name), body, false);
}

/// A member that mpirun can't tell from an earlier one. 0: none.
static int merged_member(void) {
  int rank = gang.count - 1;
  while (rank > 0 && first_on_host(rank) == rank) rank--;
  return rank;
}

static void link_programs(void) {
  char *directory = gang_file("bin");
  mkdir(directory, 0700);
  bool checks_launchers = number_variable("REEVE_STEP_PER_NODE", 0) > 0 || (gang.count > 1 && is_in_sandbox()) || merged_member() > 0;
  for (char **name = words_split("srun reeve-rsh " MPI_LAUNCHERS, " ").items; *name != NULL; name++) {
    char *path = formatted("%s/%s", directory, *name);
    if (is_mpi_launcher(*name) && !checks_launchers) continue;
    if (is_mpi_launcher(*name) && find_other_program(*name) == NULL) {
      // A function is the second choice, because `kill $!` can only end its program.
      if (strchr(*name, '.') == NULL) define_launcher(*name);
      continue;
    }
    if (symlink(own_program(), path) != 0) fail("cannot create %s: %m", path);
  }
  add_generated_mark(formatted("PATH:%s", directory));
  setenv("PATH", formatted("%s:%s", directory, variable("PATH", "/usr/local/bin:/usr/bin:/bin")), true);
}

/// Whether two hosts have the same address on some interface, such as docker0. Open MPI would use it, and hang.
static bool has_ambiguous_address(void) {
  for (int rank = 0; rank < gang.count; rank++) {
    struct words addresses = words_split(gang.members[rank].all_addresses, " ");
    for (int other = 0; other < rank; other++) {
      if (is_equal(gang.members[other].address, gang.members[rank].address)) continue;
      for (int index = 0; index < addresses.count; index++) {
        if (is_listed(addresses.items[index], gang.members[other].all_addresses)) return true;
      }
    }
  }
  return false;
}

static void choose_interface(void) {
  struct interfaces interfaces = network_interfaces(gang.members[gang.rank].address);
  if (interfaces.name != NULL) set_defaults("GLOO_SOCKET_IFNAME REEVE_STEP_INTERFACE", interfaces.name);
  if (interfaces.subnet == NULL || getenv("OMPI_MCA_btl_tcp_if_exclude") != NULL) return;
  if (*interfaces.addresses == 0 || has_ambiguous_address()) set_defaults("OMPI_MCA_btl_tcp_if_include", interfaces.subnet);
}

void launchers_prepare(int torch_port) {
  describe_hosts();
  link_programs();
  choose_interface();
  set_defaults("OMPI_MCA_plm OMPI_MCA_ras PRTE_MCA_plm PRTE_MCA_ras", "^slurm");
  set_defaults("OMPI_MCA_plm_rsh_agent PRTE_MCA_plm_ssh_agent HYDRA_LAUNCHER_EXEC I_MPI_HYDRA_BOOTSTRAP_EXEC", gang_file("bin/reeve-rsh"));
  // Open MPI would write its remote commands for the user's login shell, such as tcsh. It warns if it knows no shell.
  set_defaults("OMPI_MCA_plm_rsh_assume_same_shell PRTE_MCA_plm_ssh_assume_same_shell", "0");
  set_defaults("SHELL", REMOTE_SHELL);
  set_defaults("OMPI_MCA_orte_default_hostfile PRTE_MCA_prte_default_hostfile", gang_file("hosts"));
  set_defaults("HYDRA_HOST_FILE I_MPI_HYDRA_HOST_FILE", gang_file("hosts.hydra"));
  set_defaults("HYDRA_LAUNCHER I_MPI_HYDRA_BOOTSTRAP", "rsh");
  set_defaults("HYDRA_RMK", "user");
  // Hydra would give all ranks the GPUs and paths of the first node. reeve-rsh passes the other variables on.
  set_defaults("HYDRA_ENV", "none");
  if (number_variable("REEVE_STEP_PER_NODE", 0) == 0) return;
  set_defaults("MASTER_ADDR PET_MASTER_ADDR", gang.members[0].address);
  set_defaults("MASTER_PORT", formatted("%d", torch_port));
  set_defaults("PET_MASTER_PORT", variable("MASTER_PORT", ""));
  set_defaults("PET_NNODES", formatted("%d", gang.count));
}

// MARK: Running mpirun

bool is_mpi_launcher(const char *program) { return is_listed(basename(program), MPI_LAUNCHERS); }

bool launcher_lacks_directory(char **command) {
  for (char **word = command; *word != NULL; word++) {
    if (is_listed(*word, "-wdir --wdir -wd --wd") || has_prefix(*word, "--wdir=")) return false;
  }
  return is_mpi_launcher(command[0]) && command[1] != NULL && is_in_sandbox();
}

void launchers_reject_copies(char **command, int copies) {
  const char *name = basename(command[0]);
  if (copies < 2 || !is_listed(name, "srun " MPI_LAUNCHERS) || command[1] == NULL || is_listed(command[1], "-V --version")) return;
  char *message = formatted("--per-node would run %s %d times, each with its own ranks; remove --per-node or %s", name, copies, name);
  // A link appears with its whole text, even if several ranks create it.
  if (failure.file == NULL && symlink(message, gang_file("rejected")) != 0 && errno != EEXIST) print_warning("cannot create a link: %m");
  fail("%s", message);
}

void launchers_repeat_rejection(void) {
  char message[PATH_MAX] = "";
  if (readlink(gang_file("rejected"), message, sizeof message - 1) > 0) fail("%s", message);
}

static void prepare_launcher(void) {
  // After `mpirun &`, $! is the subshell of the function.
  if (number_variable("REEVE_STEP_SUBSHELL", 0) > 0) prctl(PR_SET_PDEATHSIG, SIGTERM);
  unsetenv("REEVE_STEP_SUBSHELL");
  if (gang.count == 0 && getenv("REEVE_STEP_DIRECTORY") != NULL) gang_load();
  int rank = merged_member();
  if (rank <= 0) return;
  const char *first = gang.members[first_on_host(rank)].name;
  print_warning("%s and %s share a host, so mpirun puts their ranks on %s; use --per-node or srun", first, gang.members[rank].name, first);
}

noreturn void launchers_execute(char **command) {
  bool is_launcher = is_mpi_launcher(command[0]);
  const char *program = command[0];
  if (is_launcher && strchr(program, '/') == NULL) program = find_other_program(program);
  if (program == NULL) fail("the program %s isn't in the PATH; install MPI on all nodes", command[0]);
  if (is_launcher) prepare_launcher();
  bool needs_directory = launcher_lacks_directory(command);
  struct words words = {0};
  for (char **word = command; *word != NULL; word++) {
    words_add(&words, word == command ? program : *word);
    if (!needs_directory || (word != command && !is_equal(*word, ":"))) continue;
    // reeve-rsh starts the daemon of each node in the right directory.
    words_add(&words, "-wdir");
    words_add(&words, "/proc/self/cwd");
  }
  execvp(program, words.items);
  fail("cannot start %s: %m", program);
}
