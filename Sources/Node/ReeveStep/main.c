// reeve-step: the step server and its clients. The name of the link chooses the role.
#define _GNU_SOURCE
#include "environment.h"
#include "gang.h"
#include "launchers.h"
#include "member.h"
#include "remote_shell.h"
#include "step.h"

/// Only the cluster can reach another job. The program `reeve` asks it.
static noreturn void enter_other_job(char **arguments) {
  const char *self = own_program(), *program = formatted("%.*sreeve", (int)(basename(self) - self), self);
  execv(program, arguments);
  fail("--jobid: cannot start %s: %m", program);
}

int main(int count, char **arguments) {
  if (count == 0) return 2;
  // Otherwise a socket could take the place of a closed stream.
  for (int stream = STDIN_FILENO; stream <= STDERR_FILENO; stream++) {
    if (fcntl(stream, F_GETFD) < 0 && open("/dev/null", O_RDWR) < 0) return 2;
  }
  // The supervisor knows by this name that the process only passes signals on.
  prctl(PR_SET_NAME, STEP_NAME);
  char *name = arguments[0] = basename(arguments[0]);
  if (number_variable("REEVE_STEP_PER_NODE", 0) > 0) launchers_reject_copies(arguments, number_variable("WORLD_SIZE", 1));
  if (is_equal(name, "srun")) {
    failure = (struct failure_style){.program = name, .exit_code = 1};
    struct step_options options = options_read(count, arguments);
    environment_restore();
    if (options.job != NULL && !is_equal(options.job, variable("SLURM_JOB_ID", ""))) enter_other_job(arguments);
    gang_load();
    return exit_code_of(step_run(&options));
  }
  if (is_equal(name, "reeve-rsh")) {
    failure = (struct failure_style){.program = name, .exit_code = 255};
    return remote_shell_main(arguments + 1);
  }
  if (is_mpi_launcher(name)) launchers_execute(arguments);
  if (count > 1 && variable("REEVE_STEP_DIRECTORY", NULL) != NULL) member_main(arguments + 1);
  fputs("usage: reeve-step COMMAND [ARGUMENT...]\nAgents start this program for tasks with --nodes or --per-node.\n", stderr);
  return 2;
}
