#define _GNU_SOURCE
#include "kubernetes_pod.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "accounts.h"
#include "engine_api.h"
#include "failure.h"
#include "kubernetes_scripts.h"
#include "kubernetes_status.h"
#include "settings.h"
#include "start_directory.h"
#include "tools.h"

#define NODE_KEY "reeve/node"
// Container runtimes set this one.
#define POD_UMASK 022
// By default, the agent gives `clean` ten seconds.
#define DELETION_WAIT_MS 8000
#define DELETION_LOOK_MS 200

const char *kubernetes_pod_name(const char *attempt) {
  // The name is also the host name, which has at most 63 letters in lower case. The hash keeps it unique.
  char *name = formatted("reeve-%.40s-%s", attempt, engine_hash(formatted("%s\n%s", setting_required("NODE"), attempt)));
  for (char *at = name; *at != 0; at++) *at = *at == '.' ? '-' : (char)tolower(*at);
  return name;
}

/// Not all names of nodes are valid in a label.
static const char *node_label(void) { return engine_hash(setting_required("NODE")); }

const char *kubernetes_pod_query(const char *name) {
  return formatted("%s?fieldSelector=metadata.name%%3D%s", kubernetes_pods(), name);
}

const char *kubernetes_node_query(void) {
  return formatted("%s?labelSelector=" NODE_KEY "%%3D%s", kubernetes_pods(), node_label());
}

struct kubernetes_answer kubernetes_delete_pod(const json_t *pod) {
  json_t *options = json_pack("{s:{s:s}}", "preconditions", "uid", kubernetes_text(pod, "metadata.uid"));
  return kubernetes_call("DELETE", formatted("%s/%s", kubernetes_pods(), kubernetes_text(pod, "metadata.name")), options);
}

// MARK: Command and variables

static json_t *checked_string(const char *text) {
  json_t *value = json_string(text);
  if (value == NULL) fail(REASON_DRIVER, "a pod can't get arguments, variables or paths with invalid UTF-8: use another driver");
  return value;
}

/// Doubles each `$`, because Kubernetes replaces `$(NAME)` in commands and variables.
static json_t *literal(const char *text) {
  char *escaped = resized(NULL, 2 * strlen(text) + 1), *end = escaped;
  for (; *text != 0; text++) {
    if (*text == '$') *end++ = '$';
    *end++ = *text;
  }
  *end = 0;
  return checked_string(escaped);
}

/// Whether a variable names files or devices of this node.
static bool is_local(const char *name) {
  static const char *const names[] = {
      "REEVE_SANDBOX", "REEVE_MESSAGES",       "REEVE_SOCKET",         "REEVE_LOGIN_SOCKET",
      "REEVE_GPU",     "CUDA_VISIBLE_DEVICES", "ROCR_VISIBLE_DEVICES", "HIP_VISIBLE_DEVICES",
  };
  for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
    if (strcmp(name, names[i]) == 0) return true;
  }
  return false;
}

static json_t *variables(bool has_directory) {
  json_t *list = json_array();
  struct words all = setting_variables();
  for (size_t i = 0; i < all.count; i++) {
    const char *value = strchr(all.items[i], '=') + 1;
    const char *name = formatted("%.*s", (int)(value - 1 - all.items[i]), all.items[i]);
    if (is_local(name) || (!has_directory && strcmp(name, "PWD") == 0)) continue;
    json_array_append_new(list, json_pack("{s:o,s:o}", "name", checked_string(name), "value", literal(value)));
  }
  return list;
}

// MARK: Files

static bool has_files(const char *path) {
  DIR *directory = opendir(path);
  if (directory == NULL) return false;
  int count = 0;
  while (count <= 2 && readdir(directory) != NULL) count++;
  closedir(directory);
  return count > 2;
}

