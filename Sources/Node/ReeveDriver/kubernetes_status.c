#define _GNU_SOURCE
#include "kubernetes_status.h"

#include <signal.h>
#include <string.h>

#include "../ReeveSpawn/process_tree.h"
#include "failure.h"
#include "kubernetes_pod.h"
#include "kubernetes_scripts.h"
#include "text.h"

#define REASON_LOST "exit-unknown"

static bool is(const json_t *object, const char *path, const char *text) {
  return strcmp(kubernetes_text(object, path), text) == 0;
}

/// The element of a list that has a certain text at `key`. NULL: none.
static json_t *element(const json_t *list, const char *key, const char *text) {
  size_t index;
  json_t *value;
  json_array_foreach(list, index, value) {
    if (is(value, key, text)) return value;
  }
  return NULL;
}

/// A cluster may add containers of its own to the pod.
static json_t *container(const json_t *pod, const char *path) {
  return kubernetes_value(element(kubernetes_value(pod, "status.containerStatuses"), "name", KUBERNETES_CONTAINER), path);
}

static json_t *condition(const json_t *pod, const char *type) {
  return element(kubernetes_value(pod, "status.conditions"), "type", type);
}

static const char *explanation(const json_t *state) {
  const char *message = kubernetes_text(state, "message");
  return formatted("%s%s%s", kubernetes_text(state, "reason"), *message == 0 ? "" : ": ", message);
}

bool kubernetes_has_started(const json_t *pod) {
  return container(pod, "state.running") != NULL || container(pod, "state.terminated") != NULL;
}

static bool has_live_container(const json_t *pod) {
  size_t index;
  json_t *status;
  json_array_foreach(kubernetes_value(pod, "status.containerStatuses"), index, status) {
    if (kubernetes_value(status, "state.terminated") == NULL) return true;
  }
  return false;
}

bool kubernetes_has_ended(const json_t *pod) {
  if (is(pod, "status.phase", "Succeeded") || is(pod, "status.phase", "Failed")) return true;
  // The kubelet reports an eviction only with the final phase. An added container can keep the pod from reaching it.
  return container(pod, "state.terminated") != NULL && (has_live_container(pod) || kubernetes_is_being_deleted(pod));
}

/// The second name is that of Docker as the kubelet's engine.
static bool is_start_error(const json_t *end) { return is(end, "reason", "StartError") || is(end, "reason", "ContainerCannotRun"); }

bool kubernetes_lacks_shell(const json_t *pod) {
  const json_t *end = container(pod, "state.terminated");
  return is_start_error(end) && strstr(kubernetes_text(end, "message"), KUBERNETES_SHELL) != NULL;
}

bool kubernetes_is_being_deleted(const json_t *pod) { return kubernetes_value(pod, "metadata.deletionTimestamp") != NULL; }

const char *kubernetes_wait_reason(const json_t *pod) {
  if (container(pod, "state.waiting") != NULL) return explanation(container(pod, "state.waiting"));
  if (is(condition(pod, "PodScheduled"), "status", "False")) return explanation(condition(pod, "PodScheduled"));
  return *kubernetes_text(pod, "spec.nodeName") == 0 ? "no machine yet" : "no report of the kubelet";
}

bool kubernetes_pull_has_failed(const json_t *pod) {
  const json_t *waiting = container(pod, "state.waiting");
  return is(waiting, "reason", "ErrImagePull") || is(waiting, "reason", "ImagePullBackOff");
}

void kubernetes_reject_hopeless(const json_t *pod) {
  const json_t *waiting = container(pod, "state.waiting");
  if (is(waiting, "reason", "InvalidImageName") || is(waiting, "reason", "ErrImageNeverPull")) {
    fail(REASON_IMAGE, "the pod can't get its image (%s): check --image and --pull", explanation(waiting));
  }
  // Other errors of this kind can pass, such as those of an overloaded engine.
  if (is(waiting, "reason", "CreateContainerError") && strstr(kubernetes_text(waiting, "message"), "no command specified")) {
    fail(REASON_START, "the image has no command (%s): give the task one", explanation(waiting));
  }
}

/// The reason why Kubernetes or a person has ended the pod. NULL: it ended by itself.
static const char *disruption(const json_t *pod, bool is_gone) {
  const json_t *target = condition(pod, "DisruptionTarget");
  if (*kubernetes_text(pod, "status.reason") != 0) return explanation(kubernetes_value(pod, "status"));
  if (is(target, "status", "True")) return explanation(target);
  if (is_gone || kubernetes_is_being_deleted(pod)) return "it was deleted";
  const json_t *end = container(pod, "state.terminated");
  return end == NULL || is(end, "reason", "ContainerStatusUnknown") ? "its container was lost" : NULL;
}

int kubernetes_exit_code(const json_t *pod, bool is_stopped, bool is_gone) {
  const json_t *end = container(pod, "state.terminated");
  if (is_stopped && end == NULL) return EXIT_SIGNAL_BASE + SIGKILL;
  const char *cause = is_stopped ? NULL : disruption(pod, is_gone);
  // The kubelet has other words for a machine that runs low.
  if (cause != NULL && (strstr(cause, "ephemeral local storage usage") != NULL || strstr(cause, "local ephemeral storage limit") != NULL)) {
    fail(REASON_DISK, "the pod exceeded its disk space (%s)", cause);
  }
  if (cause != NULL) {
    fail(REASON_LOST, "Kubernetes ended the pod %s (%s): retry the task", kubernetes_text(pod, "metadata.name"), cause);
  }
  int code = (int)json_integer_value(json_object_get(end, "exitCode"));
  if (is(end, "reason", "OOMKilled")) {
    failure_note(REASON_MEMORY, "the pod exceeded its memory limit (OOMKilled)");
    return code == 0 ? EXIT_SIGNAL_BASE + SIGKILL : code;
  }
  const char *message = kubernetes_text(end, "message");
  bool is_of_wrapper = has_prefix(message, KUBERNETES_START_FAILURE);
  if (is_of_wrapper) message += strlen(KUBERNETES_START_FAILURE);
  if (is_of_wrapper || is_start_error(end)) {
    failure_note(REASON_START, formatted("the pod can't start its command (%.*s): check the command and the image",
                                         (int)strcspn(message, "\n"), message));
    return strstr(message, "not found") || strstr(message, "no such file") ? EXIT_NOT_FOUND : EXIT_NOT_EXECUTABLE;
  }
  if (code == EXIT_DRIVER_FAILED) failure_note(REASON_EXIT_CODE, "");
  return code;
}
