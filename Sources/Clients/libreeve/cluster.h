// The masters of a cluster and the credentials for them, found as the command line finds them.
#pragma once

#include <stdbool.h>
#include <stddef.h>

struct cluster {
  char **addresses;  // HOST:PORT, in the format of gRPC
  size_t address_count;
  char *authorization;  // the value of the `authorization` header
  char *authority;      // the only trusted certificate, as PEM
  char *login_socket;   // the source of the token. NULL: a file
  char *given;          // the addresses before any were learned, comma-separated. They are never forgotten
  char *learned_file;   // keeps the learned addresses. NULL: none
  char *announced;      // the last list from the leader. NULL: none yet
};

/// Fills in `cluster`. `addresses` and `token_file` are as in `struct reeve_options`, and may be NULL.
/// Returns 0 or a negative `enum reeve_status`. After a failure, `why` has the reason and there is nothing to free.
int cluster_find(struct cluster *cluster, const char *addresses, const char *token_file, char *why, size_t why_size);
/// Gets a new token from the login socket, because its tokens last only an hour. This can take a few seconds.
/// Returns false if that fails. The old token then stays, and `why` is a sentence.
bool cluster_renew_token(struct cluster *, char *why, size_t why_size);
/// Returns the addresses, comma-separated, for `gpr_free`.
char *cluster_list_addresses(const struct cluster *);
/// Replaces the addresses with those of `source`, and frees `source`.
void cluster_take_addresses(struct cluster *, struct cluster *source);
void cluster_free(struct cluster *);