static void reject_local_needs(const char *image) {
  const char *hint = "use another driver, or run nodes as pods";
  struct stat input;
  if (*image == 0) fail(REASON_IMAGE, "a pod needs an image: add --image");
  if (!setting_has_network()) fail(REASON_DRIVER, "a pod can't have --network none: use another driver");
  if (getenv("REEVE_DRIVER_SET_REEVE_CHECKPOINT") != NULL) fail(REASON_DRIVER, "a pod can't save a checkpoint: %s", hint);
  if (has_files(setting("SET_REEVE_SANDBOX"))) fail(REASON_DRIVER, "a pod can't get inputs or uploaded files: %s", hint);
  if (fstat(STDIN_FILENO, &input) == 0 && S_ISREG(input.st_mode) && input.st_size > 0) {
    fail(REASON_DRIVER, "a pod can't get standard input: %s", hint);
  }
}

/// Returns the name of the claim's volume, and adds the volume if it is new.
static const char *volume_of(const char *claim, json_t *volumes) {
  size_t index;
  json_t *volume;
  json_array_foreach(volumes, index, volume) {
    if (strcmp(kubernetes_text(volume, "persistentVolumeClaim.claimName"), claim) == 0) return kubernetes_text(volume, "name");
  }
  const char *name = formatted("volume-%zu", json_array_size(volumes));
  json_array_append_new(
      volumes, json_pack("{s:s,s:{s:o}}", "name", name, "persistentVolumeClaim", "claimName", checked_string(claim)));
  return name;
}

/// Mounts a part of the innermost shared directory that contains the source. False: there is none.
static bool add_mount(struct task_mount mount, json_t *mounts, json_t *volumes) {
  // This process has the task's user, so closed parent directories stay closed.
  const char *source = realpath(mount.source, NULL), *claim = NULL, *part = NULL;
  if (source == NULL) fail(REASON_START, "cannot mount %s: %s; check the path and its permissions", mount.source, strerror(errno));
  struct words shares = words_split(kubernetes_option("VOLUMES", ""), ",");
  for (size_t i = 0; i < shares.count; i++) {
    char *equals = strrchr(shares.items[i], '=');
    if (equals == NULL || *shares.items[i] != '/') {
      fail(REASON_DRIVER, "invalid \"%s\" in REEVE_KUBERNETES_VOLUMES: write /DIRECTORY=CLAIM", shares.items[i]);
    }
    *equals = 0;
    const char *directory = realpath(shares.items[i], NULL);
    const char *rest = directory == NULL ? NULL : path_below(source, directory);
    if (rest == NULL || (part != NULL && strlen(rest) >= strlen(part))) continue;
    part = rest;
    claim = equals + 1;
  }
  if (claim == NULL) return false;
  json_array_append_new(
      mounts, json_pack("{s:s,s:o,s:o,s:b}", "name", volume_of(claim, volumes), "mountPath", checked_string(mount.target),
                        "subPath", checked_string(part), "readOnly", mount.is_read_only));
  return true;
}

/// Mounts the start directory if it is shared, and returns the working directory. Empty: that of the image.
static const char *add_directory(char **command, json_t *mounts, json_t *volumes) {
  const char *directory = formatted("%s", setting("DIRECTORY"));
  bool is_of_image = start_directory_is_of_image(command), is_there = mount_containing(setting_own_mounts(), directory) != NULL;
  if (!is_there && !is_of_image && access(directory, F_OK) == 0) {
    is_there = add_mount((struct task_mount){.source = directory, .target = directory}, mounts, volumes);
  }
  if (!is_there) start_directory_reveal(directory, false);
  // The unknown working directory of the image may be in /tmp.
  if (is_of_image) start_directory_reveal("/tmp", true);
  return is_of_image || (!is_there && *setting("DIRECTORY_IS_DEFAULT") != 0) ? "" : directory;
}

static void add_volume(json_t *volume, const char *target, const char *part, json_t *mounts, json_t *volumes) {
  json_object_set_new(volume, "name", json_sprintf("volume-%zu", json_array_size(volumes)));
  json_array_append_new(volumes, volume);
  json_array_append_new(mounts, json_pack("{s:O,s:o,s:s}", "name", json_object_get(volume, "name"), "mountPath",
                                          checked_string(target), "subPath", part));
}

