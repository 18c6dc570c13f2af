// The containers of an engine. Each attempt has one, named after the attempt and the node.
#pragma once

#include <jansson.h>
#include <stdbool.h>

/// The path of the socket to which the entrypoint of an attempt connects. It exists while the container is being created.
char *engine_socket_file(const char *attempt);

/// The path of a request about the container of an attempt. `rest` follows its name.
char *engine_container_path(const char *attempt, const char *rest);

/// Creates and starts the container of an attempt. A former container of that attempt is replaced.
///
/// False: the engine restarted meanwhile, so the state of the container is unknown.
bool engine_start_container(const char *attempt, json_t *specification);

bool engine_container_runs(const char *attempt);

/// Kills and removes the container of an attempt with its anonymous volumes, and waits until it is gone.
int engine_clean(const char *attempt);

/// Prints the attempts of this node that have a container.
int engine_list(void);
