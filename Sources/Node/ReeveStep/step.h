// The client of a step: starts a runner on each node, and follows the ranks to their end.
#pragma once

#include "link.h"
#include "options.h"

/// Returns the wait status of the step: that of the rank that made it fail, or else the highest.
int step_run(struct step_options *options);

/// The second half of `step_run`. `links` has a runner for each node of the layout.
int step_follow(const struct step_options *options, struct link **links, int signals);
