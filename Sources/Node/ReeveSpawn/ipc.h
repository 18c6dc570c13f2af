// IPC namespaces, which hold System V objects and POSIX message queues.
#pragma once

#include <stdbool.h>
#include <sys/types.h>

struct ipc {
  int namespace;     // -1: none
  int queues;        // the directory of its message queues; -1: the kernel is too old to show it
  off_t empty_size;  // the size of this directory without queues
};

/// Reads the machine's limits for IPC objects. False: this process can't switch between IPC namespaces.
bool ipc_prepare(void);

/// Moves the calling thread into a new namespace with the machine's limits. False with errno: failure.
bool ipc_create(struct ipc *ipc);

/// Whether the namespace has no objects. Without `queues`, it may still have POSIX message queues.
bool ipc_is_empty(const struct ipc *ipc);

/// Frees the System V objects, and closes the descriptors. The kernel alone would free them some time later.
void ipc_remove(const struct ipc *ipc);
