#define _GNU_SOURCE
#include "login.h"

#include <errno.h>
#include <grpc/support/alloc.h>
#include <grpc/support/string_util.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "reeve.h"
#include "unix_socket.h"

// A login has about 1 KiB.
#define TEXT_BYTES_MAX 65536
// Masters make tokens of 64 bytes. A much shorter one is a mistake.
#define TOKEN_BYTES_MIN 16
#define PAUSE_MICROS 100000

static const char spaces[] = " \t\r\n";

static char *trimmed_copy(const char *text, size_t length) {
  while (length > 0 && strchr(spaces, *text) != NULL) text++, length--;
  while (length > 0 && strchr(spaces, text[length - 1]) != NULL) length--;
  return memcpy(gpr_zalloc(length + 1), text, length);
}

char *login_read_text(int descriptor) {
  char *bytes = gpr_malloc(TEXT_BYTES_MAX);
  size_t length = 0;
  ssize_t count;
  do {
    count = read(descriptor, bytes + length, TEXT_BYTES_MAX - length);
    if (count > 0) length += (size_t)count;
  } while ((count > 0 && length < TEXT_BYTES_MAX) || (count < 0 && errno == EINTR));
  int error = errno;
  char *text = count < 0 ? NULL : trimmed_copy(bytes, length);
  gpr_free(bytes);
  errno = error;
  return text;
}

/// Returns the rest of the first line that starts with `key`, for `gpr_free`. NULL: no line does.
static char *value_of(const char *text, const char *key) {
  for (const char *line = text; *line != 0; line += strspn(line, spaces)) {
    size_t length = strcspn(line, "\n");
    if (strncmp(line, key, strlen(key)) == 0) return trimmed_copy(line + strlen(key), length - strlen(key));
    line += length;
  }
  return NULL;
}

bool login_is_one(const char *text) {
  return *text == '#' || strncmp(text, "addresses=", strlen("addresses=")) == 0;
}

bool login_is_token(const char *text) {
  for (const char *each = text; *each != 0; each++) {
    if (*each <= ' ' || *each > '~') return false;
  }
  return strlen(text) >= TOKEN_BYTES_MIN;
}

char *login_certificate(const char *text) {
  static const char last_line[] = "-----END CERTIFICATE-----";
  const char *begin = strstr(text, "-----BEGIN CERTIFICATE-----");
  const char *end = begin == NULL ? NULL : strstr(begin, last_line);
  char *certificate = NULL;
  if (end != NULL) gpr_asprintf(&certificate, "%.*s%s\n", (int)(end - begin), begin, last_line);
  return certificate;
}

/// Returns the name of the first part that the login lacks. NULL: it is complete.
static const char *fill(struct login *login, const char *text) {
  *login = (struct login){value_of(text, "addresses="), value_of(text, "token="), login_certificate(text)};
  const char *missing = NULL;
  if (login->addresses == NULL) {
    missing = "addresses";
  } else if (login->token == NULL || !login_is_token(login->token)) {
    missing = "token";
  } else if (login->authority == NULL) {
    missing = "complete certificate";
  }
  if (missing != NULL) login_free(login);
  return missing;
}

int login_parse(struct login *login, const char *text, const char *path, char *why, size_t why_size) {
  const char *missing = fill(login, text);
  if (missing == NULL) return 0;
  snprintf(
      why, why_size,
      "The login \"%s\" is truncated: it has no %s. Copy the whole file again, or get a new one from `reeve token create`.", path,
      missing);
  return REEVE_DENIED;
}

static time_t now_seconds(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec;
}

/// Returns the answer, for `gpr_free`. NULL: see `errno`.
static char *read_answer(const char *path, int seconds) {
  for (time_t end = now_seconds() + seconds, left; (left = end - now_seconds()) > 0; usleep(PAUSE_MICROS)) {
    int line = unix_socket_connect(path, (int)left);
    if (line < 0) return NULL;
    char *text = login_read_text(line);
    int error = errno;
    close(line);
    errno = error;
    // An empty answer asks for another try, for example while the agent has no master.
    if (text == NULL || *text != 0) return text;
    gpr_free(text);
  }
  errno = ETIMEDOUT;
  return NULL;
}

int login_ask(struct login *login, const char *path, int seconds, char *why, size_t why_size) {
  *login = (struct login){0};
  char *text = read_answer(path, seconds);
  const char *problem = text == NULL ? strerror(errno == EAGAIN ? ETIMEDOUT : errno) : "the answer is truncated";
  char *rejection = text == NULL ? NULL : value_of(text, "error=");
  int result = 0;
  if (rejection != NULL) {
    snprintf(why, why_size, "The login at \"%s\" failed: %s", path, rejection);
    result = REEVE_DENIED;
  } else if (text == NULL || fill(login, text) != NULL) {
    snprintf(why, why_size, "The login socket \"%s\" doesn't answer (%s). Check that the cluster is running.", path, problem);
    result = REEVE_UNAVAILABLE;
  }
  gpr_free(rejection);
  gpr_free(text);
  return result;
}

void login_free(struct login *login) {
  gpr_free(login->addresses);
  gpr_free(login->token);
  gpr_free(login->authority);
  *login = (struct login){0};
}
