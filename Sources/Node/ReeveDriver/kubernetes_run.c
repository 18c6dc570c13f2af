#define _GNU_SOURCE
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "../ReeveSpawn/process_tree.h"
#include "command.h"
#include "engine_api.h"
#include "failure.h"
#include "kubernetes.h"
#include "kubernetes_log.h"
#include "kubernetes_pod.h"
#include "kubernetes_status.h"
#include "settings.h"
#include "usage_report.h"

// The pause before a failed request is repeated, and between two looks at the limits.
#define RETRY_MS 500
// The server ends a watch after this time. A watch that lasts much longer has lost its connection.
#define WATCH_SECONDS 300
#define WATCH_MAX_MS ((WATCH_SECONDS + 30) * 1000)
// A deleted pod that exceeds its grace period by this time is on a machine that doesn't answer.
#define DELETION_MARGIN_SECONDS 30
// A year. It keeps sums of times from overflowing.
#define LIMIT_MAX_SECONDS 31536000

/// A limit on the time for which a problem may last.
struct limit {
  long seconds;
  int64_t deadline_ms;  // 0: the problem doesn't exist now
};

static struct limit start_limit, pull_limit, outage_limit, deletion_limit;
static const char *name;
/// The last known state.
static json_t *pod;
static bool is_gone, is_stopped;
/// The `resourceVersion` at which the next watch continues. Empty: the pod must be listed first.
static char version[64];
static struct http_stream watch, output;

static struct limit limit_of(const char *option, const char *fallback) {
  const char *text = kubernetes_option(option, fallback);
  char *end;
  long seconds = strtol(text, &end, 10);
  if (*end == 0 && seconds > 0 && seconds <= LIMIT_MAX_SECONDS) return (struct limit){.seconds = seconds};
  fail(REASON_DRIVER, "invalid REEVE_KUBERNETES_%s \"%s\": use a number of seconds, such as %s", option, text, fallback);
}

/// The first call starts the time.
static bool is_exceeded(struct limit *limit) {
  if (limit->deadline_ms == 0) limit->deadline_ms = engine_now_ms() + limit->seconds * 1000;
  return engine_now_ms() >= limit->deadline_ms;
}

static void note_outage(const char *message) {
  if (!is_exceeded(&outage_limit)) return;
  fail(REASON_DRIVER, "no contact with Kubernetes for %lds (%s): check its API server", outage_limit.seconds, message);
}

// MARK: Creation

/// A server that is starting rejects valid requests. Without a valid login, its readiness is unknown.
static bool is_server_ready(void) {
  int status = kubernetes_call("GET", "/readyz", NULL).status;
  return status == 200 || status == 401;
}

static void create_pod(const json_t *specification) {
  for (bool was_ready = false;; engine_pause(RETRY_MS)) {
    struct kubernetes_answer answer = kubernetes_call("POST", kubernetes_pods(), specification);
    // The answer to an earlier request may have been lost.
    if (strcmp(kubernetes_text(answer.body, "reason"), "AlreadyExists") == 0) {
      answer = kubernetes_call("GET", formatted("%s/%s", kubernetes_pods(), name), NULL);
    }
    if (answer.status == 200 || answer.status == 201) {
      pod = answer.body;
      return;
    }
    if (answer.status == 409 || answer.status == 429 || strstr(answer.message, "exceeded quota") != NULL) {
      outage_limit.deadline_ms = 0;
      if (!is_exceeded(&start_limit)) continue;
      fail(REASON_DRIVER, "the pod wasn't accepted within %lds (%s): request less, or retry later",
           start_limit.seconds, answer.message);
    }
    bool is_rejected = answer.status >= 400 && answer.status < 500;
    if (is_rejected && was_ready) {
      fail(REASON_DRIVER, "Kubernetes rejects the pod (%s): change the task, or ask the operator", answer.message);
    }
    was_ready = is_rejected && is_server_ready();
    if (!was_ready) note_outage(answer.message);
  }
}

/// Otherwise the pod of a failed task could still start while the agent is down.
static void delete_pod(void) { kubernetes_delete_pod(pod); }

// MARK: Watch

