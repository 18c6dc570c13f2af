// The files /etc/passwd and /etc/group of an image.
#define _GNU_SOURCE
#include "ReeveDriver/accounts.h"

#include "ReeveDriver/settings.h"
#include "harness.h"
#include "in_process.h"

void fuzz(const uint8_t *, size_t) {
  setting_change("USER", "ada");
  setting_change("UID", "1000");
  setting_change("GID", "1000");
  setting_change("GROUPS", "27");
  setting_change("SET_HOME", "/home/ada");
  use_text(account_home(input_text()));
  ACCOUNT_FILES_EACH(file) use_text(account_file_complete(file, input_text()));
}
