#define _GNU_SOURCE
#include "accounts.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "failure.h"
#include "settings.h"
#include "tools.h"

enum { FIELD_NAME = 0, FIELD_ID = 2, FIELD_HOME = 5 };

static char *field_of(const char *line, int index) {
  for (; index > 0 && line != NULL; index--) line = strchr(line, ':') == NULL ? NULL : strchr(line, ':') + 1;
  return line == NULL ? "" : formatted("%.*s", (int)strcspn(line, ":"), line);
}

/// The first line with an ID. NULL: none.
static const char *line_of(const char *text, unsigned id) {
  struct words lines = words_split(text == NULL ? "" : text, "\n");
  const char *wanted = formatted("%u", id);
  for (size_t i = 0; i < lines.count; i++) {
    if (strcmp(field_of(lines.items[i], FIELD_ID), wanted) == 0) return lines.items[i];
  }
  return NULL;
}

static const char *home_in(const void *users) { return field_of(line_of(users, setting_user().uid), FIELD_HOME); }

const char *account_home(const char *users) { return parse_unprivileged(home_in, users, "/etc/passwd"); }

static const char *missing_users(const void *of_image) {
  struct task_user user = setting_user();
  const char *name = setting("USER"), *home = setting("SET_HOME"), *line = line_of(of_image, user.uid);
  if (*home != '/' || strpbrk(home, ":\n") != NULL) home = "/";
  if (strcmp(field_of(line, FIELD_NAME), name) == 0 && strcmp(field_of(line, FIELD_HOME), home) == 0) return "";
  const char *others = of_image == NULL ? "root:x:0:0::/root:/bin/sh\nnobody:x:65534:65534::/:/bin/false\n" : "";
  return formatted("%s:x:%u:%u::%s:/bin/sh\n%s", name, user.uid, user.gid, home, others);
}

static const char *missing_groups(const void *of_image) {
  struct task_user user = setting_user();
  const char *of_node = file_text("/etc/group"), *added = of_image == NULL ? "root:x:0:\n" : "";
  for (size_t i = 0; i <= user.group_count; i++) {
    gid_t gid = i < user.group_count ? user.groups[i] : user.gid;
    if (line_of(of_image, gid) != NULL || line_of(added, gid) != NULL) continue;
    // A static program can't ask a directory service.
    const char *name = field_of(line_of(of_node, gid), FIELD_NAME);
    added = formatted("%s%s:x:%u:\n", added, *name == 0 ? formatted("group%u", gid) : name, gid);
  }
  return added;
}

const struct account_file *account_files(void) {
  static const struct account_file all[] = {{"/etc/passwd", missing_users}, {"/etc/group", missing_groups}};
  static struct account_file needed[3];
  size_t count = 0;
  for (size_t i = 0; i < 2 && *setting("USER") != 0; i++) {
    if (mount_containing(setting_mounts(), all[i].path) == NULL) needed[count++] = all[i];
  }
  needed[count].path = NULL;
  return needed;
}

/// The new lines come first, because the image may have another user with the same name or ID.
char *account_file_complete(const struct account_file *file, const char *of_image) {
  return formatted("%s%s", parse_unprivileged(file->missing_lines, of_image, file->path), of_image == NULL ? "" : of_image);
}

char *account_file_store(const struct account_file *file, const char *of_image) {
  char *path = formatted("%s%s", setting_required("TEMPORARY"), strrchr(file->path, '/'));
  FILE *stream = fopen(path, "we");
  if (stream != NULL && fputs(account_file_complete(file, of_image), stream) >= 0 && fclose(stream) == 0) return path;
  fail(REASON_START, "cannot write %s: %s; check the node's disk", path, strerror(errno));
}
