#define _GNU_SOURCE
#include "engine_containers.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "engine_api.h"
#include "engine_libpod.h"
#include "failure.h"
#include "mount_failure.h"

// Podman removes an ended container by itself, and rejects a second removal meanwhile.
#define REMOVAL_WAIT_MS 60000
#define REMOVAL_LOOK_MIN_MS 10
#define REMOVAL_LOOK_MAX_MS 500
// The engine finishes the request of a killed driver. It doesn't show the container until then.
#define CREATION_WAIT_MS 3000
#define CREATION_LOOK_MS 100

/// Several clusters and nodes may share an engine.
static char *name_of(const char *attempt) { return formatted("reeve-%s-%s", attempt, engine_hash(setting_required("NODE"))); }

char *engine_container_path(const char *attempt, const char *rest) { return formatted("/containers/%s%s", name_of(attempt), rest); }

static struct engine_answer call(const char *method, const char *attempt, const char *rest) {
  return engine_call((struct engine_request){method, engine_container_path(attempt, rest), .body = NULL});
}

char *engine_socket_file(const char *attempt) { return engine_cache_file("sockets", engine_hash(name_of(attempt))); }

/// Returns whether there was a container.
static bool remove_container(const char *attempt) {
  int64_t deadline = engine_now_ms() + REMOVAL_WAIT_MS;
  for (int tries = 0, pause = REMOVAL_LOOK_MIN_MS;; tries++) {
    struct engine_answer answer = call("DELETE", attempt, "?force=true&v=true");
    if (answer.status == 404) return tries > 0;
    if (!answer.has_error) return true;
    if (engine_now_ms() >= deadline) {
      fail(REASON_DRIVER, "cannot remove the container %s: %s; try `%s rm --force`", name_of(attempt), answer.message,
           engine->name);
    }
    engine_pause(pause);
    pause = 2 * pause < REMOVAL_LOOK_MAX_MS ? 2 * pause : REMOVAL_LOOK_MAX_MS;
  }
}

static noreturn void fail_to_start(const struct engine_answer *answer) {
  fail_if_about_mount(answer->message);
  bool is_about_gpus = setting_gpus().count > 0 && (strstr(answer->message, "gpu") || strstr(answer->message, "nvidia"));
  const char *advice = is_about_gpus ? "install the NVIDIA Container Toolkit on the node" : "read the engine's log on the node";
  fail(REASON_DRIVER, "%s cannot start the container: %s; %s", engine->name, answer->message, advice);
}

bool engine_start_container(const char *attempt, json_t *specification) {
  struct engine_request create = {"POST", formatted("/containers/create?name=%s", name_of(attempt)), .body = specification};
  if (engine->is_podman) {
    create.path = LIBPOD_CREATE_PATH;
    create.body = engine_libpod_specification(name_of(attempt), specification);
  }
  struct engine_answer answer = engine_call(create);
  // Podman reports a name in use with the status 500.
  if (answer.has_error && remove_container(attempt)) answer = engine_call(create);
  // Podman keeps the name of a container for a moment after it has stopped showing the container.
  int64_t deadline = engine_now_ms() + REMOVAL_WAIT_MS;
  while (answer.has_error && strstr(answer.message, "already in use") != NULL && engine_now_ms() < deadline) {
    engine_pause(CREATION_LOOK_MS);
    remove_container(attempt);
    answer = engine_call(create);
  }
  if (!answer.has_error) answer = call("POST", attempt, "/start");
  if (answer.was_repeated && answer.status != 204) return false;
  if (answer.has_error) fail_to_start(&answer);
  return true;
}

bool engine_container_runs(const char *attempt) {
  json_t *state = json_object_get(call("GET", attempt, "/json").body, "State");
  return json_is_true(json_object_get(state, "Running"));
}

int engine_clean(const char *attempt) {
  const char *socket_file = engine_socket_file(attempt);
  int64_t deadline = engine_now_ms() + (access(socket_file, F_OK) == 0 ? CREATION_WAIT_MS : 0);
  while (!remove_container(attempt) && engine_now_ms() < deadline) engine_pause(CREATION_LOOK_MS);
  unlink(socket_file);
  return 0;
}

int engine_list(void) {
  json_t *filters = json_pack("{s[s]}", "label", formatted("reeve.node=%s", setting_required("NODE")));
  if (filters == NULL) fail(REASON_DRIVER, "invalid value for REEVE_DRIVER_NODE: use UTF-8");
  const char *path = formatted("/containers/json?all=true&filters=%s", engine_escaped(json_dumps(filters, JSON_COMPACT)));
  struct engine_answer answer = engine_call((struct engine_request){"GET", path, .is_probe = true});
  if (answer.has_error) fail(REASON_DRIVER, "%s cannot list its containers: %s", engine->name, answer.message);
  size_t index;
  json_t *container;
  json_array_foreach(answer.body, index, container) {
    const char *attempt = engine_text(json_object_get(container, "Labels"), "reeve.attempt");
    if (*attempt != 0) puts(attempt);
  }
  return 0;
}
