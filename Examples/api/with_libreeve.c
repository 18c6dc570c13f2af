// Submits an array, follows it, and prints the output of its failed tasks. It needs libreeve.
#include <reeve_client.h>
#include <stdio.h>

static reeve_client *client;

static int print_progress(const struct reeve_job_status *job, void *context) {
  (void)context;
  return printf("%d of %d tasks have ended\n", job->total - job->pending - job->running, job->total) < 0;
}

static int print_output(const void *bytes, size_t length, bool is_stderr, void *context) {
  (void)context;
  return fwrite(bytes, 1, length, is_stderr ? stderr : stdout) != length;
}

static int print_task(const struct reeve_task_status *task, void *job) {
  printf("%s failed with exit code %d:\n", task->id, task->exit_code);
  if (reeve_logs(client, job, task->id, false, print_output, NULL) != 0) puts(reeve_client_error(client));
  return 0;
}

int main(void) {
  const char *command[] = {"sh", "-c", "echo part %{index}; test %{index} -ne 3", NULL};
  struct reeve_job job = {.size = sizeof job, .argv = command, .array = 10};
  struct reeve_job_status status = {.size = sizeof status};
  bool failed = reeve_client_open(NULL, &client) || reeve_submit(client, &job, &status) ||
                reeve_wait(client, status.id, print_progress, NULL, &status) ||
                reeve_tasks(client, status.id, REEVE_PHASE_FAILED, print_task, status.id);
  fputs(reeve_client_warnings(client), stderr);
  if (failed) fprintf(stderr, "%s\n", reeve_client_error(client));
  reeve_client_close(client);
  return failed;
}
