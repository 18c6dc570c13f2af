// Threads for work that may block. The supervisor's loop must never wait for it.
#pragma once

#include <pthread.h>
#include <stdbool.h>

/// Starts a thread with a small stack. `joinable`: receives the thread. NULL: it is detached.
bool thread_start(void *(*body)(void *), void *argument, pthread_t *joinable);
