// Gives each task its own IPC namespace, and a mount namespace with its own /dev/shm. That needs root.
//
// Creating and removing them costs more than starting a process. They are therefore reused if their task has left
// nothing in them, and if no file system was mounted or unmounted meanwhile.
// They never pass to another user, because a descriptor of /dev/shm can outlive its task.
#pragma once

#include <stdbool.h>
#include <stdint.h>

struct namespaces;

/// Returns a descriptor that has the event EPOLLPRI when `namespaces_drop_outdated` has work. -1: there is none.
int namespaces_prepare(void);

bool namespaces_can_separate_ipc(void);

/// Returns empty namespaces for a task of `user`. NULL: the machine can't provide any.
struct namespaces *namespaces_take(uint32_t user, bool own_shm);

/// The descriptors for setns(2). `set` may be NULL. -1: the task shares this namespace with the supervisor.
int namespaces_mount(const struct namespaces *set);
int namespaces_ipc(const struct namespaces *set);

/// Takes back the namespaces of a task whose processes are gone, and sets `*owner` to NULL.
/// False: call again, because the kernel is still freeing the task's memory.
bool namespaces_give_back(struct namespaces **owner);

/// Removes the idle namespaces after a change of the machine's mounts. Otherwise they would keep unmounted disks busy.
void namespaces_drop_outdated(void);

/// Closes the namespaces that have been idle longest. False: none are idle.
bool namespaces_close_oldest(void);
