// Finds the files that a later member has written. Only those of the first member are published or fetched.
#pragma once

#include "system.h"

/// Remembers the inputs and uploads.
void sandbox_remember(void);

struct written_file {
  const char *path;  // empty: there is none
  bool is_output;
};

/// One new or changed file, if possible an output. `patterns` has a line for each output.
struct written_file sandbox_find_written(const char *patterns);
