// Tells a mount that can't work, which is the user's error, from a failure of the engine.
#pragma once

#include <stdnoreturn.h>

#include "settings.h"

/// Fails with `could-not-start`. `problem` is an error of the system or of an engine. Known ones are put into plain words.
noreturn void fail_to_mount(const struct task_mount *mount, const char *problem);

/// Fails in the same way if the error of an engine is about the target of a mount that the user has requested.
void fail_if_about_mount(const char *message);
