#define _GNU_SOURCE
#include "engine.h"

#include <stdio.h>

#include "engine_api.h"
#include "engine_containers.h"
#include "engine_files.h"
#include "engine_images.h"
#include "engine_run.h"
#include "failure.h"

static const struct engine docker = {
    .name = "docker",
    .host_variable = "DOCKER_HOST",
    .system_socket = "/var/run/docker.sock",
    .user_socket = "docker.sock",
    .start_command = "systemctl start docker",
};

static const struct engine podman = {
    .name = "podman",
    .host_variable = "CONTAINER_HOST",
    .system_socket = "/run/podman/podman.sock",
    .user_socket = "podman/podman.sock",
    .start_command = "systemctl start podman.socket",
    .is_podman = true,
};

static int check(void) {
  struct engine_answer answer = engine_call((struct engine_request){"GET", "/version", .is_probe = true});
  const char *version = engine_text(answer.body, "Version");
  if (answer.status != 200 || *version == 0) fail(REASON_DRIVER, "%s reports no version: %s", engine->name, answer.message);
  printf("%s %s\n", engine->name, version);
  return 0;
}

static void select_docker(void) { engine = &docker; }
static void select_podman(void) { engine = &podman; }

const struct driver docker_driver = {
    .name = "docker",
    .prepare = select_docker,
    .missing = engine_missing_socket,
    .check = check,
    .fetch = engine_fetch,
    .run = engine_run,
    .exec = engine_exec,
    .clean = engine_clean,
    .list = engine_list,
    .size = engine_size,
    .remove = engine_remove_image,
};

const struct driver podman_driver = {
    .name = "podman",
    .prepare = select_podman,
    .missing = engine_missing_socket,
    .check = check,
    .fetch = engine_fetch,
    .run = engine_run,
    .exec = engine_exec,
    .clean = engine_clean,
    .list = engine_list,
    .size = engine_size,
    .remove = engine_remove_image,
};
