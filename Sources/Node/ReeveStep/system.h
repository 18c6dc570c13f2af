// Time, files, signals and descendants of this process.
#pragma once

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdint.h>
#include <stdnoreturn.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "../ReeveSpawn/process_tree.h"
#include "failure.h"
#include "text.h"

#define NEVER INT64_MAX

/// The exit code that a shell shows for a wait status.
int exit_code_of(int status);

/// Ends this process with the exit code or signal of a wait status.
noreturn void end_like(int status);

int64_t now_ms(void);
uint32_t random_number(void);
char *own_program(void);

/// Waits for `watch`ed descriptors, and forgets them. Negative ones are skipped.
void watch(int file, short events);
void await_events(int64_t deadline);

/// Whether the last `await_events` found an event for the descriptor.
bool is_ready(int file);

bool write_all(int file, const char *bytes, size_t length);
struct buffer read_file(const char *path);
void write_file(const char *path, struct buffer content);
void close_file(int *file);

/// Closes all descriptors but one, and connects the standard streams to /dev/null.
void close_files_except(int kept);

/// Steps need descriptors for each rank and node. Commands get the former limit.
void raise_file_limit(void);
void restore_file_limit(void);

/// Blocks all signals, and returns a descriptor that receives them.
int signals_open(void);

/// Gives all signals their default action, because a script may ignore one that its steps should get.
void signals_reset(void);

pid_t fork_or_fail(void);

/// Like `execvp`. As in Slurm, a step also finds a program in the current directory.
void execute_rank(char **command);

/// Whether Reeve has sent the signal. All processes of the task have then got it, too.
bool is_sent_by_reeve(const struct signalfd_siginfo *received);

/// These follow the rules of the supervisor.
void descendants_warn(int number);
void descendants_signal(int number);
bool has_descendants_except(pid_t ignored);

/// Kills and reaps all descendants of a subreaper.
void descendants_kill(void);
