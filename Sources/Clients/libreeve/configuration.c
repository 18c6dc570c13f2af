#define _GNU_SOURCE
#include "configuration.h"

#include <errno.h>
#include <grpc/support/alloc.h>
#include <grpc/support/string_util.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <yaml.h>

#include "reeve.h"

// Limits the recursion for mappings that merge others with `<<`.
#define MERGE_DEPTH_MAX 64

struct reader {
  yaml_document_t document;
  bool *is_visited;   // for each node, during one search. An alias can form a cycle
  char problem[256];  // a mistake, with its line. Empty: none
};

static bool is_null(const yaml_node_t *node) {
  if (node == NULL) return true;
  if (node->type != YAML_SCALAR_NODE || node->data.scalar.style != YAML_PLAIN_SCALAR_STYLE) return false;
  const char *text = (const char *)node->data.scalar.value;
  return *text == 0 || strcmp(text, "~") == 0 || strcasecmp(text, "null") == 0;
}

/// Returns the text of a scalar. Empty: the node is a collection, or has a NUL byte.
static const char *text_of(const yaml_node_t *node) {
  if (node->type != YAML_SCALAR_NODE) return "";
  const char *text = (const char *)node->data.scalar.value;
  return strlen(text) == node->data.scalar.length ? text : "";
}

static void report(struct reader *reader, const yaml_node_t *node, const char *problem) {
  if (*reader->problem != 0) return;
  const char *format = node->type == YAML_SCALAR_NODE ? "line %zu: %s \"%s\"" : "line %zu: %s%s";
  snprintf(reader->problem, sizeof reader->problem, format, node->start_mark.line + 1, problem, text_of(node));
}

static bool is_among(const char *key, const char *const *keys) {
  while (*keys != NULL && strcmp(*keys, key) != 0) keys++;
  return *keys != NULL;
}

static yaml_node_t *search(struct reader *reader, yaml_node_t *node, const char *key, const char *const *known, int depth) {
  yaml_document_t *document = &reader->document;
  if (is_null(node) || reader->is_visited[node - document->nodes.start]) return NULL;
  reader->is_visited[node - document->nodes.start] = true;
  yaml_node_t *found = NULL, *merged = NULL;
  if (depth > MERGE_DEPTH_MAX) {
    report(reader, node, "too many levels of <<");
  } else if (node->type == YAML_SEQUENCE_NODE && depth > 0) {
    for (yaml_node_item_t *item = node->data.sequence.items.start; !found && item < node->data.sequence.items.top; item++) {
      found = search(reader, yaml_document_get_node(document, *item), key, known, depth + 1);
    }
  } else if (node->type == YAML_MAPPING_NODE) {
    for (yaml_node_pair_t *pair = node->data.mapping.pairs.start; pair < node->data.mapping.pairs.top; pair++) {
      const yaml_node_t *name = yaml_document_get_node(document, pair->key);
      yaml_node_t **value = strcmp(text_of(name), "<<") == 0 ? &merged : strcmp(text_of(name), key) == 0 ? &found : NULL;
      if (value == NULL && known != NULL && !is_among(text_of(name), known)) report(reader, name, "unknown key");
      if (value == NULL) continue;
      if (*value != NULL) report(reader, name, "repeated key");
      *value = yaml_document_get_node(document, pair->value);
    }
  } else {
    report(reader, node, "invalid settings");
  }
  return found != NULL ? found : search(reader, merged, key, known, depth + 1);
}

/// Returns the value of a key in a mapping, or in those that it merges. NULL: it has none, or the mapping is NULL.
/// `known` lists the allowed keys, then NULL. NULL: all.
static yaml_node_t *find_value(struct reader *reader, yaml_node_t *mapping, const char *key, const char *const *known) {
  reader->is_visited = gpr_zalloc((size_t)(reader->document.nodes.top - reader->document.nodes.start) * sizeof(bool));
  yaml_node_t *value = search(reader, mapping, key, known, 0);
  gpr_free(reader->is_visited);
  return value;
}

/// Returns whether the document has the cluster.
static bool read_cluster(struct reader *reader, struct configured_cluster *found, const char *name, const char *home) {
  yaml_node_t *root = yaml_document_get_root_node(&reader->document);
  yaml_node_t *clusters = find_value(reader, root, "clusters", (const char *[]){"clusters", NULL});
  yaml_node_t *cluster = find_value(reader, clusters, name, NULL);
  const char *keys[] = {"address", "tokenFile", "data", NULL};
  char **values[] = {&found->address, &found->token_file, &found->data};
  for (size_t i = 0; keys[i] != NULL; i++) {
    const yaml_node_t *node = find_value(reader, cluster, keys[i], keys);
    if (node == NULL) continue;
    bool is_in_home = strncmp(text_of(node), "~/", 2) == 0;
    gpr_asprintf(values[i], "%s%s", is_in_home ? home : "", text_of(node) + is_in_home);
    if (values[i] != &found->address && **values[i] != '/') report(reader, node, "invalid path");
    if (is_null(node) || **values[i] == 0) report(reader, node, "invalid address");
  }
  return cluster != NULL;
}

/// Returns whether the file has the cluster. If its syntax is wrong, `reader->problem` is set.
static bool read_file(struct reader *reader, FILE *file, struct configured_cluster *found, const char *name, const char *home) {
  yaml_parser_t parser;
  if (!yaml_parser_initialize(&parser)) abort();
  yaml_parser_set_input_file(&parser, file);
  bool is_found = false;
  if (yaml_parser_load(&parser, &reader->document)) {
    is_found = read_cluster(reader, found, name, home);
    yaml_document_delete(&reader->document);
  }
  if (parser.problem == NULL && yaml_parser_load(&parser, &reader->document)) {
    if (yaml_document_get_root_node(&reader->document) != NULL) {
      snprintf(reader->problem, sizeof reader->problem, "line %zu: second document", reader->document.start_mark.line + 1);
    }
    yaml_document_delete(&reader->document);
  }
  if (parser.problem != NULL) {
    snprintf(reader->problem, sizeof reader->problem, "line %zu: invalid YAML (%s)", parser.problem_mark.line + 1, parser.problem);
  }
  yaml_parser_delete(&parser);
  return is_found;
}

int configuration_find(struct configured_cluster *found, const char *path, const char *name, const char *home, char *why,
                       size_t why_size) {
  *found = (struct configured_cluster){0};
  FILE *file = fopen(path, "re");
  if (file == NULL && errno != ENOENT && errno != ENOTDIR) {
    snprintf(why, why_size, "cannot read \"%s\" (%s)", path, strerror(errno));
    return REEVE_INVALID;
  }
  struct reader reader = {0};
  bool is_found = file != NULL && read_file(&reader, file, found, name, home);
  if (file != NULL) fclose(file);
  int result = REEVE_INVALID;
  if (*reader.problem != 0) {
    snprintf(why, why_size, "%s, %s; run `reeve clusters` to check the file", path, reader.problem);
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
