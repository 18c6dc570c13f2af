// Reads and writes small files, such as those in /proc.
#pragma once

#include <stdbool.h>
#include <stddef.h>

/// Reads up to `size` - 1 bytes and adds a NUL. `at` is a directory or AT_FDCWD. A missing file gives an empty text.
void read_file(int at, const char *path, char *text, size_t size);

/// Writes with one call. `flags` are further flags of open(2). Returns false with errno on failure.
bool write_file(int at, const char *path, int flags, const char *text);
