// The clusters that a user has named in ~/.config/reeve/config.yaml.
#pragma once

#include <stddef.h>

/// The keys of one cluster. NULL: not set. Exactly one of `token_file` and `data` is set.
struct configured_cluster {
  char *address, *token_file, *data;
};

/// Reads the cluster `name` from the file at `path`. `home` replaces a leading `~` of its paths.
/// Returns 0, REEVE_UNAVAILABLE if there is no such cluster, or REEVE_INVALID. After an error, `why` has the reason.
int configuration_find(struct configured_cluster *found, const char *path, const char *name, const char *home, char *why,
                       size_t why_size);

void configuration_free(struct configured_cluster *found);
