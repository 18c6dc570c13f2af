// Podman's own request for creating a container. Before version 5.4, its form of Docker's request can't name GPUs.
#pragma once

#include <jansson.h>

#define LIBPOD_CREATE_PATH "/v4.0.0/libpod/containers/create"

/// Translates the result of `engine_specification`.
json_t *engine_libpod_specification(const char *name, const json_t *container);