/// Takes a newer state. A missing pod, or another one with its name, means that the task's pod was deleted.
static void update_pod(json_t *newer) {
  if (strcmp(kubernetes_text(newer, "metadata.uid"), kubernetes_text(pod, "metadata.uid")) != 0) {
    is_gone = true;
    return;
  }
  json_decref(pod);
  pod = json_incref(newer);
}

static void take_version(const json_t *object) {
  snprintf(version, sizeof version, "%s", kubernetes_text(object, "metadata.resourceVersion"));
}

static void open_watch(void) {
  if (*version == 0) {
    struct kubernetes_answer list = kubernetes_call("GET", kubernetes_pod_query(name), NULL);
    if (list.status != 200) {
      note_outage(list.message);
      return;
    }
    update_pod(json_array_get(json_object_get(list.body, "items"), 0));
    take_version(list.body);
    json_decref(list.body);
  }
  const char *path = formatted("%s&watch=true&allowWatchBookmarks=true&timeoutSeconds=%d&resourceVersion=%s",
                               kubernetes_pod_query(name), WATCH_SECONDS, engine_escaped(version));
  kubernetes_open(&watch, "GET", path, NULL);
}

static void take_event(const json_t *event) {
  const char *type = kubernetes_text(event, "type");
  json_t *object = json_object_get(event, "object");
  // An error has no version. It usually says that the server has forgotten the requested one.
  take_version(object);
  if (strcmp(type, "ADDED") == 0 || strcmp(type, "MODIFIED") == 0 || strcmp(type, "DELETED") == 0) update_pod(object);
  if (strcmp(type, "DELETED") == 0) is_gone = true;
}

static void read_watch(void) {
  http_receive(&watch);
  if (watch.status != 200) {
    if (watch.is_open) return;
    *version = 0;
    note_outage(kubernetes_message(&watch));
    return;
  }
  outage_limit.deadline_ms = 0;
  // Events after the end don't count. Otherwise the later deletion of a completed pod would look like its loss.
  for (char *end; !kubernetes_has_ended(pod) && (end = memchr(watch.body, '\n', watch.length)) != NULL;) {
    size_t length = (size_t)(end + 1 - watch.body);
    json_t *event = json_loadb(watch.body, length, 0, NULL);
    take_event(event);
    json_decref(event);
    http_consume(&watch, length);
  }
}

// MARK: Signals

static void take_signal(int signals) {
  struct signalfd_siginfo received;
  if (read(signals, &received, sizeof received) != sizeof received) return;
  int number = (int)received.ssi_signo;
  if (number == SIGTERM || number == SIGINT || number == SIGHUP) {
    is_stopped = true;
  } else if (number >= SIGRTMIN) {
    dprintf(STDERR_FILENO, "reeve: the pod doesn't get your signal, because Kubernetes sends only SIGTERM\n");
  } else if (number != SIGCHLD && number != SIGCONT) {
    dprintf(STDERR_FILENO, "reeve: the pod doesn't get SIG%s, because Kubernetes sends only SIGTERM\n", sigabbrev_np(number));
  }
}

static noreturn void end_by_sigterm(void) {
  signal(SIGTERM, SIG_DFL);
  raise(SIGTERM);
  engine_pause(0);
  _exit(EXIT_SIGNAL_BASE + SIGTERM);
}

/// Deletion is the only way to signal a pod. Returns whether the server has accepted it.
static bool stop_pod(void) {
  int status = kubernetes_delete_pod(pod).status;
  if (!kubernetes_has_started(pod)) end_by_sigterm();
  return status == 200;
}

// MARK: Run

static void check_waiting_pod(void) {
  kubernetes_reject_hopeless(pod);
  if (kubernetes_pull_has_failed(pod) && is_exceeded(&pull_limit)) {
    fail(REASON_IMAGE, "the pod can't pull its image (%s): check the name, and the pull secrets of the namespace",
         kubernetes_wait_reason(pod));
  }
  if (!is_exceeded(&start_limit)) return;
  fail(kubernetes_pull_has_failed(pod) ? REASON_IMAGE : REASON_DRIVER,
       "the pod didn't start within %lds (%s): request less, or check the cluster",
       start_limit.seconds, kubernetes_wait_reason(pod));
}

