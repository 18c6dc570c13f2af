// The files in an engine's container, as the node reaches them.
#pragma once

#include <jansson.h>

/// Opens the root directory of a process, given as its directory in /proc.
///
/// -1: it is out of reach, or its container doesn't have `socket_file` as the socket of its entrypoint.
int engine_open_root(int process, const char *socket_file);

/// Adds the task's user to the account files in the writable layer. Keeps the image's home directory if it is writable.
void engine_add_account(const char *attempt, int root, const json_t *description);

/// Prints the bytes in the writable layer and the anonymous volumes of an attempt's container.
int engine_size(const char *attempt);

/// Reports these bytes as usage, unless the engine is down. The container is gone before the agent could ask.
void engine_report_final_size(const char *attempt);
