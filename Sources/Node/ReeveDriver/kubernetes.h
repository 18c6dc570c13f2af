// The driver `kubernetes`, which runs each task as a pod.
#pragma once

#include "driver.h"

extern const struct driver kubernetes_driver;

/// Creates the task's pod, and follows it to its end.
int kubernetes_run(const char *image, char **command);
