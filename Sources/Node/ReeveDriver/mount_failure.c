#define _GNU_SOURCE
#include "mount_failure.h"

#include <string.h>

#include "failure.h"
#include "tools.h"

#define WRONG_KIND "a file can only replace a file, and a directory only a directory"
#define NO_MOUNT_POINT "the target is missing, and the task can't create it"

static bool contains_any(const char *message, char *const *parts) {
  while (*parts != NULL && strcasestr(message, *parts) == NULL) parts++;
  return *parts != NULL;
}

static bool is_wrong_kind(const char *message) {
  return contains_any(message, WORDS("not a directory", "not a file", "is a directory"));
}

/// NULL: the problem is another one.
static const char *plain_words(const char *message) {
  if (is_wrong_kind(message)) return WRONG_KIND;
  bool is_missing = contains_any(message, WORDS("read-only file system", "permission denied", "doesn't exist in container"));
  return is_missing ? NO_MOUNT_POINT : NULL;
}

noreturn void fail_to_mount(const struct task_mount *mount, const char *problem) {
  if (plain_words(problem) != NULL) problem = plain_words(problem);
  fail(REASON_START, "cannot mount %s at %s: %s; choose another target", mount->source, mount->target, problem);
}

/// Whether a path in the message ends with `path`. Engines put their own directories before a target.
static bool names_path(const char *message, const char *path) {
  for (const char *at = message; (at = strstr(at, path)) != NULL; at++) {
    if (strchr(" :\"", at[strlen(path)]) != NULL) return true;
  }
  return false;
}

/// The number of characters of a mount's paths in the message. The target of one mount can be the source of another.
static size_t fit_of(const struct task_mount *mount, const char *message) {
  if (!names_path(message, mount->target)) return 0;
  bool names_source = strcmp(mount->source, mount->target) != 0 && names_path(message, mount->source);
  return strlen(mount->target) + (names_source ? strlen(mount->source) : 0);
}

void fail_if_about_mount(const char *message) {
  if (plain_words(message) == NULL) return;
  struct task_mounts own = setting_own_mounts();
  const struct task_mount *found = NULL;
  size_t best = 0;
  for (const struct task_mount *mount = own.items; mount < own.items + own.count; mount++) {
    size_t fit = fit_of(mount, message);
    if (fit <= best) continue;
    best = fit;
    found = mount;
  }
  if (found != NULL) fail_to_mount(found, message);
  // The engine may name the end of a link, or a parent of the target.
  if (own.count == 0 || !is_wrong_kind(message)) return;
  if (own.count == 1) fail_to_mount(own.items, message);
  fail(REASON_START, "a mount doesn't fit the image, because " WRONG_KIND " (%s); check the targets", message);
}
