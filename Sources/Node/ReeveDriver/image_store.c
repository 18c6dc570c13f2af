#define _GNU_SOURCE
#include "image_store.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "failure.h"
#include "settings.h"
#include "start_directory.h"
#include "tools.h"

static noreturn void fail_on(const char *action, const char *path) {
  fail(REASON_DRIVER, "cannot %s %s: %s", action, path, strerror(errno));
}

static bool is_sif(const char *path) { return strlen(path) > 4 && strcmp(strchr(path, 0) - 4, ".sif") == 0; }

/// Checks an image that is a path of the node, and returns the time of its last change.
static time_t check_path(const struct image_store *store, const char *path) {
  struct stat status;
  if (stat(path, &status) != 0 || access(path, S_ISDIR(status.st_mode) ? R_OK | X_OK : R_OK) != 0) {
    fail(REASON_IMAGE, "cannot read the image %s: %s: check the path on the node", path, strerror(errno));
  }
  if (!S_ISDIR(status.st_mode) && !(store->takes_sif && is_sif(path))) {
    fail(REASON_IMAGE, "the image %s isn't a directory: unpack it, or use a .sif file with apptainer", path);
  }
  return status.st_mtime;
}

/// The directory with all versions of a name. Its path has no colon, because tools take that for a separator.
static char *versions_of(const struct image_store *store, const char *name) {
  bool is_valid = isalnum((unsigned char)*name) && strlen(name) <= NAME_MAX;
  char *file = formatted("%s", name);
  for (char *at = file; *at != 0; at++) {
    is_valid &= isalnum((unsigned char)*at) || strchr("._-:/@", *at) != NULL;
    if (*at == '/') *at = '%';
    if (*at == ':') *at = '+';
  }
  if (!is_valid || strstr(name, "//") != NULL) {
    fail(REASON_IMAGE, "invalid image \"%s\": use a name such as python:3.13, or an absolute path", name);
  }
  return formatted("%s/%s/images/%s", setting_required("CACHE"), store->driver, file);
}

/// The directory of one version.
static char *version_of(const char *versions, const char *digest) {
  const char *hex = has_prefix(digest, "sha256:") ? digest + strlen("sha256:") : "";
  if (strlen(hex) != 64 || strspn(hex, "0123456789abcdef") != 64) fail(REASON_IMAGE, "invalid digest \"%s\"", digest);
  return formatted("%s/%s", versions, hex);
}

/// NULL: the name has no version yet.
static char *current_digest(const char *versions) {
  char hex[NAME_MAX + 1] = {0};
  if (readlink(formatted("%s/current", versions), hex, NAME_MAX) < 0) return NULL;
  return formatted("sha256:%s", hex);
}

/// Waits until no other process fetches or removes the name. Tools inherit the lock, because they can outlive the driver.
static void lock_versions(const char *versions) {
  for (;;) {
    int directory = make_directories(versions, 0700) ? open(versions, O_RDONLY) : -1;
    if (directory < 0 && errno == ENOENT) continue;
    if (directory < 0 || flock(directory, LOCK_EX) != 0) fail_on("lock", versions);
    struct stat locked, named;
    // The former holder may have removed the directory.
    if (fstat(directory, &locked) == 0 && stat(versions, &named) == 0 && locked.st_ino == named.st_ino) return;
    close(directory);
  }
}

static unsigned long long counted_bytes;

static int count_file(const char *path, const struct stat *status, int kind, struct FTW *walk) {
  (void)path, (void)walk;
  if (kind != FTW_NS) counted_bytes += (unsigned long long)status->st_blocks * 512;
  return 0;
}

static const char *unfinished_versions;

static void remove_unfinished(void) {
  remove_tree(formatted("%s/partial", unfinished_versions));
  // This succeeds only if the name has no version.
  rmdir(unfinished_versions);
}

/// Gives a pulled image its final name.
static void publish(const char *partial, const char *version) {
  nftw(partial, count_file, 64, FTW_PHYS);
  FILE *size = fopen(formatted("%s/size", partial), "we");
  // Without `syncfs`, a loss of power could leave an image with empty files.
  bool is_stored = size != NULL && fprintf(size, "%llu", counted_bytes) > 0 && fflush(size) == 0 && syncfs(fileno(size)) == 0;
  if (!is_stored || rename(partial, version) != 0) fail_on("store the image in", version);
  fclose(size);
}

