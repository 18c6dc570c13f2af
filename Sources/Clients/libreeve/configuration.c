#define _GNU_SOURCE
#include "configuration.h"

#include <ctype.h>
#include <errno.h>
#include <grpc/support/alloc.h>
#include <grpc/support/string_util.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "reeve.h"

/// Removes white space and quotes around a text, in place.
static char *unquote(char *text) {
  while (isspace((unsigned char)*text)) text++;
  size_t length = strlen(text);
  while (length > 0 && isspace((unsigned char)text[length - 1])) length--;
  if (length >= 2 && strchr("\"'", *text) != NULL && text[length - 1] == *text) {
    text++;
    length -= 2;
  }
  text[length] = 0;
  return text;
}

/// Returns false if the key is unknown or repeated, or if a path is relative.
static bool set_key(struct configured_cluster *found, const char *key, const char *value, const char *home) {
  char **place = NULL;
  if (strcmp(key, "address") == 0) place = &found->address;
  if (strcmp(key, "tokenFile") == 0) place = &found->token_file;
  if (strcmp(key, "data") == 0) place = &found->data;
  if (place == NULL || *place != NULL) return false;
  bool is_in_home = strncmp(value, "~/", 2) == 0;
  gpr_asprintf(place, "%s%s", is_in_home ? home : "", value + is_in_home);
  return place == &found->address || **place == '/';
}

/// Reads up to the end of the cluster's entry. Returns the number of a wrong line, or 0.
static int read_entry(FILE *file, struct configured_cluster *found, bool *is_found, const char *name, const char *home) {
  char *line = NULL;
  size_t capacity = 0, name_depth = 0;
  int wrong = 0;
  for (int number = 1; wrong == 0 && getline(&line, &capacity, file) >= 0; number++) {
    char *comment = strstr(line, " #");
    if (comment != NULL) *comment = 0;
    if (*line == '#' || line[strspn(line, " \t\r\n")] == 0) continue;
    size_t depth = strspn(line, " ");
    char *value = line + depth, *key = strsep(&value, ":");
    if (name_depth == 0) name_depth = depth;
    if (depth <= name_depth && *is_found) break;
    if (value == NULL) {
      wrong = number;
    } else if (depth <= name_depth) {
      if (*unquote(value) != 0 || (depth == 0 && strcmp(key, "clusters") != 0)) wrong = number;
      *is_found = depth > 0 && strcmp(key, name) == 0;
    } else if (*is_found && !set_key(found, key, unquote(value), home)) {
      wrong = number;
    }
  }
  free(line);
  return wrong;
}

int configuration_find(struct configured_cluster *found, const char *path, const char *name, const char *home, char *why,
                       size_t why_size) {
  *found = (struct configured_cluster){0};
  FILE *file = fopen(path, "re");
  if (file == NULL && errno != ENOENT && errno != ENOTDIR) {
    snprintf(why, why_size, "cannot read \"%s\" (%s)", path, strerror(errno));
    return REEVE_INVALID;
  }
  bool is_found = false;
  int wrong = file == NULL ? 0 : read_entry(file, found, &is_found, name, home), result = REEVE_INVALID;
  if (file != NULL) fclose(file);
  if (wrong != 0) {
    snprintf(why, why_size, "%s, line %d: unexpected line; run `reeve clusters` to check the file", path, wrong);
  } else if (!is_found) {
    snprintf(why, why_size, "REEVE_CLUSTER: cluster \"%s\" not found; list your clusters with `reeve clusters`", name);
    result = REEVE_UNAVAILABLE;
  } else if ((found->token_file == NULL) == (found->data == NULL)) {
    snprintf(why, why_size, "%s: cluster \"%s\" needs either tokenFile or data", path, name);
  } else {
    return 0;
  }
  configuration_free(found);
  return result;
}

void configuration_free(struct configured_cluster *found) {
  gpr_free(found->address);
  gpr_free(found->token_file);
  gpr_free(found->data);
  *found = (struct configured_cluster){0};
}
