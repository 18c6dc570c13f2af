// Logins: the text of a file from `reeve token create`, or the answer of a login socket.
#pragma once

#include <stdbool.h>
#include <stddef.h>

struct login {
  char *addresses;  // comma-separated
  char *token;
  char *authority;  // the certificate of the cluster's authority, as PEM
};

/// Reads until the end, and removes white space around the text. Returns it for `gpr_free`. NULL: see `errno`.
char *login_read_text(int descriptor);

/// Whether the text is a login, or the beginning of one. Otherwise it may be a bare token.
bool login_is_one(const char *text);
/// Whether the text is long enough for a token, and valid in a header.
bool login_is_token(const char *text);
/// Returns the first certificate in the text, for `gpr_free`. NULL: it has no complete one.
char *login_certificate(const char *text);

/// Parses a login. This function and `login_ask` return 0 or a negative `enum reeve_status`.
/// After a failure, `why` has the reason and `login` is empty.
int login_parse(struct login *, const char *text, const char *path, char *why, size_t why_size);
/// Asks a login socket, and waits `seconds` at most.
int login_ask(struct login *, const char *path, int seconds, char *why, size_t why_size);
void login_free(struct login *);
