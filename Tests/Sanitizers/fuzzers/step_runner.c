// The frames from the client of a step to a runner on another member. Its ranks never start, and neither does reeve-pmix.
#define _GNU_SOURCE
#include "ReeveStep/environment.h"
#include "ReeveStep/gang.h"
#include "ReeveStep/launchers.h"
#include "ReeveStep/network.h"
#include "ReeveStep/runner.h"
#include "ReeveStep/runner_start.h"
#include "harness.h"

/// The child would take these variables.
pid_t __wrap_fork(void) {
  environment_enter(runner.ranks[runner.running_count].variables);
  return 2;
}

bool has_old_open_mpi(void) { return true; }
char *__wrap_mkdtemp(char *) { return NULL; }
int __wrap_chdir(const char *) { return 0; }
int __wrap_mkostemp(char *path, int flags) { return open(path, flags); }
int __wrap_signals_open(void) { return -1; }
int64_t network_timeout_ms(void) { return INT_MAX; }
mode_t __wrap_umask(mode_t mask) { return mask; }
void __wrap_close_files_except(int) {}

void fuzz(const uint8_t *, size_t) {
  setenv("CUDA_VISIBLE_DEVICES", "2,3", true);
  gang_create(1, 2);
  gang.members[0] = gang.members[1];
  gang.members[0].paths[PATH_SANDBOX] = "/first/work";
  runner_main(link_open(input_socket(), LINK_LOCAL));
}
