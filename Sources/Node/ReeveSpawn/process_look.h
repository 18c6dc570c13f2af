// Lists the processes in /proc, and reads the state of one.
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

void each_process(void (*visit)(pid_t pid));

struct process_look {
  pid_t parent;         // -1: there is no such process
  bool runs;            // it exists and is not a zombie
  uint64_t started_ms;  // since boot; 0: there is no such process
  uint64_t cpu_us;      // including the children that it has waited for
};

struct process_look process_look(pid_t pid);
