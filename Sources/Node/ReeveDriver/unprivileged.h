// Parses the files of users and images without the rights of root, so that a bug in a parser gives an attacker none.
#pragma once

/// Returns a text for the driver. It must not need an open file.
typedef const char *unprivileged_parser(const void *input);

/// Calls `parse` in a child process, and returns its answer. Fails with the `path` of the input if the child fails.
///
/// A child of root has the IDs of the task's user, or those of `nobody` for a task of root. Trust the answer no more than the input.
char *parse_unprivileged(unprivileged_parser *parse, const void *input, const char *path);
