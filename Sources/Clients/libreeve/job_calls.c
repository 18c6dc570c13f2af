// The calls of reeve_client.h for jobs, tasks and output.
#define _GNU_SOURCE
#include <errno.h>
#include <grpc/support/alloc.h>
#include <grpc/support/string_util.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client.h"
#include "messages.h"
#include "reeve/api/v1/job_service.pb-c.h"
#include "reeve/api/v1/task_service.pb-c.h"
#include "upload.h"

// MARK: Jobs

/// Reads the umask from /proc, because umask(2) would change it for other threads. Returns 0 if it is unknown.
static int find_umask(int32_t *mask) {
  FILE *status = fopen("/proc/self/status", "re");
  if (status == NULL) return 0;
  unsigned value = 0;
  int is_found = 0;
  for (char line[256]; !is_found && fgets(line, sizeof line, status) != NULL;) is_found = sscanf(line, "Umask: %o", &value) == 1;
  fclose(status);
  *mask = (int32_t)value;
  return is_found;
}

struct job_reader {
  struct reeve_job_status *out;
  bool waits;
  int (*progress)(const struct reeve_job_status *, void *);
  void *context;
  char **warnings;  // gets those of a submission. NULL: another call
};

static int take_job(struct call *call, const ProtobufCMessage *message) {
  const Reeve__Api__V1__Job *job = (const Reeve__Api__V1__Job *)message;
  const struct job_reader *reader = call->context;
  const Reeve__Api__V1__TaskCounts none = REEVE__API__V1__TASK_COUNTS__INIT;
  const Reeve__Api__V1__TaskCounts *counts = job->task_counts == NULL ? &none : job->task_counts;
  *reader->out = (struct reeve_job_status){
      .size = reader->out->size, .state = (enum reeve_phase)job->state, .total = counts->total, .pending = counts->pending,
      .running = counts->running, .completed = counts->completed, .failed = counts->failed, .cancelled = counts->cancelled};
  snprintf(reader->out->id, sizeof reader->out->id, "%s", job->job_id);
  for (size_t i = 0; reader->warnings != NULL && i < job->n_option_warnings; i++) {
    char *earlier = *reader->warnings;
    gpr_asprintf(reader->warnings, "%s%s\n", text(earlier), job->option_warnings[i]);
    gpr_free(earlier);
  }
  call->is_complete = !reader->waits || job->end_time != NULL;
  return reader->progress != NULL && reader->progress(reader->out, reader->context) != 0 ? REEVE_STOPPED : 0;
}

static int call_for_job(reeve_client *client, const char *method, const ProtobufCMessage *request, struct job_reader reader) {
  if (reader.out == NULL || reader.out->size < sizeof *reader.out) {
    return client_fail(client, REEVE_INVALID, "out: invalid size; set it to sizeof (struct reeve_job_status)");
  }
  struct call call = {method, request, &reeve__api__v1__job__descriptor, take_job, false, &reader, UNTIL_COMPLETE, NULL};
  return client_call(client, &call);
}

int reeve_wait(
    reeve_client *client, const char *job, int (*progress)(const struct reeve_job_status *, void *), void *context,
    struct reeve_job_status *out) {
  Reeve__Api__V1__WatchJobRequest request = REEVE__API__V1__WATCH_JOB_REQUEST__INIT;
  request.job_id = text(job);
  return call_for_job(client, "/reeve.api.v1.JobService/WatchJob", &request.base, (struct job_reader){out, true, progress, context, NULL});
}

int reeve_cancel(reeve_client *client, const char *job, struct reeve_job_status *out) {
  Reeve__Api__V1__CancelJobRequest request = REEVE__API__V1__CANCEL_JOB_REQUEST__INIT;
  request.job_id = text(job);
  return call_for_job(client, "/reeve.api.v1.JobService/CancelJob", &request.base, (struct job_reader){.out = out});
}

// MARK: Submitting