static void follow_pod(int signals) {
  int64_t watch_opened_ms = INT32_MIN, output_opened_ms = INT32_MIN;
  bool is_deleted = false;
  long grace_seconds = json_integer_value(kubernetes_value(pod, "spec.terminationGracePeriodSeconds"));
  deletion_limit.seconds = grace_seconds + DELETION_MARGIN_SECONDS;
  while (!is_gone && !kubernetes_has_ended(pod)) {
    int64_t now = engine_now_ms();
    if (is_stopped && !is_deleted) is_deleted = stop_pod();
    if (kubernetes_is_being_deleted(pod) && is_exceeded(&deletion_limit)) return;
    // During an outage, the pod may have started unseen.
    if (!kubernetes_has_started(pod) && watch.is_open && watch.status == 200) check_waiting_pod();
    if (now - watch_opened_ms >= (watch.is_open ? WATCH_MAX_MS : RETRY_MS)) {
      open_watch();
      watch_opened_ms = now;
      continue;
    }
    if (kubernetes_has_started(pod) && !output.is_open && now - output_opened_ms >= RETRY_MS) {
      kubernetes_log_open(&output, name, true);
      output_opened_ms = now;
    }
    struct pollfd files[] = {
        {signals, POLLIN, 0}, {watch.is_open ? watch.file : -1, POLLIN, 0}, {output.is_open ? output.file : -1, POLLIN, 0},
    };
    if (poll(files, 3, RETRY_MS) <= 0) continue;
    if (files[0].revents != 0) take_signal(signals);
    if (files[1].revents != 0) read_watch();
    if (files[2].revents != 0) kubernetes_log_copy(&output);
  }
}

static void copy_whole_response(void) {
  while (output.is_open) kubernetes_log_copy(&output);
}

/// A followed log can end early, so a new request gets the last lines.
static void finish_output(void) {
  if (!kubernetes_has_started(pod)) return;
  // The log disappears with a deleted pod, but an open response still has it.
  bool is_disappearing = is_gone || is_stopped || kubernetes_is_being_deleted(pod);
  if (is_disappearing && kubernetes_has_ended(pod)) copy_whole_response();
  for (outage_limit.deadline_ms = 0;; engine_pause(RETRY_MS)) {
    kubernetes_log_open(&output, name, false);
    copy_whole_response();
    if (is_disappearing || (output.status == 200 && output.is_complete && output.length == 0)) return;
    bool is_final = output.status == 400 || output.status == 404 || (output.status == 200 && output.length > 0);
    if (is_final || is_exceeded(&outage_limit)) break;
  }
  dprintf(STDERR_FILENO, "reeve: the end of the pod's output may be missing: %s\n", kubernetes_message(&output));
}

/// Replaces a pod that has never run.
static void replace_pod(const char *attempt, const json_t *specification) {
  http_close(&watch);
  http_close(&output);
  kubernetes_clean(attempt);
  *version = 0;
  is_gone = false;
  start_limit.deadline_ms = 0;
  create_pod(specification);
}

int kubernetes_run(const char *image, char **command) {
  const char *attempt = checked_attempt(setting_required("ATTEMPT"));
  name = kubernetes_pod_name(attempt);
  start_limit = limit_of("START_SECONDS", "600");
  pull_limit = limit_of("PULL_SECONDS", "60");
  outage_limit = limit_of("OUTAGE_SECONDS", "300");
  json_t *specification = kubernetes_pod_specification(attempt, image, command, true);
  usage_set(USAGE_DETACHED, 1);
  usage_publish();

  // A signal must not interrupt the creation, because `clean` can't find a pod that doesn't exist yet.
  sigset_t all;
  sigfillset(&all);
  sigprocmask(SIG_SETMASK, &all, NULL);
  int signals = signalfd(-1, &all, SFD_CLOEXEC);
  if (signals < 0) fail(REASON_DRIVER, "cannot wait for signals: %s", strerror(errno));
  create_pod(specification);
  failure_undo_with(delete_pod);
  // The supervisor asks whether a task handles SIGTERM, and the command may do so.
  command_show_handler(SIGTERM);
  follow_pod(signals);
  if (*command != NULL && !is_stopped && kubernetes_lacks_shell(pod)) {
    replace_pod(attempt, kubernetes_pod_specification(attempt, image, command, false));
    follow_pod(signals);
  }
  finish_output();
  return kubernetes_exit_code(pod, is_stopped, is_gone);
}
