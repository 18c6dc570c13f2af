// The driver for Apptainer. It keeps images of registries as directories, so that tasks need no FUSE.
#define _GNU_SOURCE
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "accounts.h"
#include "driver.h"
#include "failure.h"
#include "image_metadata.h"
#include "launcher.h"
#include "settings.h"
#include "tools.h"

#define RUNSCRIPT "/.singularity.d/runscript"

/// Keeps all temporary files and settings of Apptainer in a new directory.
static void use_directory(const char *path) {
  if (!make_directories(path, 0700)) fail(REASON_DRIVER, "cannot create %s: %s", path, strerror(errno));
  setenv("APPTAINER_TMPDIR", path, 1);
  setenv("APPTAINER_CACHEDIR", path, 1);
  setenv("APPTAINER_CONFIGDIR", path, 1);
}

/// The path of a file in Apptainer's cache. Empty: the digest is invalid.
static const char *blob(const char *cache, const char *digest) {
  if (!has_prefix(digest, "sha256:") || strchr(digest, '/') != NULL) return "";
  return formatted("%s/cache/blob/blobs/sha256/%s", cache, digest + strlen("sha256:"));
}

/// An unpacked image lacks its working directory, so it is stored as `skopeo_pull` does.
static void store_settings(const char *cache, const char *digest, const char *path) {
  const char *text = metadata_directory(blob(cache, metadata_configuration_digest(blob(cache, digest))));
  FILE *file = fopen(path, "we");
  if (file != NULL) fputc('D', file);
  for (; file != NULL && *text != 0; text++) fprintf(file, "%02hhx", *text);
  if (file == NULL || fclose(file) != 0) fail(REASON_DRIVER, "cannot write %s: %s", path, strerror(errno));
}

static char *pull(const char *name, const char *known_digest, const char *directory) {
  (void)known_digest;
  char *temporary = formatted("%s/temporary", directory), *root = formatted("%s/rootfs", directory);
  use_directory(temporary);
  unsetenv("APPTAINER_DISABLE_CACHE");
  struct words command = {0};
  words_add_all(&command, WORDS("apptainer", "build", "--sandbox"));
  if (image_passwords() != NULL) words_add_all(&command, WORDS("--authfile", image_passwords()));
  words_add_all(&command, WORDS(root, formatted("docker://%s", name)));
  struct tool_result result = tool_run(command.items, true);
  if (!result.has_succeeded) {
    fail(REASON_IMAGE, "cannot pull %s: %s: check the name, the registry and ~/.docker/config.json", name, result.message);
  }
  // Apptainer prints no digest. But its cache was empty, so the index lists only this image.
  const char *digest = metadata_manifest_digest(formatted("%s/cache/blob/index.json", temporary));
  store_settings(temporary, digest, formatted("%s/settings", directory));
  remove_tree(temporary);
  if (*digest == 0) fail(REASON_IMAGE, "apptainer hasn't stored the digest of %s: use a .sif file", name);
  return formatted("%s", digest);
}

static const struct image_store store = {.driver = "apptainer", .takes_sif = true, .pull = pull};

static const char *missing(void) { return tool_find("apptainer") == NULL ? "apptainer" : NULL; }

static int check(void) {
  struct tool_result version = tool_run(WORDS("apptainer", "--version"), false);
  if (!version.has_succeeded) fail(REASON_DRIVER, "apptainer --version has failed: %s", version.message);
  printf("%s\nimages: registry directory sif\n", last_line(version.output));
  return 0;
}

/// Without FUSE, Apptainer unpacks a SIF file for each task. It can't remove the copy if it is killed.
static char *attempts_path(void) { return formatted("%s/apptainer/attempts", setting_required("CACHE")); }

/// A field of `--mount`, which is a line of CSV.
static char *field(const char *name, const char *value) {
  char *text = formatted("\"%s=", name);
  for (; *value != 0; value++) text = formatted(*value == '"' ? "%s\"%c" : "%s%c", text, *value);
  return formatted("%s\"", text);
}

static void add_mount(struct words *engine, struct task_mount mount) {
  char *text = formatted("type=bind,%s,%s", field("source", mount.source), field("destination", mount.target));
  words_add_all(engine, WORDS("--mount", mount.is_read_only ? formatted("%s,ro", text) : text));
}

/// Whether the script of a directory is missing, or was made from an image without a command. SIF files can't be read.
static bool lacks_command(const char *root) {
  const char *script = file_text(formatted("%s" RUNSCRIPT, root));
  return script == NULL ? errno != ENOTDIR : strstr(script, "OCI_ENTRYPOINT=''\nOCI_CMD=''\n") != NULL;
}

/// Apptainer adds the user to the account files of the image, but doesn't create them.
static void add_account(struct words *engine, const char *root) {
  const char *home = setting("SET_HOME");
  if (*setting("TEMPORARY") != 0 && *home == '/' && strchr(home, ':') == NULL) {
    words_add_all(engine, WORDS("--home", formatted("/:%s", home)));
  }
  ACCOUNT_FILES_EACH(file) {
    if (access(formatted("%s%s", root, file->path), F_OK) == 0 || errno != ENOENT) continue;
    add_mount(engine, (struct task_mount){account_file_store(file, NULL), file->path, true});
  }
}

static int run(const char *image, char **command) {
  if (*image == 0) fail(REASON_START, "apptainer needs an image: add --image");
  struct launch launch = {.image = image_open(&store, image), .has_image_variables = true};
  if (!lacks_command(launch.image.root)) words_add(&launch.image.command, RUNSCRIPT);
  if (*image == '/' && *command == NULL) launch.image.directory = metadata_directory_of_sif(image);
  image_choose_directory(&launch.image, command);
  char *directory = formatted("%s/%s", attempts_path(), checked_attempt(setting_required("ATTEMPT")));
  use_directory(directory);
  struct words *engine = &launch.engine;
  words_add_all(engine, WORDS(tool_required("apptainer"), "exec"));
  words_add_all(engine, WORDS("--cleanenv", "--no-eval", "--no-privs", "--pwd", "/"));
  words_add_all(engine, WORDS("--contain", "--no-mount", *setting("TEMPORARY") == 0 ? "home,cwd" : "home,cwd,tmp"));
  add_account(engine, launch.image.root);
  if (access("/dev/fuse", R_OK | W_OK) != 0) words_add(engine, "--unsquash");
  if (!setting_has_network()) words_add_all(engine, WORDS("--net", "--network", "none"));
  if (setting_gpus().count > 0) words_add(engine, access("/dev/kfd", F_OK) == 0 ? "--rocm" : "--nv");
  struct task_mounts mounts = setting_mounts();
  for (size_t i = 0; i < mounts.count; i++) add_mount(engine, mounts.items[i]);
  words_add(engine, launch.image.root);
  launcher_run(launch, command);
}

static int clean(const char *attempt) {
  remove_tree(formatted("%s/%s", attempts_path(), attempt));
  return 0;
}

static int list(void) {
  struct words attempts = directory_names(attempts_path());
  for (size_t i = 0; i < attempts.count; i++) puts(attempts.items[i]);
  return 0;
}

static int fetch(const char *image) { return image_fetch(&store, image); }
static int remove_image(const char *image) { return image_remove(&store, image); }

const struct driver apptainer_driver = {
    .name = "apptainer",
    .missing = missing,
    .check = check,
    .fetch = fetch,
    .run = run,
    .exec = launcher_exec,
    .clean = clean,
    .list = list,
    .remove = remove_image,
};