/// Whether Reeve has set this value for the task in which we run. GeneratedVariables.swift describes the marks.
static bool is_generated(const char *name, size_t name_length, const char *value) {
  if (getenv("REEVE_GENERATED") == NULL) return false;
  char *marks, *with_value, *without_value;
  gpr_asprintf(&marks, " %s ", getenv("REEVE_GENERATED"));
  gpr_asprintf(&with_value, " %.*s:%s ", (int)name_length, name, value);
  gpr_asprintf(&without_value, " %.*s ", (int)name_length, name);
  bool is_marked = strstr(marks, with_value) != NULL || strstr(marks, without_value) != NULL;
  gpr_free(marks);
  gpr_free(with_value);
  gpr_free(without_value);
  return is_marked;
}

static bool is_inherited(const char *entry) {
  static const char *const prefixes[] = {
      "CONDA_PREFIX=", "LANG=", "LANGUAGE=", "LD_LIBRARY_PATH=", "PATH=", "PYTHONPATH=", "VIRTUAL_ENV=", "LC_"};
  for (size_t i = 0; i < sizeof prefixes / sizeof *prefixes; i++) {
    if (strncmp(entry, prefixes[i], strlen(prefixes[i])) != 0) continue;
    size_t length = strcspn(entry, "=");
    return entry[length] != 0 && !is_generated(entry, length, entry + length + 1);
  }
  return false;
}

static void *inherited_variables(size_t *count) {
  Reeve__Api__V1__TaskSpec__EnvEntry **variables = make_variables((const char *const *)environ, is_inherited, count);
  for (size_t i = 0; i < *count; i++) {
    if (strcmp(variables[i]->key, "PATH") != 0) continue;
    char *rest = variables[i]->value, *end = rest;
    for (char *part; (part = strsep(&rest, ":")) != NULL;) {
      if (is_generated("PATH", strlen("PATH"), part)) continue;
      while (*part != 0) *end++ = *part++;
      *end++ = ':';
    }
    end[end == variables[i]->value ? 0 : -1] = 0;
  }
  return variables;
}

static int create_job(reeve_client *client, Reeve__Api__V1__CreateJobRequest *request, struct reeve_job_status *out) {
  gpr_free(client->warnings);
  client->warnings = NULL;
  struct job_reader reader = {.out = out, .warnings = &client->warnings};
  return call_for_job(client, "/reeve.api.v1.JobService/CreateJob", &request->base, reader);
}

static int find_directory(reeve_client *client, char directory[PATH_MAX]) {
  if (getcwd(directory, PATH_MAX) != NULL) return 0;
  return client_fail(client, REEVE_INVALID, "can't read the current directory: %s; change to another", strerror(errno));
}

int reeve_submit_file(reeve_client *client, const char *file, const char *upload, struct reeve_job_status *out) {
  char directory[PATH_MAX];
  if (find_directory(client, directory) != 0) return REEVE_INVALID;
  Reeve__Api__V1__Submitter submitter;
  reeve__api__v1__submitter__init(&submitter);
  if (find_umask(&submitter.umask)) submitter.optional_umask_case = REEVE__API__V1__SUBMITTER__OPTIONAL_UMASK_UMASK;
  submitter.directory = directory;
  submitter.env = inherited_variables(&submitter.n_env);
  Reeve__Api__V1__CreateJobRequest request = REEVE__API__V1__CREATE_JOB_REQUEST__INIT;
  request.job_file = text(file);
  request.submitter = &submitter;
  struct strings uploads = {0};
  int status = upload_directory(client, upload, &uploads);
  submitter.uploads = uploads.items;
  submitter.n_uploads = uploads.count;
  if (status == 0) status = create_job(client, &request, out);
  strings_free(&uploads);
  free_variables(submitter.env);
  return status;
}

