// Lets mpirun and torchrun find the nodes of the task without options.
#pragma once

#include "system.h"

#define REMOTE_SHELL "/bin/sh"

/// Writes the host files and links of this member, and sets its variables.
void launchers_prepare(int torch_port);

/// Whether the program is mpirun or mpiexec.
bool is_mpi_launcher(const char *program);

/// Whether the PATH has Open MPI 4 or older.
bool has_old_open_mpi(void);

/// Replaces this process by a command. In a sandbox, it tells mpirun to use the sandbox of each node.
noreturn void launchers_execute(char **command);

/// Whether this is a call of mpirun that would send the path of this sandbox to all nodes.
bool launcher_lacks_directory(char **command);

/// Fails if the command is a launcher, and --per-node starts several copies of it.
void launchers_reject_copies(char **command, int copies);

/// Fails if a rank of this member has called a launcher. Its script may have ignored the error.
void launchers_repeat_rejection(void);
