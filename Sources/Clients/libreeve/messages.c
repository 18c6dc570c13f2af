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

struct reeve_resources offer_shape(const Reeve__Api__V1__Offer *offer) {
  const Reeve__Api__V1__Resources *size = offer->resources;
  return (struct reeve_resources){(int64_t)(size->cpus * 1000 + 0.5), size->memory_bytes, size->disk_bytes};
}
