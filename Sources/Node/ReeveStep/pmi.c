#define _GNU_SOURCE
#include "pmi.h"

#include <search.h>

#include "layout.h"

#define VALUE_BYTES_MAX 1024

struct pair {
  char *key, *value;
};

static void *store;
static uint32_t store_id;
static int waiting_count;

static int compare_pairs(const void *left, const void *right) {
  return strcmp(((const struct pair *)left)->key, ((const struct pair *)right)->key);
}

static void store_value(const char *key, char *value) {
  struct pair *pair = zeroed(1, sizeof *pair);
  pair->key = formatted("%s", key);
  struct pair **stored = tsearch(pair, &store, compare_pairs);
  if (stored == NULL) fail("out of memory; request more for the task");
  (*stored)->value = value;
}

/// Lists (first node, nodes, ranks on each). MPICH repeats the list until all ranks have a node.
static char *process_mapping(void) {
  int nodes = layout.node_count, each = layout.size / nodes, larger = layout.size % nodes;
  if (layout.node_of_rank[nodes - 1] == nodes - 1) return formatted("(vector,(0,%d,1))", nodes);
  if (larger == 0) return formatted("(vector,(0,%d,%d))", nodes, each);
  return formatted("(vector,(0,%d,%d),(%d,%d,%d))", larger, each + 1, larger, nodes - larger, each);
}

/// Copies the value behind a label such as ` key=`.
static char *field(const char *request, const char *label, const char *terminators) {
  const char *start = strstr(request, label);
  start = start != NULL ? start + strlen(label) : "";
  return formatted("%.*s", (int)strcspn(start, terminators), start);
}

static char *answer_query(const char *command, char *key, const char *request) {
  if (is_equal(command, "get_maxes")) return formatted("cmd=maxes rc=0 kvsname_max=256 keylen_max=64 vallen_max=%d\n", VALUE_BYTES_MAX);
  if (is_equal(command, "get_appnum")) return formatted("cmd=appnum rc=0 appnum=0\n");
  if (is_equal(command, "get_my_kvsname")) return formatted("cmd=my_kvsname rc=0 kvsname=kvs_%u_0\n", store_id);
  if (is_equal(command, "get_universe_size")) return formatted("cmd=universe_size rc=0 size=%d\n", layout.size);
  if (is_equal(command, "put")) {
    store_value(key, field(request, " value=", ""));
    return formatted("cmd=put_result rc=0 msg=success\n");
  }
  if (!is_equal(command, "get")) return NULL;
  struct pair **found = tfind(&(struct pair){.key = key}, &store, compare_pairs);
  if (found == NULL) return formatted("cmd=get_result rc=-1 msg=not_found value=unknown\n");
  return formatted("cmd=get_result rc=0 msg=success value=%s\n", (*found)->value);
}

struct pmi_result pmi_handle(const char *request) {
  if (store == NULL) {
    // Libraries name their shared memory by it.
    store_id = random_number() >> 1;
    store_value("PMI_process_mapping", process_mapping());
  }
  char *command = field(request, "cmd=", " "), *key = field(request, " key=", " ");
  struct pmi_result result = {.event = PMI_UNSUPPORTED};
  if (is_equal(command, "init") && strstr(request, " pmi_version=1") != NULL) {
    result = (struct pmi_result){PMI_INITIALIZED, 0, formatted("cmd=response_to_init pmi_version=1 pmi_subversion=1 rc=0\n")};
  } else if (is_equal(command, "finalize")) {
    result = (struct pmi_result){PMI_FINALIZED, 0, formatted("cmd=finalize_ack\n")};
  } else if (is_equal(command, "abort")) {
    result = (struct pmi_result){PMI_ABORTED, atoi(field(request, " exitcode=", " ")), NULL};
  } else if (is_equal(command, "barrier_in")) {
    waiting_count = (waiting_count + 1) % layout.size;
    result = (struct pmi_result){PMI_BARRIER, 0, waiting_count == 0 ? formatted("cmd=barrier_out\n") : NULL};
  } else if ((result.answer = answer_query(command, key, request)) != NULL) {
    result.event = PMI_ANSWERED;
  }
  free(command);
  free(key);
  return result;
}
