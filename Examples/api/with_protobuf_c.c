// Submits an array, waits for it, and prints the output of its failed tasks. It needs libreeve and protobuf-c.
#include <reeve_client.h>
#include <stdio.h>

#include "reeve/api/v1/job_service.pb-c.h"
#include "reeve/api/v1/task_service.pb-c.h"

static const ProtobufCServiceDescriptor *jobs = &reeve__api__v1__job_service__descriptor;
static const ProtobufCServiceDescriptor *tasks = &reeve__api__v1__task_service__descriptor;

static int print_progress(const ProtobufCMessage *response, void *file) {
  const Reeve__Api__V1__TaskCounts *counts = ((const Reeve__Api__V1__Job *)response)->task_counts;
  return fprintf(file, "%d completed, %d failed\n", counts->completed, counts->failed) < 0;
}

static int print_output(const ProtobufCMessage *response, void *file) {
  ProtobufCBinaryData bytes = ((const Reeve__Api__V1__StreamLogsResponse *)response)->data;
  return bytes.len > 0 && fwrite(bytes.data, bytes.len, 1, file) != 1;
}

static int print_tasks(const ProtobufCMessage *response, void *client) {
  const Reeve__Api__V1__ListTasksResponse *page = (const Reeve__Api__V1__ListTasksResponse *)response;
  for (size_t i = 0; i < page->n_tasks; i++) {
    Reeve__Api__V1__StreamLogsRequest logs = REEVE__API__V1__STREAM_LOGS_REQUEST__INIT;
    logs.job_id = page->tasks[i]->job_id;
    logs.task_id = page->tasks[i]->task_id;
    printf("%s: ", logs.task_id);
    if (reeve_stream(client, tasks, "StreamLogs", &logs.base, NULL, print_output, stdout)) puts(reeve_client_error(client));
  }
  return 0;
}

static bool report(reeve_client *client, const Reeve__Api__V1__Job *job) {
  Reeve__Api__V1__WatchJobRequest watch = REEVE__API__V1__WATCH_JOB_REQUEST__INIT;
  Reeve__Api__V1__ListTasksRequest list = REEVE__API__V1__LIST_TASKS_REQUEST__INIT;
  watch.job_id = list.job_id = job->job_id;
  list.states = (Reeve__Api__V1__TaskState[]){REEVE__API__V1__TASK_STATE__TASK_STATE_FAILED};
  list.n_states = 1;
  return reeve_stream(client, jobs, "WatchJob", &watch.base, NULL, print_progress, stdout) ||
         reeve_stream(client, tasks, "StreamTasks", &list.base, NULL, print_tasks, client);
}

int main(void) {
  Reeve__Api__V1__ArraySpec array = REEVE__API__V1__ARRAY_SPEC__INIT;
  array.count = 5;
  Reeve__Api__V1__TaskSpec task;
  reeve__api__v1__task_spec__init(&task);
  task.task_id = "check";
  task.shell_command = "echo checking %{index}; test %{index} != 3";
  task.array = &array;
  Reeve__Api__V1__JobSpec spec = REEVE__API__V1__JOB_SPEC__INIT;
  spec.tasks = (Reeve__Api__V1__TaskSpec *[]){&task};
  spec.n_tasks = 1;
  Reeve__Api__V1__CreateJobRequest create = REEVE__API__V1__CREATE_JOB_REQUEST__INIT;
  create.spec = &spec;

  reeve_client *client;
  ProtobufCMessage *job = NULL;
  bool failed = reeve_client_open(NULL, &client) || reeve_call(client, jobs, "CreateJob", &create.base, &job) ||
                report(client, (Reeve__Api__V1__Job *)job);
  if (failed) fprintf(stderr, "%s\n", reeve_client_error(client));
  protobuf_c_message_free_unpacked(job, NULL);
  reeve_client_close(client);
  return failed;
}
