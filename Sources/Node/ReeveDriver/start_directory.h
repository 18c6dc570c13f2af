// Start directories that belong to the image. These functions change the settings of this process.
#pragma once

#include <stdbool.h>

/// Whether the image's own command runs, and the user has named no directory.
bool start_directory_is_of_image(char *const *given_command);

/// Starts the task in a directory of its image. `has_files`: the image may have files there.
void start_directory_move(const char *directory, bool has_files);

/// Removes the mounts that would hide a directory of the image, except those that the user has requested.
///
/// Temporary directories stay unless `has_files` is set. `HOME` and `TMPDIR` move to places that are still mounted.
void start_directory_reveal(const char *directory, bool has_files);
