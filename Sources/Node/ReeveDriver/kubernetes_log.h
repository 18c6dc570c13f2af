// Copies the log of a pod to standard output. Each byte is written once, although a new request repeats earlier lines.
#pragma once

#include "kubernetes_api.h"

/// Requests the rest of the log. With `follows`, the response lasts until the container ends.
void kubernetes_log_open(struct http_stream *log, const char *pod_name, bool follows);

/// Receives more of the log, and writes its new part.
void kubernetes_log_copy(struct http_stream *log);
