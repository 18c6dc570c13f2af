#define _GNU_SOURCE
#include "settings.h"

#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "failure.h"
#include "tools.h"

static noreturn void reject(const char *name, const char *value, const char *expected) {
  fail(REASON_DRIVER, "invalid value \"%s\" for REEVE_DRIVER_%s: use %s", value, name, expected);
}

const char *setting(const char *name) {
  char *variable = formatted("REEVE_DRIVER_%s", name);
  const char *value = getenv(variable);
  free(variable);
  return value == NULL ? "" : value;
}

const char *setting_required(const char *name) {
  const char *value = setting(name);
  if (*value == 0) fail(REASON_DRIVER, "REEVE_DRIVER_%s is not set: try drivers with `reeve driver test`", name);
  return value;
}

void setting_change(const char *name, const char *value) { setenv(formatted("REEVE_DRIVER_%s", name), value, 1); }

static uint64_t parse_number(const char *name, const char *text, uint64_t most) {
  char *end;
  errno = 0;
  uint64_t number = strtoull(text, &end, 10);
  if (!isdigit((unsigned char)*text) || *end != 0 || errno != 0 || number > most) reject(name, text, "a whole number");
  return number;
}

uint64_t setting_number(const char *name) {
  const char *value = setting(name);
  return *value == 0 ? 0 : parse_number(name, value, INT64_MAX);
}

enum pull_policy setting_pull(void) {
  const char *value = setting("PULL");
  if (*value == 0 || strcmp(value, "missing") == 0) return PULL_MISSING;
  if (strcmp(value, "always") == 0) return PULL_ALWAYS;
  if (strcmp(value, "never") == 0) return PULL_NEVER;
  reject("PULL", value, "missing, always or never");
}

bool setting_has_network(void) {
  const char *value = setting("NETWORK");
  if (*value == 0 || strcmp(value, "host") == 0) return true;
  if (strcmp(value, "none") == 0) return false;
  reject("NETWORK", value, "host or none");
}

static struct task_mount parse_mount(const char *line) {
  struct words parts = words_split(line, "\t");
  bool is_valid = parts.count == 3 && parts.items[0][0] == '/' && parts.items[1][0] == '/'
                  && (strcmp(parts.items[2], "ro") == 0 || strcmp(parts.items[2], "rw") == 0);
  if (!is_valid) reject("MOUNTS", line, "two absolute paths and ro or rw, separated by tabs");
  return (struct task_mount){parts.items[0], parts.items[1], strcmp(parts.items[2], "ro") == 0};
}

static struct task_mounts parse_mounts(const char *text) {
  struct words lines = words_split(text, "\n");
  struct task_mounts mounts = {resized(NULL, lines.count * sizeof *mounts.items), lines.count};
  for (size_t i = 0; i < lines.count; i++) mounts.items[i] = parse_mount(lines.items[i]);
  return mounts;
}

struct task_mounts setting_mounts(void) { return parse_mounts(setting("MOUNTS")); }

struct task_mounts setting_own_mounts(void) { return parse_mounts(setting("TASK_MOUNTS")); }

const struct task_mount *mount_containing(struct task_mounts mounts, const char *path) {
  for (size_t i = mounts.count; i > 0; i--) {
    if (path_below(path, mounts.items[i - 1].target) != NULL) return &mounts.items[i - 1];
  }
  return NULL;
}

/// The highest number isn't an ID: system calls read it as "leave unchanged".
static uint32_t parse_id(const char *name, const char *text) { return (uint32_t)parse_number(name, text, UINT32_MAX - 1); }

static struct task_user own_user(void) {
  int count = getgroups(0, NULL);
  struct task_user user = {geteuid(), getegid(), resized(NULL, (count > 0 ? (size_t)count : 0) * sizeof(gid_t)), 0};
  count = count > 0 ? getgroups(count, user.groups) : 0;
  user.group_count = count > 0 ? (size_t)count : 0;
  return user;
}

struct task_user setting_user(void) {
  if (*setting("UID") == 0) return own_user();
  struct words groups = words_split(setting("GROUPS"), ",");
  struct task_user user = {
      .uid = parse_id("UID", setting("UID")),
      .gid = parse_id("GID", setting_required("GID")),
      .groups = resized(NULL, groups.count * sizeof(gid_t)),
      .group_count = groups.count,
  };
  for (size_t i = 0; i < groups.count; i++) user.groups[i] = parse_id("GROUPS", groups.items[i]);
  return user;
}

struct words setting_variables(void) {
  struct words variables = words_split(setting("VARIABLES"), " ");
  for (size_t i = 0; i < variables.count; i++) {
    variables.items[i] = formatted("%s=%s", variables.items[i], setting(formatted("SET_%s", variables.items[i])));
  }
  return variables;
}

bool setting_is_default(const char *variable) {
  return strstr(formatted(" %s ", setting("DEFAULTS")), formatted(" %.*s ", (int)strcspn(variable, "="), variable)) != NULL;
}

struct words setting_gpus(void) { return words_split(setting("GPUS"), ", "); }

const char *checked_attempt(const char *attempt) {
  bool is_valid = isalnum((unsigned char)*attempt);
  for (const char *at = attempt; *at != 0; at++) is_valid &= isalnum((unsigned char)*at) || *at == '-' || *at == '.';
  if (!is_valid) fail(REASON_DRIVER, "invalid attempt \"%s\": use letters, digits, - and .", attempt);
  return attempt;
}
