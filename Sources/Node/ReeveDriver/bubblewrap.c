// The driver for bubblewrap. Without an image, the task sees the software of the node.
#define _GNU_SOURCE
#include <stdio.h>
#include <string.h>

#include "driver.h"
#include "launcher.h"
#include "root_layout.h"
#include "settings.h"
#include "tools.h"

static const struct image_store store = {.driver = "bubblewrap", .look_up = skopeo_look_up, .pull = skopeo_pull};

static const char *missing(void) { return tool_find("bwrap") == NULL ? "bwrap" : NULL; }

static int check(void) {
  launcher_try(WORDS("bwrap", "--ro-bind", "/", "/", "true"));
  printf("%s\nimages: %s\n", last_line(tool_run(WORDS("bwrap", "--version"), false).output), skopeo_image_kinds());
  return 0;
}

static void add_layout(struct words *engine, struct root_layout layout) {
  static const char *const options[] = {
      [LAYOUT_DIRECTORY] = "--dir", [LAYOUT_LINK] = "--symlink",           [LAYOUT_TMPFS] = "--tmpfs",
      [LAYOUT_BIND] = "--bind",     [LAYOUT_BIND_READ_ONLY] = "--ro-bind",
  };
  for (struct layout_step *step = layout.steps; step < layout.steps + layout.count; step++) {
    bool is_own = step->action == LAYOUT_DIRECTORY;
    if (is_own && strcmp(step->target, "/dev") == 0) {
      words_add(engine, "--dev");
    } else if (is_own && (strcmp(step->target, "/proc") == 0 || strcmp(step->target, "/sys") == 0)) {
      words_add_all(engine, WORDS(step->target[1] == 'p' ? "--bind" : "--ro-bind", (char *)step->target));
    } else {
      words_add(engine, options[step->action]);
      if (step->source != NULL) words_add(engine, step->source);
    }
    words_add(engine, step->target);
  }
}

/// The task's control group and variables choose among the GPUs, as they do without a container.
static void add_gpus(struct words *engine) {
  struct words names = directory_names("/dev");
  for (size_t i = 0; i < names.count; i++) {
    char *name = names.items[i], *path = formatted("/dev/%s", name);
    bool is_gpu = has_prefix(name, "nvidia") || strcmp(name, "kfd") == 0 || strcmp(name, "dri") == 0;
    if (is_gpu) words_add_all(engine, WORDS("--dev-bind", path, path));
  }
}

static int run(const char *image, char **command) {
  struct launch launch = {.image = image_open(&store, *image == 0 ? "/" : image)};
  image_choose_directory(&launch.image, command);
  words_add_all(&launch.engine, WORDS(tool_required("bwrap"), "--unshare-ipc", "--chdir", "/"));
  if (!setting_has_network()) words_add(&launch.engine, "--unshare-net");
  add_layout(&launch.engine, root_layout_plan(launch.image.root));
  if (setting_gpus().count > 0) add_gpus(&launch.engine);
  launcher_run(launch, command);
}

static int fetch(const char *image) { return image_fetch(&store, image); }
static int remove_image(const char *image) { return image_remove(&store, image); }

const struct driver bubblewrap_driver = {
    .name = "bubblewrap",
    .missing = missing,
    .check = check,
    .fetch = fetch,
    .run = run,
    .exec = launcher_exec,
    .clean = launcher_clean,
    .remove = remove_image,
};
