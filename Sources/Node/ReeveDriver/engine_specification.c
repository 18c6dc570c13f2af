#define _GNU_SOURCE
#include "engine_specification.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "engine_api.h"
#include "entrypoint.h"
#include "failure.h"
#include "user_rights.h"

// The runtime needs this much to set up a container.
#define MEMORY_MIN (16 << 20)
// The same bounds as for other tasks: a tenth of a CPU, and the kernel's maximum.
#define CPU_SHARES_MIN 102
#define CPU_SHARES_MAX 262144

static json_t *checked(json_t *value) {
  if (value == NULL) fail(REASON_START, "a path or name of the task is invalid for %s: use UTF-8", engine->name);
  return value;
}

static void set(json_t *object, const char *key, json_t *value) { json_object_set_new(object, key, checked(value)); }

static void append(json_t *object, const char *key, json_t *value) {
  if (json_object_get(object, key) == NULL) set(object, key, json_array());
  json_array_append_new(json_object_get(object, key), checked(value));
}

static void add_mount(json_t *host, const char *source, const char *target, bool is_read_only) {
  append(host, "Mounts", json_pack("{ss ss ss sb}", "Type", "bind", "Source", source, "Target", target, "ReadOnly", is_read_only));
}

static void add_mounts(json_t *host, const char *socket_file, const struct opened_mounts *mounts) {
  const char *program = realpath("/proc/self/exe", NULL);
  if (program == NULL) fail(REASON_DRIVER, "cannot find the file of reeve-driver: %s; retry the task", strerror(errno));
  add_mount(host, program, ENTRYPOINT_PROGRAM, true);
  add_mount(host, socket_file, ENTRYPOINT_SOCKET, false);
  for (size_t i = 0; !mounts->are_attached_by_driver && i < mounts->count; i++) {
    const struct task_mount *mount = &mounts->items[i].mount;
    add_mount(host, mount->source, mount->target, mount->is_read_only);
  }
}

static void add_user(json_t *container, json_t *host) {
  struct task_user user = setting_user();
  if (engine_is_rootless()) {
    if (is_other_user(&user)) fail(REASON_DRIVER, "%s runs without root, so it can't serve user %u", engine->name, user.uid);
    // Rootless Docker maps only root to the user. Such engines can't map supplementary groups.
    set(container, "User", engine->is_podman ? json_sprintf("%u:%u", user.uid, user.gid) : json_string("0:0"));
    if (engine->is_podman) set(host, "UsernsMode", json_string("keep-id"));
    return;
  }
  set(container, "User", json_sprintf("%u:%u", user.uid, user.gid));
  for (size_t i = 0; i < user.group_count; i++) append(host, "GroupAdd", json_sprintf("%u", user.groups[i]));
  // Otherwise an engine that remaps users would give the task's files another owner.
  set(host, "UsernsMode", json_string("host"));
}

static void add_process_limit(json_t *host, const char *name, int resource) {
  struct rlimit limit;
  if (getrlimit(resource, &limit) != 0) return;
  // The API also writes "unlimited" as -1.
  append(host, "Ulimits", json_pack("{ss sI sI}", "Name", name, "Soft", (json_int_t)limit.rlim_cur, "Hard", (json_int_t)limit.rlim_max));
}

/// These limits apply if the command can't join the attempt's own cgroups.
static void add_limits(json_t *host) {
  json_int_t memory = (json_int_t)setting_number("MEMORY"), millis = (json_int_t)setting_number("CPU_MILLIS");
  if (memory > 0) {
    set(host, "Memory", json_integer(memory > MEMORY_MIN ? memory : MEMORY_MIN));
    json_object_set(host, "MemorySwap", json_object_get(host, "Memory"));
  }
  if (millis > 0) {
    json_int_t shares = millis < CPU_SHARES_MAX * 1000LL / 1024 ? millis * 1024 / 1000 : CPU_SHARES_MAX;
    set(host, "CpuShares", json_integer(shares > CPU_SHARES_MIN ? shares : CPU_SHARES_MIN));
  }
  // The node's /dev/shm has this size. The default of 64 MiB is too small for PyTorch and MPI.
  set(host, "ShmSize", json_integer((json_int_t)sysconf(_SC_PHYS_PAGES) * sysconf(_SC_PAGESIZE) / 2));
  add_process_limit(host, "nofile", RLIMIT_NOFILE);
  add_process_limit(host, "nproc", RLIMIT_NPROC);
}

static void add_gpus(json_t *container, json_t *host) {
  struct words gpus = setting_gpus();
  // CUDA images ask NVIDIA's runtime for all GPUs with this variable.
  append(container, "Env", json_sprintf("NVIDIA_VISIBLE_DEVICES=%s", gpus.count == 0 ? "void" : setting("GPUS")));
  if (gpus.count == 0) return;
  json_t *request = json_pack("{s[[s]]}", "Capabilities", "gpu");
  for (size_t i = 0; i < gpus.count; i++) append(request, "DeviceIDs", json_string(gpus.items[i]));
  append(host, "DeviceRequests", request);
}

json_t *engine_specification(const char *image_id, const char *socket_file, const struct opened_mounts *mounts,
                             bool has_directory_of_image) {
  json_t *container = json_object(), *host = json_object();
  set(container, "Image", json_string(image_id));
  append(container, "Entrypoint", json_string(ENTRYPOINT_PROGRAM));
  append(container, "Cmd", json_string(ENTRYPOINT_OPTION));
  // The entrypoint enters the task's directory, because the engine would create a missing one as root.
  if (!has_directory_of_image) set(container, "WorkingDir", json_string("/"));
  set(container, "Labels", json_pack("{ss ss}", "reeve.node", setting("NODE"), "reeve.attempt", setting("ATTEMPT")));
  set(container, "Healthcheck", json_pack("{s[s]}", "Test", "NONE"));
  set(container, "HostConfig", host);
  // When Docker 20.10 restarts, it kills containers with this option, even with live-restore. `clean` removes them instead.
  set(host, "AutoRemove", json_boolean(engine->is_podman));
  set(host, "Init", json_false());
  // This includes /dev/shm.
  set(host, "IpcMode", json_string("private"));
  set(host, "LogConfig", json_pack("{ss}", "Type", "none"));
  set(host, "NetworkMode", json_string(setting_has_network() ? "host" : "none"));
  // Programs find their limits through /proc/self/cgroup, which names a group outside the container's.
  set(host, "CgroupnsMode", json_string("host"));
  append(host, "CapDrop", json_string("ALL"));
  append(host, "SecurityOpt", json_string("no-new-privileges"));
  // SELinux would deny access to the user's own files.
  append(host, "SecurityOpt", json_string("label=disable"));
  add_user(container, host);
  add_mounts(host, socket_file, mounts);
  add_limits(host);
  add_gpus(container, host);
  return container;
}
