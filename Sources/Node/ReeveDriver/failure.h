// How a driver reports that it can't do its work.
#pragma once

#include <stdnoreturn.h>

#define EXIT_NOT_SUPPORTED 64
#define EXIT_DRIVER_FAILED 125
#define EXIT_NOT_EXECUTABLE 126
#define EXIT_NOT_FOUND 127

// The reasons that a task can end with.
#define REASON_DRIVER "driver-failed"
#define REASON_START "could-not-start"
#define REASON_MEMORY "out-of-memory"
#define REASON_DISK "out-of-disk"
#define REASON_EXIT_CODE "exit-code"
#define REASON_IMAGE "image-missing"

/// Opens the file of `REEVE_DRIVER_ERROR` now, so that `fail` also works after the process has changed its user or root.
void failure_prepare(void);

/// Has `fail` only exit. It is for a child process whose failure isn't that of the task.
void failure_silence(void);

/// Has `fail` call `undo` before it exits. A failure within `undo` only exits.
void failure_undo_with(void (*undo)(void));

/// Writes `REASON message` to the file of `REEVE_DRIVER_ERROR`, for an exit code that the caller chooses.
///
/// Without that file, the message goes to standard error.
void failure_note(const char *reason, const char *message);

/// Reports like `failure_note`, and exits with 125.
///
/// Write the message in lower case, with the value and the next step.
noreturn void fail(const char *reason, const char *format, ...) __attribute__((format(printf, 2, 3)));

/// Ends this process with the signal that has ended the command, so that the supervisor reports that signal.
noreturn void end_by_signal(int number);
