// Reads the status of a pod.
#pragma once

#include <jansson.h>
#include <stdbool.h>

/// Whether the task's container runs or has run.
bool kubernetes_has_started(const json_t *pod);

/// Whether the task's container has ended or will never start. Without a running sidecar, the pod's final
/// phase is awaited, because it names an eviction.
bool kubernetes_has_ended(const json_t *pod);

/// Whether the container couldn't start, because its image has no shell for the wrapper.
bool kubernetes_lacks_shell(const json_t *pod);

bool kubernetes_is_being_deleted(const json_t *pod);

/// The reason why a pod waits, with the message of Kubernetes.
const char *kubernetes_wait_reason(const json_t *pod);

/// Whether the last pull of the image has failed. The kubelet tries again.
bool kubernetes_pull_has_failed(const json_t *pod);

/// Fails if a waiting pod has no chance to start.
void kubernetes_reject_hopeless(const json_t *pod);

/// Returns the exit code for a pod that has ended or is gone, and notes its reason. Fails if the pod was lost.
///
/// `is_stopped`: the driver has deleted the pod. `is_gone`: the pod was deleted, and this is its last known status.
int kubernetes_exit_code(const json_t *pod, bool is_stopped, bool is_gone);
