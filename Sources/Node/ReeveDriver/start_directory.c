#define _GNU_SOURCE
#include "start_directory.h"

#include <string.h>

#include "settings.h"
#include "tools.h"

bool start_directory_is_of_image(char *const *given_command) {
  return *given_command == NULL && *setting("DIRECTORY_IS_DEFAULT") != 0;
}

void start_directory_move(const char *directory, bool has_files) {
  start_directory_reveal(directory, has_files);
  setting_change("DIRECTORY", directory);
  setting_change("SET_PWD", directory);
}

static void move_variable(const char *name, const char *from, const struct task_mount *removed, const char *to) {
  if (strcmp(setting(name), from) != 0 || path_below(from, removed->target) == NULL) return;
  setting_change(name, formatted("%s/%s", setting("TEMPORARY"), to));
}

void start_directory_reveal(const char *directory, bool has_files) {
  struct task_mounts mounts = setting_mounts(), own = setting_own_mounts();
  const char *lines = "";
  for (const struct task_mount *mount = mounts.items; mount < mounts.items + mounts.count; mount++) {
    bool is_temporary = *setting("TEMPORARY") != 0 && path_below(mount->source, setting("TEMPORARY")) != NULL;
    const char *rest = path_below(directory, mount->target);
    bool is_needed = mount_containing(own, mount->target) != NULL || (is_temporary && !has_files && rest != NULL && *rest == 0);
    if (rest == NULL || is_needed) {
      const char *mode = mount->is_read_only ? "ro" : "rw";
      lines = formatted("%s%s%s\t%s\t%s", lines, *lines == 0 ? "" : "\n", mount->source, mount->target, mode);
      continue;
    }
    move_variable("SET_HOME", setting("HOME"), mount, "home");
    move_variable("SET_TMPDIR", "/tmp", mount, "tmp");
  }
  setting_change("MOUNTS", lines);
}
