// Gives each task its own /dev/shm, in a mount namespace. That needs root.
//
// Creating and removing a namespace costs more than starting a process. A namespace is therefore reused if its task has
// left nothing in it, and if no file system was mounted or unmounted meanwhile.
#pragma once

#include <stdbool.h>

struct shared_memory;

/// Returns a descriptor that has the event EPOLLPRI when `shared_memory_drop_outdated` has work. -1: there is none.
int shared_memory_prepare(void);

/// Returns a namespace with an empty /dev/shm. NULL: the machine can't provide one.
struct shared_memory *shared_memory_take(void);

/// The descriptor for setns(2).
int shared_memory_namespace(const struct shared_memory *memory);

/// Takes back the namespace of a task whose processes are gone, and sets `*owner` to NULL.
/// False: call again, because the kernel is still freeing the task's files.
bool shared_memory_give_back(struct shared_memory **owner);

/// Removes the idle namespaces after a change of the machine's mounts. Otherwise they would keep unmounted disks busy.
void shared_memory_drop_outdated(void);
