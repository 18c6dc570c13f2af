// Passwords for registries, from ~/.docker/config.json of the task's user, or from a credential helper that it names.
#pragma once

struct registry_login {
  const char *header;  // the value of X-Registry-Auth; NULL: the user has no password for the registry
  const char *advice;  // the next step if the registry denies access
};

/// Finds the user's password for the registry of an image. Fails if the file exists and is invalid.
struct registry_login engine_login(const char *image);
