// The command of the relay, with its pipes or its terminal.
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <stdnoreturn.h>
#include <sys/ioctl.h>
#include <sys/types.h>

#define EXIT_RELAY_FAILED 125

struct child {
  bool is_guest;  // false: it is the task's own command
  pid_t pid;      // 0: it hasn't started
  bool has_ended;
  int status;
  int input, outputs[2];  // they don't block; -1: closed
  uint64_t input_inode;   // for flush.h
  int terminal;           // the command's side, which stays open until its end; -1: none
};

extern struct child child;

/// Prints "cannot ACTION" with the text of errno, and exits.
noreturn void fail(const char *action);

/// Starts the command. `size` is that of its terminal. NULL: it gets pipes.
void child_start(char **words, const struct winsize *size);

/// Reaps the command and the orphans among its descendants.
void child_reap(void);

/// Signals the command and all its descendants. Returns whether there were any.
bool child_signal_all(int number);

void child_kill_all(void);

/// Closes a descriptor if it is open, and sets it to -1.
void close_file(int *file);
