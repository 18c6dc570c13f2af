// Sends a directory to the cluster, by the rules of `reeve submit --upload`.
#pragma once

#include "client.h"

/// A list that owns its strings.
struct strings {
  char **items;
  size_t count;
};

void strings_free(struct strings *);

/// Adds the values for `TaskSpec.uploads` to `checksums`. Free them even after a failure. NULL sends nothing.
int upload_directory(reeve_client *, const char *directory, struct strings *checksums);