static int check_job(reeve_client *client, const struct reeve_job *job) {
  if (job == NULL || job->size < sizeof *job) {
    return client_fail(client, REEVE_INVALID, "size: invalid size; set it to sizeof (struct reeve_job)");
  }
  if (job->upload != NULL && *text(job->directory) != 0) {
    return client_fail(client, REEVE_INVALID, "upload: directory is also set; leave it out, because tasks start in the copy");
  }
  for (size_t i = 0, count = list_length(job->env); i < count; i++) {
    if (strchr(job->env[i], '=') != NULL) continue;
    return client_fail(client, REEVE_INVALID, "env[%zu]: invalid variable \"%s\"; write NAME=value", i, job->env[i]);
  }
  return 0;
}

int reeve_submit(reeve_client *client, const struct reeve_job *job, struct reeve_job_status *out) {
  char directory[PATH_MAX];
  if (check_job(client, job) != 0 || (job->directory == NULL && find_directory(client, directory) != 0)) return REEVE_INVALID;
  Reeve__Api__V1__TaskSpec task;
  reeve__api__v1__task_spec__init(&task);
  task.command = (char **)job->argv;
  task.n_command = list_length(job->argv);
  set_resources(&task, job->resources);
  if (job->nodes != 0) SET_OPTIONAL(&task, nodes, NODES, job->nodes);
  if (job->per_node != 0) SET_OPTIONAL(&task, per_node, PER_NODE, job->per_node);
  if (job->same_rack) SET_OPTIONAL(&task, same_rack, SAME_RACK, true);
  SET_OPTIONAL(&task, priority, PRIORITY, job->priority);
  SET_OPTIONAL(&task, directory, DIRECTORY, job->directory == NULL && job->upload == NULL ? directory : text(job->directory));
  if (find_umask(&task.umask)) task.optional_umask_case = REEVE__API__V1__TASK_SPEC__OPTIONAL_UMASK_UMASK;
  Reeve__Api__V1__ArraySpec array = REEVE__API__V1__ARRAY_SPEC__INIT;
  array.count = job->array;
  if (job->array != 0) task.array = &array;
  Reeve__Api__V1__RetryPolicy retry = REEVE__API__V1__RETRY_POLICY__INIT;
  retry.limit = job->retries;
  if (job->retries != 0) task.retry = &retry;
  Google__Protobuf__Duration limit = make_duration(job->time_limit_micros);
  if (job->time_limit_micros != 0) task.time_limit = &limit;
  task.env = make_variables(job->env, NULL, &task.n_env);
  task.inherited_env = inherited_variables(&task.n_inherited_env);

  Reeve__Api__V1__JobSpec spec = REEVE__API__V1__JOB_SPEC__INIT;
  spec.name = text(job->name);
  spec.role = text(job->role);
  spec.tasks = (Reeve__Api__V1__TaskSpec *[]){&task};
  spec.n_tasks = 1;
  Reeve__Api__V1__CreateJobRequest request = REEVE__API__V1__CREATE_JOB_REQUEST__INIT;
  request.spec = &spec;
  request.job_id = text(job->id);
  struct strings uploads = {0};
  int status = upload_directory(client, job->upload, &uploads);
  task.uploads = uploads.items;
  task.n_uploads = uploads.count;
  if (status == 0) status = create_job(client, &request, out);
  strings_free(&uploads);
  gpr_free(task.custom_resources);
  free_variables(task.env);
  free_variables(task.inherited_env);
  return status;
}

// MARK: Tasks

struct task_reader {
  int (*each)(const struct reeve_task_status *, void *);
  void *context;
  char *next_page;
};

static int take_tasks(struct call *call, const ProtobufCMessage *message) {
  const Reeve__Api__V1__ListTasksResponse *page = (const Reeve__Api__V1__ListTasksResponse *)message;
  struct task_reader *reader = call->context;
  call->is_complete = true;
  gpr_free(reader->next_page);
  reader->next_page = gpr_strdup(page->next_page_token);
  for (size_t i = 0; i < page->n_tasks; i++) {
    const Reeve__Api__V1__Task *task = page->tasks[i];
    struct reeve_task_status status = {
        .id = task->task_id, .state = (enum reeve_phase)task->state,
        .exit_code = task->optional_exit_code_case ? task->exit_code : -1,
        .signal = task->optional_signal_case ? task->signal : 0, .node = task->node};
    if (reader->each(&status, reader->context) != 0) return REEVE_STOPPED;
  }
  return 0;
}

