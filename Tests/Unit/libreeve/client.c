// Checks reeve_client.h on a real cluster. ClusterTests runs it, and kills the master when it prints "following".
#define _GNU_SOURCE
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client.h"
#include "file_calls.h"
#include "reeve/api/v1/framework_service.pb-c.h"
#include "reeve/api/v1/job_service.pb-c.h"
#include "reeve_client.h"

static reeve_client *client;
static char output[2][256];

#define CHECK(condition) check(condition, #condition, __LINE__)
static void check(bool holds, const char *text, int line) {
  if (holds) return;
  fprintf(stderr, "client.c:%d: %s is false; last error: %s\n", line, text, reeve_client_error(client));
  exit(1);
}

static int collect(const void *bytes, size_t length, bool is_stderr, void *announcement) {
  if (strlen(output[is_stderr]) + length >= sizeof *output) return 1;
  strncat(output[is_stderr], bytes, length);
  if (announcement != NULL) puts(announcement);
  return fflush(stdout);
}

static int count(const struct reeve_task_status *task, void *total) {
  *(int *)total += task->exit_code == -1 && task->state == REEVE_PHASE_CANCELLED;
  return 0;
}

static int stop(const struct reeve_job_status *job, void *context) { return job != NULL && context == NULL; }

static void errors_name_the_field(void) {
  struct reeve_job_status status = {.size = sizeof status};
  struct reeve_job job = {.size = sizeof job, .argv = (const char *[]){"true", NULL}, .array = -1};
  CHECK(reeve_submit(client, &job, &status) == REEVE_REJECTED);
  CHECK(strcmp(reeve_client_error_code(client), "invalid") == 0 && strstr(reeve_client_error(client), "array") != NULL);
  job = (struct reeve_job){.size = sizeof job, .argv = job.argv, .env = (const char *[]){"NAME", NULL}};
  CHECK(reeve_submit(client, &job, &status) == REEVE_INVALID && strstr(reeve_client_error(client), "env[0]") != NULL);
  CHECK(reeve_wait(client, "missing", NULL, NULL, &status) == REEVE_REJECTED);
  CHECK(strcmp(reeve_client_error_code(client), "not-found") == 0);
}

static void a_setting_without_an_effect_causes_a_warning(void) {
  struct reeve_job_status status = {.size = sizeof status};
  struct reeve_job job = {.size = sizeof job, .argv = (const char *[]){"true", NULL}, .same_rack = true};
  CHECK(reeve_submit(client, &job, &status) == 0 && reeve_wait(client, status.id, NULL, NULL, &status) == 0);
  CHECK(strstr(reeve_client_warnings(client), "no effect") != NULL);
  job.same_rack = false;
  CHECK(reeve_submit(client, &job, &status) == 0 && *reeve_client_warnings(client) == 0);
}

static void a_job_file_is_listed_in_pages_and_cancelled(void) {
  struct reeve_job_status status = {.size = sizeof status};
  CHECK(reeve_submit_file(client, "hold: true\ntasks: [{id: a, command: 'true', array: 0-2499}]", NULL, &status) == 0);
  CHECK(status.state == REEVE_PHASE_PENDING && status.total == 2500);
  CHECK(reeve_wait(client, status.id, stop, NULL, &status) == REEVE_STOPPED);
  CHECK(reeve_cancel(client, status.id, &status) == 0 && reeve_wait(client, status.id, NULL, NULL, &status) == 0);
  int cancelled = 0;
  CHECK(status.state == REEVE_PHASE_CANCELLED && reeve_tasks(client, status.id, REEVE_PHASE_ANY, count, &cancelled) == 0);
  CHECK(cancelled == 2500);
}

static void paths_and_links_that_lead_outside_are_left_out(void) {
  for (const char **path = (const char *[]){"../a", "/a", "a/../../b", "a//b", "a/", ".", "", NULL}; *path != NULL; path++) {
    CHECK(!file_can_be_copied(&(struct reeve_file){.path = *path, .kind = REEVE_FILE_REGULAR}));
  }
  struct reeve_file link = {.path = ".../.b", .kind = REEVE_FILE_LINK, .link_target = ".././c"};
  CHECK(file_can_be_copied(&link));
  for (const char **target = (const char *[]){"../..", "/etc", "", "c/../d", ".//.././../e", NULL}; *target != NULL; target++) {
    link.link_target = *target;
    CHECK(!file_can_be_copied(&link));
  }
}

static int add_bytes(const struct reeve_file *file, void *total) {
  *(int64_t *)total += file->bytes;
  return 0;
}

