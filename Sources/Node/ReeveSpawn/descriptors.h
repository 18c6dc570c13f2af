// Keeps a few file descriptors free. Each task holds some, so a low `ulimit -n` limits the number of running tasks.
#pragma once

#include <stdbool.h>

/// Closes idle slots until the reserve is free. False: running tasks hold too many descriptors for another start.
bool descriptors_restore_reserve(void);