int reeve_tasks(
    reeve_client *client, const char *job, enum reeve_phase state, int (*each)(const struct reeve_task_status *, void *),
    void *context) {
  if (job == NULL || *job == 0) return client_fail(client, REEVE_INVALID, "job: missing ID; pass the ID of a job");
  if (each == NULL) return client_fail(client, REEVE_INVALID, "each: missing callback; pass a function");
  Reeve__Api__V1__ListTasksRequest request = REEVE__API__V1__LIST_TASKS_REQUEST__INIT;
  request.job_id = text(job);
  request.states = (Reeve__Api__V1__TaskState[]){(Reeve__Api__V1__TaskState)state};
  request.n_states = state != REEVE_PHASE_ANY;
  struct task_reader reader = {each, context, NULL};
  int status;
  do {
    request.page_token = text(reader.next_page);
    struct call call = {
        "/reeve.api.v1.TaskService/ListTasks", &request.base, &reeve__api__v1__list_tasks_response__descriptor, take_tasks, false,
        &reader, UNTIL_COMPLETE, NULL};
    status = client_call(client, &call);
  } while (status == 0 && *reader.next_page != 0);
  gpr_free(reader.next_page);
  return status;
}

// MARK: Output

struct log_reader {
  reeve_client *client;
  int (*output)(const void *, size_t, bool, void *);
  void *context;
  char attempt[64];
  int64_t ends[2];  // the offsets up to which that attempt's output was reported: standard output, standard error
};

static int take_log(struct call *call, const ProtobufCMessage *message) {
  const Reeve__Api__V1__StreamLogsResponse *piece = (const Reeve__Api__V1__StreamLogsResponse *)message;
  struct log_reader *reader = call->context;
  call->is_complete = piece->task != NULL;
  if (*piece->warning != 0) return client_fail(reader->client, REEVE_UNAVAILABLE, "%s", piece->warning);
  if (piece->data.len == 0 || piece->offset < 0 || piece->offset > INT64_MAX / 2) return 0;
  if (strcmp(reader->attempt, piece->attempt_id) != 0) {
    snprintf(reader->attempt, sizeof reader->attempt, "%s", piece->attempt_id);
    reader->ends[0] = reader->ends[1] = 0;
  }
  bool is_stderr = piece->stream == REEVE__API__V1__LOG_STREAM__LOG_STREAM_STDERR;
  int64_t known = reader->ends[is_stderr] - piece->offset;
  size_t skipped = known > 0 ? (size_t)known : 0;
  if (skipped >= piece->data.len) return 0;
  reader->ends[is_stderr] = piece->offset + (int64_t)piece->data.len;
  return reader->output(piece->data.data + skipped, piece->data.len - skipped, is_stderr, reader->context) ? REEVE_STOPPED : 0;
}

int reeve_logs(
    reeve_client *client, const char *job, const char *task, bool follow, int (*output)(const void *, size_t, bool, void *),
    void *context) {
  if (output == NULL) return client_fail(client, REEVE_INVALID, "output: missing callback; pass a function");
  Reeve__Api__V1__StreamLogsRequest request = REEVE__API__V1__STREAM_LOGS_REQUEST__INIT;
  request.job_id = text(job);
  request.task_id = text(task);
  request.follow = follow;
  struct log_reader reader = {.client = client, .output = output, .context = context};
  struct call call = {
      "/reeve.api.v1.TaskService/StreamLogs", &request.base, &reeve__api__v1__stream_logs_response__descriptor, take_log, false,
      &reader, UNTIL_COMPLETE, NULL};
  return client_call(client, &call);
}