/// The temporary directories of the node become empty ones of the pod. The account files come from its annotations.
static void add_private_files(json_t *annotations, json_t *mounts, json_t *volumes) {
  if (*setting("TEMPORARY") == 0) return;
  struct task_mounts all = setting_mounts();
  for (const struct task_mount *mount = all.items; mount < all.items + all.count; mount++) {
    const char *part = path_below(mount->source, setting("TEMPORARY"));
    if (part != NULL && *part != 0) add_volume(json_pack("{s:{}}", "emptyDir"), mount->target, "", mounts, volumes);
  }
  for (char **name = WORDS("SET_HOME", "SET_TMPDIR"); *name != NULL; name++) {
    if (path_below(setting(*name), setting("TEMPORARY")) == NULL) continue;
    add_volume(json_pack("{s:{}}", "emptyDir"), setting(*name), "", mounts, volumes);
  }
  // The default of 64 MiB is too small for PyTorch and MPI.
  if (mount_containing(setting_own_mounts(), "/dev/shm") == NULL) {
    add_volume(json_pack("{s:{s:s}}", "emptyDir", "medium", "Memory"), "/dev/shm", "", mounts, volumes);
  }
  ACCOUNT_FILES_EACH(file) {
    const char *name = strrchr(file->path, '/') + 1, *key = formatted("reeve/%s", name);
    json_object_set_new(annotations, key, checked_string(account_file_complete(file, NULL)));
    json_t *item = json_pack("{s:s,s:{s:s}}", "path", name, "fieldRef", "fieldPath", formatted("metadata.annotations['%s']", key));
    add_volume(json_pack("{s:{s:[o]}}", "downwardAPI", "items", item), file->path, name, mounts, volumes);
  }
}

/// The task's own mounts must be shared.
static json_t *own_mounts(json_t *volumes) {
  json_t *mounts = json_array();
  struct task_mounts own = setting_own_mounts();
  for (size_t i = 0; i < own.count; i++) {
    if (add_mount(own.items[i], mounts, volumes)) continue;
    fail(REASON_DRIVER, "a pod can't mount %s: ask the operator to add it to REEVE_KUBERNETES_VOLUMES", own.items[i].source);
  }
  return mounts;
}

// MARK: Limits and rights

static void set_amount(json_t *amounts, const char *name, uint64_t count, const char *unit) {
  if (count > 0) json_object_set_new(amounts, name, json_sprintf("%llu%s", (unsigned long long)count, unit));
}

/// Kubernetes requests the amount of each limit. CPUs have no limit, so that a task can use idle ones as on a node.
static json_t *resources(void) {
  json_t *requests = json_object(), *limits = json_object();
  set_amount(requests, "cpu", setting_number("CPU_MILLIS"), "m");
  set_amount(limits, "memory", setting_number("MEMORY"), "");
  set_amount(limits, "ephemeral-storage", setting_number("DISK"), "");
  set_amount(limits, "nvidia.com/gpu", setting_gpus().count, "");
  return json_pack("{s:o,s:o}", "requests", requests, "limits", limits);
}

static json_t *rights(void) {
  struct task_user user = setting_user();
  json_t *groups = json_array();
  for (size_t i = 0; i < user.group_count; i++) json_array_append_new(groups, json_integer(user.groups[i]));
  return json_pack("{s:I,s:I,s:o,s:b,s:{s:s}}", "runAsUser", (json_int_t)user.uid, "runAsGroup", (json_int_t)user.gid,
                   "supplementalGroups", groups, "runAsNonRoot", user.uid != 0, "seccompProfile", "type", "RuntimeDefault");
}

static json_t *command_words(char **command, bool has_shell) {
  mode_t mask = umask(0);
  umask(mask);
  json_t *words = json_array();
  char **wrapper = WORDS(KUBERNETES_SHELL, "-c", KUBERNETES_WRAPPER, formatted("%03o", mask));
  for (; has_shell && *command != NULL && *wrapper != NULL; wrapper++) json_array_append_new(words, literal(*wrapper));
  if (json_array_size(words) == 0 && mask != POD_UMASK) {
    dprintf(STDERR_FILENO, "reeve: the pod has the umask %03o instead of %03o, because that needs a command and " KUBERNETES_SHELL "\n",
            POD_UMASK, mask);
  }
  for (; *command != NULL; command++) json_array_append_new(words, literal(*command));
  return words;
}

