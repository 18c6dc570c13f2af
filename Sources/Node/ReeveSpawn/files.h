// Reads small files, such as those in /proc.
#pragma once

#include <stddef.h>

/// Reads up to `size` - 1 bytes and adds a NUL. `at` is a directory or AT_FDCWD. A missing file gives an empty text.
void read_file(int at, const char *path, char *text, size_t size);
