// The variables and limits of ranks. The client chooses them, and the runner adapts them to its node.
#pragma once

#include <sys/resource.h>

#include "options.h"

/// Extends the list of the variables that clients don't pass on. GeneratedVariables.swift describes its marks.
void add_generated_mark(const char *mark);

/// Like `setenv`, but also marks the variable.
void generate_variable(const char *name, const char *value, bool replaces);

// MARK: In the client

/// Takes the variables that describe the job from the ancestors of this process, if a caller has removed them.
void environment_restore(void);

/// Gives this process the variables that all ranks share.
void environment_prepare(const struct step_options *options);

struct words environment_of_rank(const struct step_options *options, int node, int local_rank);

/// Scripts raise limits for their steps, as in `ulimit -s unlimited`.
struct limits {
  rlim_t soft[RLIM_NLIMITS];
};

struct limits limits_read(void);

// MARK: In the runner

/// Takes the variables of a client on another member, except those that describe the node.
void environment_adopt(struct words variables, int origin);

/// Sets the variables of `environment_of_rank`.
void environment_enter(struct words variables);

void limits_apply(const struct limits *limits);
