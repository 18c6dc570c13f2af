#include "kubernetes.h"

#include <stdio.h>

#include "kubernetes_pod.h"
#include "text.h"

static const char *missing(void) { return kubernetes_option("CONFIG", NULL) == NULL ? "REEVE_KUBERNETES_CONFIG" : NULL; }

static int check(void) {
  kubernetes_get(formatted("%s?limit=1", kubernetes_pods()));
  // A pod lacks the files of the node, so only tasks that name this driver get it.
  printf("Kubernetes %s\ndefault: no\n", kubernetes_text(kubernetes_get("/version"), "gitVersion"));
  return 0;
}

/// The kubelet pulls the image, on the machine that gets the pod.
static int fetch(const char *image) {
  (void)image;
  return 0;
}

static int list(void) {
  const json_t *pods = json_object_get(kubernetes_get(kubernetes_node_query()), "items");
  size_t index;
  json_t *pod;
  json_array_foreach(pods, index, pod) puts(kubernetes_text(pod, "metadata.annotations." KUBERNETES_ATTEMPT_KEY));
  return 0;
}

const struct driver kubernetes_driver = {
    .name = "kubernetes", .missing = missing, .check = check, .fetch = fetch, .run = kubernetes_run,
    .clean = kubernetes_clean, .list = list,
};
