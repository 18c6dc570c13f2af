// Pulls images for engines that have no client for registries: skopeo downloads them, and umoci unpacks them.
#define _GNU_SOURCE
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "failure.h"
#include "image_store.h"
#include "tools.h"

/// Prints a word for each variable (V), each part of the command (C) and its directory (D). Hexadecimal digits protect spaces.
#define SETTINGS_FORMAT                                                                               \
  "{{range .Config.Env}}V{{printf \"%x\" .}} {{end}}{{range .Config.Entrypoint}}C{{printf \"%x\" .}} {{end}}" \
  "{{range .Config.Cmd}}C{{printf \"%x\" .}} {{end}}D{{printf \"%x\" .Config.WorkingDir}}"

static bool has_tools(void) { return tool_find("skopeo") != NULL && tool_find("umoci") != NULL; }

const char *skopeo_image_kinds(void) { return has_tools() ? "registry directory" : "directory"; }

static char *run_or_fail(const char *name, char *const *command, bool shows_progress) {
  struct tool_result result = tool_run(command, shows_progress);
  if (result.has_succeeded) return result.output;
  const char *message = strstr(result.message, "msg=");
  fail(REASON_IMAGE, "cannot pull %s: %s: check the name, the registry and ~/.docker/config.json", name,
       message == NULL ? result.message : message + strlen("msg="));
}

/// Without a file, skopeo would look into /run/containers, and fail if that is closed to the user.
static char *password_option(void) {
  char *path = image_passwords();
  return formatted("REGISTRY_AUTH_FILE=%s", path == NULL ? "/nonexistent/auth.json" : path);
}

/// The address of an image by its digest. skopeo rejects addresses that also have a tag.
static char *address_of(const char *name, const char *digest) {
  size_t length = strcspn(name, "@");
  const char *colon = memrchr(name, ':', length);
  if (colon != NULL && memchr(colon, '/', (size_t)(name + length - colon)) == NULL) length = (size_t)(colon - name);
  return formatted("docker://%.*s@%s", (int)length, name, digest);
}

char *skopeo_look_up(const char *name) {
  if (!has_tools()) {
    fail(REASON_IMAGE, "the node can't pull %s without skopeo and umoci: install them, or use a directory", name);
  }
  putenv(password_option());
  const char *at = strchr(name, '@');
  char *address = at == NULL ? formatted("docker://%s", name) : address_of(name, at + 1);
  char **command = WORDS("skopeo", "--command-timeout=2m", "inspect", "--no-tags", "--format={{.Digest}}", address);
  return last_line(run_or_fail(name, command, false));
}

char *skopeo_pull(const char *name, const char *digest, const char *directory) {
  if (chdir(directory) != 0) fail(REASON_DRIVER, "cannot enter %s: %s", directory, strerror(errno));
  run_or_fail(name, WORDS("skopeo", "copy", "--remove-signatures", address_of(name, digest), "oci:layers:image"), true);
  run_or_fail(name, WORDS("umoci", "raw", "unpack", "--rootless", "--image", "layers:image", "rootfs"), true);
  char **inspect = WORDS("skopeo", "inspect", "--config", "--format", SETTINGS_FORMAT, "oci:layers:image");
  char *settings = run_or_fail(name, inspect, false);
  FILE *file = fopen("settings", "we");
  if (file == NULL || fputs(settings, file) < 0 || fclose(file) != 0) {
    fail(REASON_DRIVER, "cannot write %s/settings: %s", directory, strerror(errno));
  }
  remove_tree("layers");
  return formatted("%s", digest);
}
