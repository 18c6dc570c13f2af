// Writes the output of ranks in whole lines, to the streams of the client or to files.
#pragma once

#include "options.h"

void output_open(const struct step_options *options);

/// `stream` is STDOUT_FILENO or STDERR_FILENO.
int output_file(int rank, int stream);
void output_write(int rank, int stream, const char *bytes, size_t length);

/// Writes the last lines of a rank, even without a line break.
void output_flush(int rank);