static void a_directory_is_uploaded_and_results_are_downloaded(void) {
  CHECK(system("d=$(printf %0120d 0); mkdir -p p/$d; cd p; seq 900000 >$d/in; ln -s $d/in in; echo ls >run; chmod +x run") == 0);
  const char *script = "./run && mkdir out && cp in run out && ln -s out/in near && ln -s .. far && touch $(seq 1001)";
  struct reeve_job job = {.size = sizeof job, .argv = (const char *[]){"sh", "-c", script, NULL}, .upload = "/"};
  struct reeve_job_status status = {.size = sizeof status};
  CHECK(reeve_submit(client, &job, &status) == REEVE_INVALID && strstr(reeve_client_error(client), "home") != NULL);
  job.upload = "missing";
  CHECK(reeve_submit(client, &job, &status) == REEVE_FILE_ERROR);
  job.upload = "p";
  CHECK(reeve_submit(client, &job, &status) == 0 && reeve_wait(client, status.id, NULL, NULL, &status) == 0 && status.completed);
  int64_t bytes = 0;
  CHECK(reeve_files(client, status.id, "0", "*/r*", add_bytes, &bytes) == 0 && bytes == 3);
  struct reeve_download_options download = {.size = sizeof download, .job = status.id, .task = "0", .to = "a/b"};
  size_t omitted;
  for (int i = 0; i < 2; i++) CHECK(reeve_download(client, &download, &omitted) == 0 && omitted == 1);
  CHECK(system("cmp p/in a/b/near && test -x a/b/out/run -a $(ls -A a/b | wc -l) = 1003 && echo mine >a/b/out/run") == 0);
  download.path = "out/run";
  CHECK(reeve_download(client, &download, NULL) == REEVE_FILE_ERROR && system("grep -q mine a/b/out/run") == 0);
  download.overwrite = true;
  CHECK(reeve_download(client, &download, NULL) == 0 && system("cmp p/run a/b/out/run") == 0);
  CHECK(system("rm -r a/b/out && ln -s .. a/b/out") == 0);
  CHECK(reeve_download(client, &download, NULL) == REEVE_FILE_ERROR && system("test ! -e a/run") == 0);
}

static void a_job_file_gets_the_files_that_git_does_not_ignore(void) {
  CHECK(system("git init -q g; cd g; git init -q sub; touch key gone sub/in; git add gone; rm gone; echo key >.gitignore") == 0);
  struct reeve_job_status status = {.size = sizeof status};
  CHECK(reeve_submit_file(client, "tasks: [{command: 'test -e sub/in -a ! -e key -a ! -e .git'}]", "g", &status) == 0);
  CHECK(reeve_wait(client, status.id, NULL, NULL, &status) == 0 && status.completed == 1);
}

static const ProtobufCServiceDescriptor *jobs = &reeve__api__v1__job_service__descriptor;

static void wrong_calls_of_methods_are_explained(void) {
  Reeve__Api__V1__GetJobRequest get = REEVE__API__V1__GET_JOB_REQUEST__INIT;
  get.job_id = "missing";
  ProtobufCMessage *job;
  CHECK(reeve_call(client, jobs, "GetJob", &get.base, &job) == REEVE_REJECTED && job == NULL);
  CHECK(strcmp(reeve_client_error_code(client), "not-found") == 0);
  CHECK(reeve_call(client, jobs, "get_job", &get.base, &job) == REEVE_INVALID);
  CHECK(reeve_call(client, jobs, "CancelJob", &get.base, &job) == REEVE_INVALID);
  for (unsigned i = 0; i < jobs->n_methods; i++) {
    CHECK(reeve_call(client, jobs, jobs->methods[i].name, NULL, &job) == REEVE_INVALID);
    CHECK(strstr(reeve_client_error(client), jobs->methods[i].input->c_name) != NULL);
  }
}

struct series {
  Reeve__Api__V1__CreateJobRequest request;
  int sent, completed;
};

static int next_job(const ProtobufCMessage **request, void *context) {
  struct series *series = context;
  if (series->completed < series->sent) return 0;
  *request = &series->request.base;
  return ++series->sent == 3 ? REEVE_ENDED : 0;
}

static int count_job(const ProtobufCMessage *job, void *series) {
  ((struct series *)series)->completed += ((const Reeve__Api__V1__Job *)job)->task_counts->completed;
  return 0;
}

static void requests_of_a_stream_can_wait_for_responses(void) {
  struct series series = {REEVE__API__V1__CREATE_JOB_REQUEST__INIT, 1, 0};
  series.request.job_file = "tasks: [{command: 'true'}]";
  CHECK(reeve_stream(client, jobs, "RunJobs", &series.request.base, next_job, count_job, &series) == 0 && series.completed == 3);
}

