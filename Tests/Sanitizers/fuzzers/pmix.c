// The description of a step, which a runner passes from its client to reeve-pmix.
#define main pmix_main
#include "ReevePMIx/main.c"
#undef main

#include <stdio_ext.h>

#include "harness.h"

void fuzz(const uint8_t *, size_t) {
  dup2(input_socket(), STDIN_FILENO);
  __fpurge(stdin);
  clearerr(stdin);
  use_text(receive_step().local_ranks);
}
