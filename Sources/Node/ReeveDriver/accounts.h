// The files /etc/passwd and /etc/group of a container, which give the task's user and groups their names.
#pragma once

#include "unprivileged.h"

struct account_file {
  const char *path;
  /// Finds the lines that the text of the image lacks.
  unprivileged_parser *missing_lines;
};

#define ACCOUNT_FILES_EACH(file) for (const struct account_file *file = account_files(); file->path != NULL; file++)

/// Ends with a NULL path. Files that the user mounts are left out.
const struct account_file *account_files(void);

/// Adds the task's user to the text of the image. NULL: the image has no such file.
char *account_file_complete(const struct account_file *file, const char *of_image);

/// Writes the completed file into the task's temporary directory, and returns its path.
char *account_file_store(const struct account_file *file, const char *of_image);

/// The home directory of the task's user in the text of /etc/passwd, which may be NULL. Empty: none.
const char *account_home(const char *users);
