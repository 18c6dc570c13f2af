#include "kubernetes.h"

#include <stdio.h>

#include "engine_api.h"
#include "failure.h"
#include "kubernetes_pod.h"
#include "kubernetes_status.h"
#include "text.h"

// By default, the agent gives `clean` ten seconds.
#define DELETION_WAIT_MS 8000
#define DELETION_LOOK_MS 200

static json_t *get(const char *path) {
  struct kubernetes_answer answer = kubernetes_call("GET", path, NULL);
  if (answer.status == 200) return answer.body;
  fail(REASON_DRIVER, "cannot use Kubernetes (%s): check the cluster and REEVE_KUBERNETES_CONFIG", answer.message);
}

static const char *missing(void) { return kubernetes_option("CONFIG", NULL) == NULL ? "REEVE_KUBERNETES_CONFIG" : NULL; }

static int check(void) {
  get(formatted("%s?limit=1", kubernetes_pods()));
  // A pod lacks the files of the node, so only tasks that name this driver get it.
  printf("Kubernetes %s\ndefault: no\n", kubernetes_text(get("/version"), "gitVersion"));
  return 0;
}

/// The kubelet pulls the image, on the machine that gets the pod.
static int fetch(const char *image) {
  (void)image;
  return 0;
}

static int clean(const char *attempt) {
  const char *name = kubernetes_pod_name(attempt);
  const char *path = kubernetes_pod_query(name);
  int64_t deadline = engine_now_ms() + DELETION_WAIT_MS;
  for (const json_t *pod; (pod = json_array_get(json_object_get(get(path), "items"), 0)) != NULL;) {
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

static int list(void) {
  const json_t *pods = json_object_get(get(kubernetes_node_query()), "items");
  size_t index;
  json_t *pod;
  json_array_foreach(pods, index, pod) puts(kubernetes_text(pod, "metadata.annotations." KUBERNETES_ATTEMPT_KEY));
  return 0;
}

const struct driver kubernetes_driver = {
    .name = "kubernetes", .missing = missing, .check = check, .fetch = fetch, .run = kubernetes_run, .clean = clean, .list = list,
};
