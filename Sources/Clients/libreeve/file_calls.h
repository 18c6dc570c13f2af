// The calls of reeve_client.h for the files of tasks. Paths come from a task and its node, so they aren't trusted.
#pragma once

#include "reeve_client.h"

/// Whether a download creates an entry. It leaves out pipes, devices, and paths and links that lead out of the sandbox.
bool file_can_be_copied(const struct reeve_file *);
