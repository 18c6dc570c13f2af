// A response of Kubernetes, as the log of a pod and as its status. Both have texts of the task.
#include "ReeveDriver/kubernetes_log.h"
#include "ReeveDriver/kubernetes_status.h"
#include "harness.h"

static struct http_stream request(void) {
  struct http_stream stream = {0};
  http_send(&stream, input_socket(), "GET", "/", "", NULL);
  return stream;
}

void fuzz(const uint8_t *, size_t) {
  guard_buffers(1);
  struct http_stream log = request();
  while (log.is_open) kubernetes_log_copy(&log);
  struct http_stream status = request();
  while (status.is_open) http_receive(&status);
  use_text(kubernetes_message(&status));
  json_t *pod = json_loadb(status.body, status.length, 0, NULL);
  use_text(kubernetes_wait_reason(pod));
  kubernetes_lacks_shell(pod);
  kubernetes_reject_hopeless(pod);
  kubernetes_exit_code(pod, false, false);
}
