#include "messages.h"

#include <grpc/support/alloc.h>
#include <grpc/support/string_util.h>
#include <string.h>

/// protobuf-c makes a type for each map. All maps of strings have the same layout and encoding, so one type serves them.
typedef Reeve__Api__V1__TaskSpec__EnvEntry variable;

size_t list_length(const char *const *list) {
  size_t count = 0;
  while (list != NULL && list[count] != NULL) count++;
  return count;
}

void *make_variables(const char *const *entries, bool (*filter)(const char *), size_t *count) {
  size_t length = list_length(entries);
  variable **variables = gpr_zalloc((length + 1) * sizeof *variables);
  *count = 0;
  for (size_t i = 0; i < length; i++) {
    if (filter != NULL && !filter(entries[i])) continue;
    variable *one = variables[(*count)++] = gpr_malloc(sizeof *one);
    reeve__api__v1__task_spec__env_entry__init(one);
    one->key = gpr_strdup(entries[i]);
    one->value = strchr(one->key, '=');
    *one->value++ = 0;
  }
  return variables;
}

void free_variables(void *list) {
  for (variable **one = list; *one != NULL; one++) {
    gpr_free((*one)->key);
    gpr_free(*one);
  }
  gpr_free(list);
}

Google__Protobuf__Duration make_duration(int64_t micros) {
  Google__Protobuf__Duration duration = GOOGLE__PROTOBUF__DURATION__INIT;
  duration.seconds = micros / 1000000;
  duration.nanos = (int32_t)(micros % 1000000 * 1000);
  return duration;
}

void *make_amounts(const struct reeve_amount *amounts, size_t *count) {
  *count = 0;
  while (amounts != NULL && amounts[*count].name != NULL) ++*count;
  // The entries follow their pointers.
  Reeve__Api__V1__TaskSpec__CustomResourcesEntry **list = gpr_malloc(*count * (sizeof *list + sizeof **list));
  for (size_t i = 0; i < *count; i++) {
    list[i] = i == 0 ? (void *)(list + *count) : list[i - 1] + 1;
    reeve__api__v1__task_spec__custom_resources_entry__init(list[i]);
    list[i]->key = text(amounts[i].name);
    list[i]->value = amounts[i].amount;
  }
  return list;
}

static int64_t reserved(int64_t amount) { return amount == REEVE_NONE ? 0 : amount; }

void set_resources(Reeve__Api__V1__TaskSpec *task, struct reeve_resources size) {
  if (size.cpu_millis != 0) SET_OPTIONAL(task, cpus, CPUS, (double)size.cpu_millis / 1000);
  if (size.memory != 0) SET_OPTIONAL(task, memory_bytes, MEMORY_BYTES, reserved(size.memory));
  if (size.disk != 0) SET_OPTIONAL(task, disk_bytes, DISK_BYTES, reserved(size.disk));
  if (size.gpu_millis != 0) SET_OPTIONAL(task, gpus, GPUS, (double)reserved(size.gpu_millis) / 1000);
  task->custom_resources = make_amounts(size.custom, &task->n_custom_resources);
}
