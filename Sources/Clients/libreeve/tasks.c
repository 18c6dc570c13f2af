#include "tasks.h"

#include <grpc/support/alloc.h>
#include <string.h>

#include "session.h"

/// Returns task `i`. The first task's `size` is the stride, because a later version of the struct may be larger.
static const struct reeve_task *task_at(const struct reeve_task *tasks, size_t i) {
  return (const struct reeve_task *)(const void *)((const char *)tasks + i * tasks->size);
}

// MARK: Checks
//
// The master validates all other values, because its rules may have changed since this library was built.

static int check_task(reeve *r, const struct reeve_task *task, size_t i) {
  if (task->id == NULL || *task->id == 0) {
    return fail(r, REEVE_INVALID, "tasks[%zu].id: it is empty; use 1 to 256 printable characters, such as \"point-7\"", i);
  }
  if (list_length(task->argv) == 0 && task->image == NULL) {
    return fail(r, REEVE_INVALID, "tasks[%zu].argv: the command is empty; give a program and its arguments, then NULL", i);
  }
  // An unknown value of an enum would end the session.
  if ((unsigned)task->on_node_loss > REEVE_FAIL) {
    return fail(
        r, REEVE_INVALID, "tasks[%zu].on_node_loss: invalid value %d; use REEVE_REQUEUE, REEVE_WAIT or REEVE_FAIL", i,
        (int)task->on_node_loss);
  }
  for (size_t j = 0; j < list_length(task->env); j++) {
    const char *equals = strchr(task->env[j], '=');
    if (equals == NULL || equals == task->env[j]) {
      return fail(r, REEVE_INVALID, "tasks[%zu].env[%zu]: \"%s\" is not NAME=value", i, j, task->env[j]);
    }
  }
  return 0;
}

static int check_tasks(reeve *r, const struct reeve_task *tasks, size_t count) {
  if (count == 0) return fail(r, REEVE_INVALID, "tasks: there is none; accept with at least one, or decline the offers");
  for (size_t i = 0; i < count; i++) {
    const struct reeve_task *task = task_at(tasks, i);
    if (task->size < sizeof *task || task->size != tasks->size) {
      return fail(r, REEVE_INVALID, "tasks[%zu].size: %zu; set it to sizeof (struct reeve_task)", i, task->size);
    }
    int status = check_task(r, task, i);
    if (status != 0) return status;
  }
  return 0;
}

// MARK: Messages

static Reeve__Api__V1__TaskSpec *make_spec(const struct reeve_task *task) {
  struct {
    Reeve__Api__V1__TaskSpec spec;
    Reeve__Api__V1__RetryPolicy retry;
    Google__Protobuf__Duration time_limit, grace_period;
  } *parts = gpr_malloc(sizeof *parts);
  Reeve__Api__V1__TaskSpec *spec = &parts->spec;
  reeve__api__v1__task_spec__init(spec);
  spec->task_id = text(task->id);
  spec->command = (char **)task->argv;
  spec->n_command = list_length(task->argv);
  spec->env = make_variables(task->env, NULL, &spec->n_env);
  spec->secrets = (char **)task->secrets;
  spec->n_secrets = list_length(task->secrets);
  spec->inputs = (char **)task->inputs;
  spec->n_inputs = list_length(task->inputs);
  spec->outputs = (char **)task->outputs;
  spec->n_outputs = list_length(task->outputs);
  set_resources(spec, task->resources);
  if (task->per_node != 0) SET_OPTIONAL(spec, per_node, PER_NODE, task->per_node);
  if (task->priority != 0) SET_OPTIONAL(spec, priority, PRIORITY, task->priority);
  if (task->directory != NULL) SET_OPTIONAL(spec, directory, DIRECTORY, text(task->directory));
  if (task->image != NULL) SET_OPTIONAL(spec, image, IMAGE, text(task->image));
  if (task->driver != NULL) SET_OPTIONAL(spec, driver, DRIVER, text(task->driver));
  spec->on_node_loss = REEVE__API__V1__NODE_LOSS_ACTION__NODE_LOSS_ACTION_REQUEUE + task->on_node_loss;
  parts->time_limit = make_duration(task->time_limit_micros);
  if (task->time_limit_micros != 0) spec->time_limit = &parts->time_limit;
  parts->grace_period = make_duration(task->grace_micros < 0 ? 0 : task->grace_micros);
  if (task->grace_micros != 0) spec->grace_period = &parts->grace_period;
  reeve__api__v1__retry_policy__init(&parts->retry);
  parts->retry.limit = task->retries;
  if (task->retries != 0) spec->retry = &parts->retry;
  return spec;
}

int tasks_convert(reeve *r, Reeve__Api__V1__AcceptOffers *accept, const struct reeve_task *tasks, size_t count) {
  int status = check_tasks(r, tasks, count);
  if (status != 0) return status;
  accept->tasks = gpr_malloc(count * sizeof *accept->tasks);
  accept->n_tasks = count;
  for (size_t i = 0; i < count; i++) accept->tasks[i] = make_spec(task_at(tasks, i));
  return 0;
}

void tasks_free(Reeve__Api__V1__AcceptOffers *accept) {
  for (size_t i = 0; i < accept->n_tasks; i++) {
    free_variables(accept->tasks[i]->env);
    gpr_free(accept->tasks[i]->custom_resources);
    gpr_free(accept->tasks[i]);
  }
  gpr_free(accept->tasks);
}
