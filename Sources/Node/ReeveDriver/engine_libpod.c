#define _GNU_SOURCE
#include "engine_libpod.h"

#include <string.h>

#include "engine_api.h"
#include "failure.h"
#include "text.h"

/// Copies a field under another name, if it exists.
static void copy(json_t *to, const char *new_key, const json_t *from, const char *key) {
  json_t *value = json_object_get(from, key);
  if (value != NULL) json_object_set(to, new_key, value);
}

/// Stores the translated elements of a list.
static void copy_each(json_t *to, const char *new_key, const json_t *list, json_t *(*translate)(const json_t *element)) {
  json_t *translated = json_array(), *element;
  size_t index;
  json_array_foreach(list, index, element) json_array_append_new(translated, translate(element));
  json_object_set_new(to, new_key, translated);
}

static json_t *mount_of(const json_t *mount) {
  const char *mode = json_is_true(json_object_get(mount, "ReadOnly")) ? "ro" : "rw";
  return json_pack("{ss ss ss s[ss]}", "type", "bind", "source", engine_text(mount, "Source"), "destination",
                   engine_text(mount, "Target"), "options", "rbind", mode);
}

/// These numbers have no sign, so the largest one stands for "unlimited".
static json_int_t bound_of(const json_t *limit, const char *key) {
  json_int_t bound = json_integer_value(json_object_get(limit, key));
  return bound < 0 ? INT64_MAX : bound;
}

static json_t *process_limit_of(const json_t *limit) {
  return json_pack("{ss sI sI}", "type", engine_text(limit, "Name"), "soft", bound_of(limit, "Soft"), "hard", bound_of(limit, "Hard"));
}

/// The name of a GPU in the Container Device Interface.
static json_t *device_of(const json_t *index) {
  return json_pack("{ss}", "path", formatted("nvidia.com/gpu=%s", json_string_value(index)));
}

static json_t *limits_of(const json_t *host) {
  json_t *limits = json_object(), *memory = json_object_get(host, "Memory"), *shares = json_object_get(host, "CpuShares");
  if (memory != NULL) json_object_set_new(limits, "memory", json_pack("{sO sO}", "limit", memory, "swap", memory));
  if (shares != NULL) json_object_set_new(limits, "cpu", json_pack("{sO}", "shares", shares));
  return limits;
}

static json_t *variables_of(const json_t *list) {
  json_t *variables = json_object(), *element;
  size_t index;
  json_array_foreach(list, index, element) {
    const char *text = json_string_value(element), *equals = strchr(text, '=');
    json_object_set_new(variables, formatted("%.*s", (int)(equals - text), text), json_string(equals + 1));
  }
  return variables;
}

json_t *engine_libpod_specification(const char *name, const json_t *container) {
  const json_t *host = json_object_get(container, "HostConfig");
  json_t *result = json_pack(
      "{ss sb s[s] s{ss} s{ss} s{ss} s{ss} so so}", "name", name, "no_new_privileges", true, "selinux_opts", "disable",
      "log_configuration", "driver", "none", "netns", "nsmode", engine_text(host, "NetworkMode"), "cgroupns", "nsmode",
      engine_text(host, "CgroupnsMode"), "userns", "nsmode", engine_text(host, "UsernsMode"), "resource_limits", limits_of(host),
      "env", variables_of(json_object_get(container, "Env")));
  if (result == NULL) fail(REASON_DRIVER, "the driver is out of memory");
  // Otherwise a forced removal first waits for the answer to SIGTERM.
  json_object_set_new(result, "stop_timeout", json_integer(0));
  json_object_set_new(result, "ipcns", json_pack("{ss}", "nsmode", engine_text(host, "IpcMode")));
  // Podman's own entry would have a number as its name, and no home directory.
  json_object_set_new(result, "manage_password", json_boolean(engine_is_rootless()));
  copy(result, "image", container, "Image");
  copy(result, "entrypoint", container, "Entrypoint");
  copy(result, "command", container, "Cmd");
  copy(result, "work_dir", container, "WorkingDir");
  copy(result, "labels", container, "Labels");
  copy(result, "healthconfig", container, "Healthcheck");
  copy(result, "user", container, "User");
  copy(result, "groups", host, "GroupAdd");
  copy(result, "remove", host, "AutoRemove");
  copy(result, "cap_drop", host, "CapDrop");
  copy(result, "shm_size", host, "ShmSize");
  copy_each(result, "mounts", json_object_get(host, "Mounts"), mount_of);
  copy_each(result, "r_limits", json_object_get(host, "Ulimits"), process_limit_of);
  copy_each(result, "devices", json_object_get(json_array_get(json_object_get(host, "DeviceRequests"), 0), "DeviceIDs"), device_of);
  return result;
}
