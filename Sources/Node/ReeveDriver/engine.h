// The drivers `docker` and `podman`. Both engines serve Docker's Engine API on a Unix socket.
#pragma once

#include "driver.h"

extern const struct driver docker_driver, podman_driver;
