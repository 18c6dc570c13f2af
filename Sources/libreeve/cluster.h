// The masters of a cluster and the credentials for them, found as the command line finds them.
#pragma once

#include <stdbool.h>
#include <stddef.h>

struct cluster {
  char **addresses;  // HOST:PORT, as gRPC takes them
  size_t address_count;
  char *authorization;  // the value of the header of that name
  char *authority;      // the only trusted certificate, as PEM
  char *login_socket;   // the source of the token. NULL: a file
};

/// Fills in `cluster`. The arguments are those of `struct reeve_options`, may be NULL.
/// Returns 0 or a negative `enum reeve_status`; `why` is then a sentence, and there is nothing to be freed.
int cluster_find(struct cluster *cluster, const char *addresses, const char *token_file, char *why, size_t why_size);
/// Gets a new token from the login socket, because its tokens last only an hour. This can take a few seconds.
/// Returns false if that fails. The old token then stays, and `why` is a sentence.
bool cluster_renew_token(struct cluster *, char *why, size_t why_size);
void cluster_free(struct cluster *);
