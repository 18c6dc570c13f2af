// The body of the request that creates a container.
#pragma once

#include <jansson.h>

#include "engine_mounts.h"

/// Describes the container of the task. It runs the entrypoint, which connects to `socket_file`.
///
/// The task's command and variables aren't part of it, so `docker inspect` shows no secrets.
json_t *engine_specification(const char *image_id, const char *socket_file, const struct opened_mounts *mounts,
                             bool has_directory_of_image);
