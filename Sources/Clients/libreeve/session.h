// The state behind the public handle `reeve`.
#pragma once

#include "connection.h"
#include "offers.h"
#include "reeve.h"

struct reeve {
  struct connection connection;
  bool is_connected;  // the connection was started
  struct reeve_callbacks callbacks;
  void *context;
  struct offer_book offers;
  uint64_t serial;  // the serial of the latest request
  uint64_t stream;  // the stream number of the last dispatched event
  bool is_dispatching;
  uint64_t tear_down_serial;  // the serial of the teardown that awaits its reply. 0: none
  bool is_torn_down;          // its reply has been dispatched
  char *failure;  // the reason why the session failed. NULL: it hasn't failed
  char error[1024];
};

/// Sets the handle's error message, and returns `status`. The message names the field, its value and the valid values.
int fail(reeve *, int status, const char *format, ...) __attribute__((format(printf, 3, 4)));
