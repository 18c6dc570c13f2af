#define _GNU_SOURCE
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests.h"

static int passed;
static const char *only;

void run_test(const char *name, void (*test)(void)) {
  if (only != NULL && strstr(name, only) == NULL) return;
  printf("%s\n", name);
  fflush(stdout);
  test();
  passed++;
}

// The first failing test aborts the program. An argument selects the tests whose names contain it.
int main(int count, char **arguments) {
  only = count > 1 ? arguments[1] : NULL;
  // The tests must not find the cluster of the shell or task that runs them.
  const char *names[] = {
      "REEVE_ADDRESS", "REEVE_TOKEN_FILE", "REEVE_LOGIN_SOCKET", "REEVE_DATA", "REEVE_CLUSTER", "XDG_CONFIG_HOME",
      "XDG_STATE_HOME"};
  for (size_t i = 0; i < sizeof names / sizeof *names; i++) unsetenv(names[i]);
  run_offer_tests();
  run_request_tests();
  run_demand_tests();
  run_stream_tests();
  run_nonsense_tests();
  run_inside_tests();
  run_login_tests();
  printf("%d passed, 0 failed\n", passed);
  return passed == 0;
}