static void output_arrives_once_although_the_master_dies(void) {
  const char *script = "echo $GREETING; until [ -e go ]; do sleep 0.05; done; echo two; echo three >&2";
  struct reeve_job job = {
      .size = sizeof job, .id = "from-c", .argv = (const char *[]){"sh", "-c", script, NULL},
      .env = (const char *[]){"GREETING=one", NULL}, .resources = {.cpu_millis = 500, .memory = 100 << 20},
      .time_limit_micros = 600500000, .retries = 1, .priority = 7};
  struct reeve_job_status status = {.size = sizeof status};
  CHECK(reeve_submit(client, &job, &status) == 0 && strcmp(status.id, "from-c") == 0);
  CHECK(reeve_logs(client, status.id, "0", true, collect, "following") == 0);
  CHECK(strcmp(output[0], "one\ntwo\n") == 0 && strcmp(output[1], "three\n") == 0);
  CHECK(reeve_wait(client, status.id, NULL, NULL, &status) == 0 && status.state == REEVE_PHASE_COMPLETED);
}

static int stay_silent(const ProtobufCMessage **request, void *context) { return *request != NULL || context == NULL; }

static int lose_master(const ProtobufCMessage *response, void *subscriptions) {
  const Reeve__Api__V1__OpenSessionResponse *event = (const Reeve__Api__V1__OpenSessionResponse *)response;
  if (event->event_case != REEVE__API__V1__OPEN_SESSION_RESPONSE__EVENT_SUBSCRIBED) return 0;
  CHECK(++*(int *)subscriptions == 1);
  output_arrives_once_although_the_master_dies();
  return 0;
}

static void an_answered_stream_is_not_repeated(void) {
  Reeve__Api__V1__Subscribe subscribe = REEVE__API__V1__SUBSCRIBE__INIT;
  subscribe.framework_id = "session-from-c";
  Reeve__Api__V1__OpenSessionRequest request = REEVE__API__V1__OPEN_SESSION_REQUEST__INIT;
  request.request_case = REEVE__API__V1__OPEN_SESSION_REQUEST__REQUEST_SUBSCRIBE;
  request.subscribe = &subscribe;
  int subscriptions = 0;
  const ProtobufCServiceDescriptor *service = &reeve__api__v1__framework_service__descriptor;
  CHECK(reeve_stream(client, service, "OpenSession", &request.base, stay_silent, lose_master, &subscriptions) == REEVE_UNAVAILABLE);
  CHECK(subscriptions == 1);
}

static void the_master_that_has_answered_is_tried_first(void) {
  const char *master = client->cluster.addresses[0];
  char addresses[128];
  snprintf(addresses, sizeof addresses, "127.0.0.1:1,%s", master);
  struct reeve_client_options options = {.size = sizeof options, .addresses = addresses};
  struct reeve_job_status status = {.size = sizeof status};
  reeve_client *other;
  CHECK(reeve_client_open(&options, &other) == 0);
  CHECK(reeve_submit_file(other, "tasks: [{command: 'true'}]", NULL, &status) == 0);
  CHECK(other->cluster.address_count == 2 && strcmp(other->cluster.addresses[0], master) == 0);
  reeve_client_close(other);
}

int main(void) {
  struct reeve_client_options nowhere = {.size = sizeof nowhere, .addresses = "127.0.0.1:1", .outage_micros = 1};
  struct reeve_job_status status = {.size = sizeof status};
  CHECK(reeve_client_open(&nowhere, &client) == 0 && reeve_cancel(client, "a", &status) == REEVE_UNAVAILABLE);
  // A request that was never sent waits for a master, even if it isn't safe to repeat.
  Reeve__Api__V1__CreateJobRequest create = REEVE__API__V1__CREATE_JOB_REQUEST__INIT;
  ProtobufCMessage *job;
  CHECK(reeve_call(client, jobs, "RunJobs", &create.base, &job) == REEVE_UNAVAILABLE);
  CHECK(strstr(reeve_client_error(client), "no answer") != NULL);
  reeve_client_close(client);
  CHECK(reeve_client_open(NULL, &client) == 0);
  errors_name_the_field();
  a_setting_without_an_effect_causes_a_warning();
  the_master_that_has_answered_is_tried_first();
  a_job_file_is_listed_in_pages_and_cancelled();
  wrong_calls_of_methods_are_explained();
  requests_of_a_stream_can_wait_for_responses();
  an_answered_stream_is_not_repeated();
  paths_and_links_that_lead_outside_are_left_out();
  a_directory_is_uploaded_and_results_are_downloaded();
  a_job_file_gets_the_files_that_git_does_not_ignore();
  reeve_client_close(client);
}
