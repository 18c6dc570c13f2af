#define _GNU_SOURCE
#include "kubernetes_api.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "failure.h"
#include "text.h"

// Admission webhooks may delay an answer for up to 30 seconds.
#define SILENCE_MAX_SECONDS 30
// kubectl starts within a second, unless the node is overloaded.
#define PROXY_START_MAX_MS 120000
#define MESSAGE_BYTES 1024

const char *kubernetes_option(const char *name, const char *fallback) {
  const char *value = getenv(formatted("REEVE_KUBERNETES_%s", name));
  return value == NULL || *value == 0 ? fallback : value;
}

const char *kubernetes_pods(void) {
  const char *name = kubernetes_option("NAMESPACE", "reeve-tasks");
  if (name[strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-")] != 0) {
    fail(REASON_DRIVER, "invalid REEVE_KUBERNETES_NAMESPACE \"%s\": use lower-case letters, digits and '-'", name);
  }
  return formatted("/api/v1/namespaces/%s/pods", name);
}

json_t *kubernetes_value(const json_t *object, const char *path) {
  size_t length = strcspn(path, ".");
  json_t *value = json_object_get(object, strndupa(path, length));
  return path[length] == 0 ? value : kubernetes_value(value, path + length + 1);
}

const char *kubernetes_text(const json_t *object, const char *path) {
  const char *text = json_string_value(kubernetes_value(object, path));
  return text == NULL ? "" : text;
}

// MARK: The proxy

static pid_t proxy;
/// Refers to the proxy's socket, which has no name any more.
static int proxy_socket = -1;

static noreturn void become_proxy(const char *config, const char *path, pid_t driver, int output, int errors) {
  // The task's signals go to the driver's process group, and must not end the proxy. The end of the driver does.
  setsid();
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (getppid() != driver) _exit(EXIT_DRIVER_FAILED);
  sigset_t none;
  sigemptyset(&none);
  sigprocmask(SIG_SETMASK, &none, NULL);
  dup2(open("/dev/null", O_RDONLY | O_CLOEXEC), STDIN_FILENO);
  dup2(output, STDOUT_FILENO);
  dup2(errors, STDERR_FILENO);
  // The proxy's memory counts as the task's, and grows with the number of threads.
  setenv("GOMAXPROCS", "1", 1);
  execlp("kubectl", "kubectl", "proxy", "--kubeconfig", config, "--unix-socket", path, (char *)NULL);
  dprintf(STDERR_FILENO, "%s", strerror(errno));
  _exit(EXIT_NOT_FOUND);
}

static void start_proxy(void) {
  const char *config = kubernetes_option("CONFIG", NULL);
  if (config == NULL) fail(REASON_DRIVER, "no Kubernetes cluster is chosen: set REEVE_KUBERNETES_CONFIG for the agent");
  // Each task has another working directory.
  if (*config != '/') fail(REASON_DRIVER, "invalid REEVE_KUBERNETES_CONFIG \"%s\": use an absolute path", config);
  if (access(config, R_OK) != 0) {
    fail(REASON_DRIVER, "cannot read %s: %s; the agent and the users of its tasks need this kubeconfig", config, strerror(errno));
  }
  char directory[] = "/tmp/reeve-kubectl-XXXXXX";
  int output[2], errors = memfd_create("errors", MFD_CLOEXEC);
  if (errors < 0 || pipe2(output, O_CLOEXEC) != 0 || mkdtemp(directory) == NULL) {
    fail(REASON_DRIVER, "cannot prepare kubectl in /tmp: %s", strerror(errno));
  }
  const char *path = formatted("%s/socket", directory);
  pid_t driver = getpid();
  proxy = fork();
  if (proxy == 0) become_proxy(config, path, driver, output[1], errors);
  close(output[1]);
  // The proxy prints a line when it listens.
  char text[MESSAGE_BYTES] = "";
  bool listens = poll(&(struct pollfd){output[0], POLLIN, 0}, 1, PROXY_START_MAX_MS) == 1 && read(output[0], text, 1) == 1;
  if (proxy_socket >= 0) close(proxy_socket);
  proxy_socket = listens ? open(path, O_PATH | O_CLOEXEC) : -1;
  // Without a name, the socket is out of reach of others, and a killed driver leaves no file.
  unlink(path);
  rmdir(directory);
  if (proxy_socket < 0) {
    const char *problem = pread(errors, text, sizeof text - 1, 0) > 0 ? text : "no answer";
    fail(REASON_DRIVER, "cannot start kubectl: %s; check the agent's PATH and %s", problem, config);
  }
  close(errors);
}

// MARK: Requests

void kubernetes_open(struct http_stream *stream, const char *method, const char *path, const json_t *body) {
  if (proxy <= 0 || waitpid(proxy, NULL, WNOHANG) != 0) start_proxy();
  char *socket_path = formatted("/proc/self/fd/%d", proxy_socket);
  http_send(stream, http_connect(socket_path, SILENCE_MAX_SECONDS), method, path, "", body);
  free(socket_path);
}

const char *kubernetes_message(const struct http_stream *stream) {
  if (!stream->is_complete) return "no answer from the API server";
  json_t *error = json_loadb(stream->body, stream->length, 0, NULL);
  // The proxy's own errors are plain text.
  const char *text = error == NULL ? stream->body : kubernetes_text(error, "message");
  char *message = *text == 0 ? formatted("HTTP status %d", stream->status) : formatted("%.*s", (int)strcspn(text, "\r\n"), text);
  json_decref(error);
  return message;
}

struct kubernetes_answer kubernetes_call(const char *method, const char *path, const json_t *body) {
  struct http_stream stream = {0};
  kubernetes_open(&stream, method, path, body);
  while (stream.is_open) http_receive(&stream);
  struct kubernetes_answer answer = {
      .status = stream.is_complete ? stream.status : 0,
      .body = json_loadb(stream.body, stream.length, 0, NULL),
      .message = kubernetes_message(&stream),
  };
  free(stream.body);
  return answer;
}

json_t *kubernetes_get(const char *path) {
  struct kubernetes_answer answer = kubernetes_call("GET", path, NULL);
  if (answer.status == 200) return answer.body;
  fail(REASON_DRIVER, "cannot use Kubernetes (%s): check the cluster and REEVE_KUBERNETES_CONFIG", answer.message);
}
