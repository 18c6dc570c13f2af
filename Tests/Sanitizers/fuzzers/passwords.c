// The file ~/.docker/config.json of a user.
#include <stdlib.h>

#include "ReeveDriver/engine_passwords.h"
#include "ReeveDriver/settings.h"
#include "harness.h"
#include "in_process.h"

void fuzz(const uint8_t *, size_t) {
  // No credential helper may run.
  setenv("PATH", "", true);
  setting_change("HOME", "/home/ada");
  struct registry_login login = engine_login("python:3.13");
  use_text(login.advice);
  if (login.header != NULL) use_text(login.header);
}
