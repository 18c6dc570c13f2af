// Chooses the nodes, ranks and GPUs of a step.
#pragma once

#include "options.h"

struct step_node {
  int member, rank_count;
  int *ranks;
  int gpu_count, *gpus;  // positions among the GPUs of the member. None: the step sees all
};

extern struct layout {
  int id, size, node_count, gpus_per_rank;
  struct step_node *nodes;
  int *node_of_rank;
} layout;

/// Waits until other steps leave enough CPUs and GPUs. They are in use until this process ends.
void layout_choose(const struct step_options *options);
