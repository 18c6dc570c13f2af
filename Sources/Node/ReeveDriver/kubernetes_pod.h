// The pod of an attempt.
#pragma once

#include "kubernetes_api.h"

#define KUBERNETES_CONTAINER "task"
#define KUBERNETES_ATTEMPT_KEY "reeve/attempt"

/// The name is the same for each call with an attempt of this node, so that an attempt never has two pods.
const char *kubernetes_pod_name(const char *attempt);

/// The path that lists the pod with this name, if it exists.
const char *kubernetes_pod_query(const char *name);

/// The path that lists all pods of this node.
const char *kubernetes_node_query(void);

/// Describes the pod of the task. Fails if the task needs something that a pod can't have.
///
/// `has_shell`: the image is expected to have a shell for the scripts of kubernetes_scripts.h.
json_t *kubernetes_pod_specification(const char *attempt, const char *image, char **command, bool has_shell);

/// Deletes the pod, unless another one has taken its name. Its processes get SIGTERM, and SIGKILL after the grace period.
struct kubernetes_answer kubernetes_delete_pod(const json_t *pod);

/// The verb `clean`. It deletes the attempt's pod, and waits until it is gone.
int kubernetes_clean(const char *attempt);
