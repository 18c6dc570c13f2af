// The frames from a runner to the client of a step, with the output and the PMI requests of its ranks.
#define _GNU_SOURCE
#include "ReeveStep/gang.h"
#include "ReeveStep/layout.h"
#include "ReeveStep/output.h"
#include "ReeveStep/step.h"
#include "harness.h"

static struct step_node nodes[] = {{.rank_count = 2, .ranks = (int[]){0, 1}}};
struct layout layout = {.size = 2, .node_count = 1, .nodes = nodes, .node_of_rank = (int[]){0, 0}};

void fuzz(const uint8_t *, size_t size) {
  gang_create(0, 1);
  struct step_options options = {.has_labels = size % 2 == 0, .ends_together = true};
  output_open(&options);
  dup2(input_socket(), STDIN_FILENO);
  step_follow(&options, (struct link *[]){link_open(input_socket(), LINK_LOCAL)}, -1);
}
