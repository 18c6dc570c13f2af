// The request for a step, and the command line of srun.
#pragma once

#include "frame.h"
#include "system.h"

/// Zero and NULL mean that a value isn't given.
struct step_options {
  char **command;
  int flags;
  int size, per_node, node_count, node_count_max, first_node;
  const char *included_nodes, *excluded_nodes;
  int cpus_per_rank, gpus_per_rank, gpus_per_node, gpus;
  const char *job, *directory, *exports;
  const char *input, *output, *error;
  int input_rank;
  int64_t time_seconds;
  int wait_seconds;    // the time that ranks may outlive the first one to end
  bool is_whole_task;  // the step of --per-node
  bool has_terminal;   // for rank 0
  bool exits_with_errno;  // if the program can't start, as in Slurm
  bool is_cyclic, shares_gpus, overlaps, overcommits, ends_together, has_labels, appends, is_unbuffered, keeps_counts;
};

struct step_options options_read(int count, char **arguments);
