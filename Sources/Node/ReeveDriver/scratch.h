// Prepares the files of a container as the task's user, and then becomes the driver:
//
//   reeve-driver --prepare PROGRAM [ARGUMENT...]
//
// It runs as a part of the task, because a user's path may hang. So each driver, also one of a site, gets only mounts whose
// sources exist.
#pragma once

#include <stdnoreturn.h>

#define SCRATCH_OPTION "--prepare"

/// Takes the arguments after the option.
noreturn void scratch_main(char **driver);
