#define _GNU_SOURCE
#include "remote_shell.h"

#include <sys/stat.h>

#include "gang.h"
#include "launchers.h"
#include "step.h"

// With this command, Open MPI asks which shell runs its remote commands.
#define SHELL_PROBE "echo $SHELL"

/// Launchers add options of ssh, such as `-x`.
static char **skip_options(char **arguments) {
  while (*arguments != NULL && **arguments == '-') arguments += is_listed(*arguments, "-o -l -p") && arguments[1] != NULL ? 2 : 1;
  return arguments;
}

/// Warns once if mpirun has bypassed `launchers_execute`. Open MPI would silently use the home directory.
static void check_caller(int rank) {
  if (is_equal(gang.members[rank].paths[PATH_SANDBOX], gang.members[gang.rank].paths[PATH_SANDBOX])) return;
  const char *path = formatted("/proc/%d/cmdline", getppid());
  if (access(path, R_OK) != 0) return;
  struct buffer line = read_file(path);
  if (line.length == 0 || !launcher_lacks_directory(words_unpack(line.bytes, line.length).items)) return;
  if (mkdir(gang_file("warned"), 0700) != 0) return;
  print_warning("the sandbox has another path on %s; use `mpirun -wdir /proc/self/cwd`", gang.members[rank].host);
}

int remote_shell_main(char **arguments) {
  char **host = skip_options(arguments), **words = *host == NULL ? host : skip_options(host + 1);
  if (*words == NULL) fail("missing command; use `reeve-rsh HOST COMMAND`");
  gang_load();
  int rank = 0;
  while (rank < gang.count && !is_equal(gang.members[rank].host, *host)) rank++;
  for (int other = 0; other < gang.count && rank == gang.count; other++) {
    if (member_has_name(other, *host)) rank = other;
  }
  if (rank == gang.count) fail("%s isn't a node of this task; use one of REEVE_HOSTS", *host);
  check_caller(rank);
  struct step_options options = {.flags = STEP_IS_REMOTE_SHELL, .size = 1, .node_count = 1, .first_node = rank, .overlaps = true};
  for (; arguments < words; arguments++) {
    if (is_equal(*arguments, "-n")) options.input = "/dev/null";
  }
  struct buffer script = {0};
  for (; *words != NULL; words++) buffer_join(&script, " ", "%s", *words);
  if (is_equal(script.bytes, SHELL_PROBE)) return puts(REMOTE_SHELL) < 0;
  options.command = (char *[]){REMOTE_SHELL, "-c", script.bytes, NULL};
  return exit_code_of(step_run(&options));
}
