// Programs and files of the node, for drivers that run as the user of the task.
#pragma once

#include <stdbool.h>

#include "text.h"

/// A list of words from its elements.
#define WORDS(...) ((char *[]){__VA_ARGS__, NULL})

/// The path of a program in `PATH`. NULL: not found.
char *tool_find(const char *name);

/// The same, but a missing program is a failure.
char *tool_required(const char *name);

struct tool_result {
  bool has_succeeded;
  char *output;
  /// The last line of standard error.
  char *message;
};

/// Runs a program of `PATH` to its end. It inherits the locks of this process, so they outlive a killed driver.
///
/// With `shows_progress`, both of its streams go to standard error while it runs, and the output is empty.
struct tool_result tool_run(char *const *command, bool shows_progress);

/// Reads a descriptor to its end, and adds a NUL. `size` may be NULL.
char *read_to_end(int file, size_t *size);

/// The content of a small file. Fails if it is huge. NULL: it can't be opened, or isn't a regular file.
char *file_text(const char *path);

/// The last line that isn't empty, without codes for colours.
char *last_line(const char *text);

/// The rest of `path` below `directory`. Empty: both are the same. NULL: it is elsewhere.
const char *path_below(const char *path, const char *directory);

/// Creates a directory and its parents, unless they exist. Returns false and sets `errno` if that fails.
bool make_directories(const char *path, unsigned mode);

/// Removes a file or a directory with its content, if it exists. Symbolic links aren't followed.
void remove_tree(const char *path);

/// The names in a directory, without `.` and `..`. Empty if it can't be read.
struct words directory_names(const char *path);
