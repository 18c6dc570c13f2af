// Guests are programs that ENTER starts within a running task.
//
// A guest gets its rights and variables only from the task's own SPAWN frame, so it can't have more than the task.
// It gets no warnings and no grace period, and its exit doesn't affect the task.
#pragma once

#include "process_tree.h"
#include "table.h"

/// Handles an ENTER frame. `command` is the task's SPAWN with other arguments. NULL: this supervisor doesn't have it.
void guests_start(struct task *task, struct command *command, struct text socket_name);

/// Removes a task's guests and their descendants from the selection, and sends them a signal. 0: none.
void guests_deselect(const struct task *task, struct process_tree *tree, int number);

/// The task of a guest. NULL: the process is no guest.
struct task *guests_task(pid_t pid);

/// Forgets a reaped guest, and tells the agent about a failure.
void guests_end(pid_t pid, int status);