static json_t *container(const char *image, char **command, bool has_shell, json_t *annotations, json_t *volumes) {
  static const char *const policies[] = {[PULL_MISSING] = "IfNotPresent", [PULL_ALWAYS] = "Always", [PULL_NEVER] = "Never"};
  json_t *mounts = own_mounts(volumes);
  const char *directory = add_directory(command, mounts, volumes);
  add_private_files(annotations, mounts, volumes);
  json_t *result = json_pack(
      "{s:s,s:o,s:s,s:o,s:o,s:o,s:o,s:o,s:{s:b,s:{s:[s]}}}", "name", KUBERNETES_CONTAINER, "image", checked_string(image),
      "imagePullPolicy", policies[setting_pull()], "command", command_words(command, has_shell), "env", variables(*directory != 0),
      "workingDir", checked_string(directory), "volumeMounts", mounts, "resources", resources(), "securityContext",
      "allowPrivilegeEscalation", false, "capabilities", "drop", "ALL");
  const char *stop = *command == NULL ? KUBERNETES_STOP_OTHERS : KUBERNETES_STOP_ALL;
  json_t *hook = json_pack("{s:{s:{s:[s,s,s]}}}", "preStop", "exec", "command", KUBERNETES_SHELL, "-c", stop);
  if (has_shell) json_object_set_new(result, "lifecycle", hook);
  return result;
}

json_t *kubernetes_pod_specification(const char *attempt, const char *image, char **command, bool has_shell) {
  reject_local_needs(image);
  json_t *annotations = json_pack("{s:s,s:o}", KUBERNETES_ATTEMPT_KEY, attempt, NODE_KEY, checked_string(setting("NODE")));
  json_t *metadata = json_pack("{s:s,s:{s:s,s:s},s:o}", "name", kubernetes_pod_name(attempt), "labels",
                               "app.kubernetes.io/managed-by", "reeve", NODE_KEY, node_label(), "annotations", annotations);
  json_t *volumes = json_array();
  // A grace period of 0 would remove the pod from the API while it still runs.
  json_int_t grace_seconds = (json_int_t)setting_number("GRACE_MILLIS") / 1000 + 1;
  // In a shared namespace, the command isn't process 1. That process would ignore SIGTERM unless it has a handler.
  json_t *specification = json_pack(
      "{s:s,s:b,s:b,s:b,s:I,s:o,s:[o],s:o}", "restartPolicy", "Never", "shareProcessNamespace", true,
      "automountServiceAccountToken", false, "enableServiceLinks", false, "terminationGracePeriodSeconds", grace_seconds,
      "securityContext", rights(), "containers", container(image, command, has_shell, annotations, volumes), "volumes", volumes);
  return json_pack("{s:s,s:s,s:o,s:o}", "apiVersion", "v1", "kind", "Pod", "metadata", metadata, "spec", specification);
}

int kubernetes_clean(const char *attempt) {
  const char *name = kubernetes_pod_name(attempt);
  const char *path = kubernetes_pod_query(name);
  int64_t deadline = engine_now_ms() + DELETION_WAIT_MS;
  for (const json_t *pod; (pod = json_array_get(json_object_get(kubernetes_get(path), "items"), 0)) != NULL;) {
    if (!kubernetes_is_being_deleted(pod)) {
      struct kubernetes_answer answer = kubernetes_delete_pod(pod);
      if (answer.status == 200 || answer.status == 404) continue;
      fail(REASON_DRIVER, "cannot delete the pod %s (%s): check the cluster and the driver's rights", name, answer.message);
    }
    if (engine_now_ms() >= deadline) {
      fail(REASON_DRIVER, "the pod %s is still terminating: check the machine %s", name, kubernetes_text(pod, "spec.nodeName"));
    }
    engine_pause(DELETION_LOOK_MS);
  }
  return 0;
}
