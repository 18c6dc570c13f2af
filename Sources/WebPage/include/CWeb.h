#pragma once

#include <stddef.h>

/// A file of the web page.
struct reeve_web_file {
  const char *name;
  const unsigned char *bytes;
  size_t size;
};

/// Returns the file with this index, or NULL after the last one.
const struct reeve_web_file *reeve_web_file(size_t index);
