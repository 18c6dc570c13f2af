// An answer of Docker or Podman.
#include <stdlib.h>
#include <time.h>

#include "ReeveDriver/engine_api.h"
#include "harness.h"

int __wrap_http_connect(const char *, int) { return input_socket(); }

/// The driver would ask again, and get the same answer.
int __wrap_nanosleep(const struct timespec *, struct timespec *) { exit(0); }

void fuzz(const uint8_t *, size_t) {
  guard_buffers(1);
  engine = &(struct engine){.name = "docker", .host_variable = "DOCKER_HOST", .system_socket = "docker.sock", .user_socket = ""};
  use_text(engine_call((struct engine_request){"GET", "/version", .body = NULL}).message);
}