/// Brings the newest version of a name into the cache, and returns its digest. The caller holds the lock.
static char *update(const struct image_store *store, const char *name, const char *versions, bool *is_new) {
  unfinished_versions = versions;
  failure_undo_with(remove_unfinished);
  char *partial = formatted("%s/partial", versions);
  remove_tree(partial);
  char *digest = store->look_up == NULL ? NULL : store->look_up(name);
  if (digest == NULL || access(version_of(versions, digest), F_OK) != 0) {
    if (mkdir(partial, 0700) != 0) fail_on("create", partial);
    digest = store->pull(name, digest, partial);
    *is_new = access(version_of(versions, digest), F_OK) != 0;
    if (*is_new) publish(partial, version_of(versions, digest));
    remove_tree(partial);
  }
  char *current = formatted("%s/current", versions);
  if (symlink(strchr(digest, ':') + 1, partial) != 0 || rename(partial, current) != 0) fail_on("write", current);
  return digest;
}

int image_fetch(const struct image_store *store, const char *image) {
  if (*image == '/') {
    time_t modified = check_path(store, image);
    char text[32];
    strftime(text, sizeof text, "%FT%TZ", gmtime(&modified));
    printf("modified:%s\n", text);
    return 0;
  }
  char *versions = versions_of(store, image);
  enum pull_policy policy = setting_pull();
  if (policy == PULL_NEVER && current_digest(versions) == NULL) {
    fail(REASON_IMAGE, "the node lacks the image %s, and the pull policy is never: use --pull missing", image);
  }
  lock_versions(versions);
  char *digest = current_digest(versions);
  bool is_new = false;
  if (digest == NULL || policy == PULL_ALWAYS) digest = update(store, image, versions, &is_new);
  const char *size = file_text(formatted("%s/size", version_of(versions, digest)));
  printf("%s %s%s\n", digest, size == NULL ? "0" : size, is_new ? " new" : "");
  return 0;
}

int image_remove(const struct image_store *store, const char *image) {
  if (*image == '/') return 0;
  char *versions = versions_of(store, image);
  lock_versions(versions);
  char *partial = formatted("%s/partial", versions);
  remove_tree(partial);
  struct words names = directory_names(versions);
  for (size_t i = 0; i < names.count; i++) {
    int version = open(formatted("%s/%s", versions, names.items[i]), O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
    if (version >= 0 && flock(version, LOCK_EX | LOCK_NB) != 0) {
      fail(REASON_DRIVER, "a task uses the image %s: remove it after the task has ended", image);
    }
  }
  remove_tree(formatted("%s/current", versions));
  for (size_t i = 0; i < names.count; i++) {
    // If the driver is killed, half a version mustn't keep its name.
    if (rename(formatted("%s/%s", versions, names.items[i]), partial) == 0) remove_tree(partial);
  }
  remove_tree(versions);
  return 0;
}

/// Charliecloud's tools write the variables of an image into this file.
static struct words variables_in(const char *root) {
  const char *text = file_text(formatted("%s/ch/environment", root));
  return words_split(text == NULL ? "" : text, "\n");
}

static char *decoded(const char *hex) {
  size_t length = strlen(hex) / 2;
  char *text = memset(resized(NULL, length + 1), 0, length + 1);
  for (size_t i = 0; i < length; i++) sscanf(hex + 2 * i, "%2hhx", (unsigned char *)&text[i]);
  return text;
}

void image_read_settings(const char *directory, struct stored_image *image) {
  const char *text = file_text(formatted("%s/settings", directory));
  struct words words = words_split(text == NULL ? "" : text, " \n");
  for (size_t i = 0; i < words.count; i++) {
    if (*words.items[i] == 'D') image->directory = decoded(words.items[i] + 1);
    else words_add(*words.items[i] == 'V' ? &image->variables : &image->command, decoded(words.items[i] + 1));
  }
}

struct stored_image image_open(const struct image_store *store, const char *image) {
  if (*image == '/') {
    check_path(store, image);
    return (struct stored_image){.root = image, .variables = variables_in(image)};
  }
  char *versions = versions_of(store, image);
  const char *digest = *setting("DIGEST") != 0 ? setting("DIGEST") : current_digest(versions);
  char *version = digest == NULL ? NULL : version_of(versions, digest);
  int lock = version == NULL ? -1 : open(version, O_RDONLY | O_CLOEXEC);
  if (lock < 0 || flock(lock, LOCK_SH) != 0 || access(version, F_OK) != 0) {
    fail(REASON_IMAGE, "the image %s was removed from the node: run the task with --pull always", image);
  }
  struct stored_image stored = {.root = formatted("%s/rootfs", version)};
  image_read_settings(version, &stored);
  return stored;
}

void image_choose_directory(const struct stored_image *image, char *const *given_command) {
  if (image->directory == NULL || *image->directory == 0 || !start_directory_is_of_image(given_command)) return;
  start_directory_move(image->directory, directory_names(formatted("%s/%s", image->root, image->directory)).count > 0);
}

char *image_passwords(void) {
  char *path = formatted("%s/.docker/config.json", setting("HOME"));
  return *setting("HOME") != 0 && access(path, R_OK) == 0 ? path : NULL;
}
