#define _GNU_SOURCE
#include "engine_images.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "engine_api.h"
#include "engine_passwords.h"
#include "failure.h"
#include "settings.h"
#include "tools.h"

/// Names become part of the paths of requests.
static void check_name(const char *image) {
  if (*image == 0) fail(REASON_IMAGE, "the driver %s needs an image: add one, such as --image python:3.13", engine->name);
  bool is_valid = isalnum((unsigned char)*image) && strstr(image, "..") == NULL && strstr(image, "//") == NULL;
  for (const char *at = image; *at != 0; at++) is_valid &= isalnum((unsigned char)*at) || strchr("._-:/@", *at) != NULL;
  if (is_valid) return;
  fail(REASON_IMAGE, "invalid image \"%s\" for %s: use a name in a registry, such as python:3.13", image, engine->name);
}

/// The name without tag and digest.
static char *repository_of(const char *image) {
  char *name = formatted("%.*s", (int)strcspn(image, "@"), image), *colon = strrchr(name, ':');
  if (colon != NULL && strchr(colon, '/') == NULL) *colon = 0;
  return name;
}

/// NULL: the engine doesn't have the image.
static json_t *inspect(const char *image) {
  struct engine_answer answer = engine_call((struct engine_request){"GET", formatted("/images/%s/json", image), .body = NULL});
  if (answer.status == 404) return NULL;
  if (answer.status == 200 && *engine_text(answer.body, "Id") != 0) return answer.body;
  fail(REASON_IMAGE, "%s cannot look up the image %s: %s; check its name", engine->name, image, answer.message);
}

/// The digest in the registry, with which users can pin the image. An image from no registry has only its ID.
static const char *digest_of(const char *image, const json_t *description) {
  if (strchr(image, '@') != NULL) return strchr(image, '@') + 1;
  const char *repository = formatted("%s@", repository_of(image));
  size_t index;
  json_t *entry;
  json_array_foreach(json_object_get(description, "RepoDigests"), index, entry) {
    // Podman adds the registry to short names.
    const char *text = json_string_value(entry), *found = text == NULL ? NULL : strstr(text, repository);
    if (found != NULL && (found == text || found[-1] == '/')) return found + strlen(repository);
  }
  return engine_text(description, "Id");
}

// MARK: Records of pulls
//
// All users may run an image that an operator has loaded, but not one that was pulled with a user's password. The engine shows
// an image before its pull has ended, and this process can be killed at any time. So a pull is recorded first, by its name.

/// The record of a finished pull has the ID of its user. Empty: the pull was interrupted.
static char *path_of_pulled(const json_t *description) { return engine_cache_file("pulled", engine_hash(engine_text(description, "Id"))); }

/// Writes a file that survives a loss of power, and returns its descriptor.
static int write_record(const char *path, const char *text) {
  int file = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
  int directory = open(formatted("%.*s", (int)(strrchr(path, '/') - path), path), O_RDONLY | O_CLOEXEC);
  if (file >= 0 && dprintf(file, "%s", text) >= 0 && fsync(file) == 0 && fsync(directory) == 0) return file;
  fail(REASON_DRIVER, "cannot write %s: %s; check the agent's directory", path, strerror(errno));
}

/// Whether an unfinished pull may have brought the image. Its record has the name, and the ID that this name had before.
static bool is_result_of(const char *record, const json_t *description) {
  const char *text = file_text(record), *id = engine_text(description, "Id");
  struct words words = words_split(text == NULL ? "" : text, " ");
  if (words.count == 0 || (words.count > 1 && strcmp(words.items[1], id) == 0)) return false;
  // The engine stores an image a moment before it gives it a name.
  bool is_nameless = json_array_size(json_object_get(description, "RepoTags")) == 0;
  int file = open(record, O_RDONLY | O_CLOEXEC);
  bool is_running = flock(file, LOCK_SH | LOCK_NB) != 0;
  close(file);
  if (is_nameless && is_running) return true;
  // An image that was built on the node is in no registry.
  bool has_registry = json_array_size(json_object_get(description, "RepoDigests")) > 0;
  if (!has_registry || strcmp(engine_text(inspect(words.items[0]), "Id"), id) != 0) return false;
  close(write_record(path_of_pulled(description), ""));
  return true;
}

static bool is_recorded_in(const char *cache, const json_t *description) {
  const char *directory = formatted("%s/%s-pulls", cache, engine->name);
  struct words names = directory_names(directory);
  for (size_t i = 0; i < names.count; i++) {
    if (is_result_of(formatted("%s/%s", directory, names.items[i]), description)) return true;
  }
  // This comes last, because a pull writes this record before it removes the other one.
  const char *user = file_text(formatted("%s/%s-pulled/%s", cache, engine->name, engine_hash(engine_text(description, "Id"))));
  return user != NULL && (*user == 0 || strcmp(user, setting("UID")) != 0);
}

/// The nodes of `reeve up` share one engine, so the records of the neighbouring nodes count too.
static bool was_pulled(const json_t *description) {
  const char *cache = setting_required("CACHE"), *nodes = setting("NODES"), *rest = path_below(cache, nodes);
  if (is_recorded_in(cache, description)) return true;
  if (*nodes == 0 || rest == NULL || strchr(rest, '/') == NULL) return false;
  struct words names = directory_names(nodes);
  for (size_t i = 0; i < names.count; i++) {
    if (is_recorded_in(formatted("%s/%s%s", nodes, names.items[i], strchr(rest, '/')), description)) return true;
  }
  return false;
}

// MARK: Pulls

static bool mentions(const char *message, const char *words) {
  struct words list = words_split(words, ",");
  for (size_t i = 0; i < list.count; i++) {
    if (strcasestr(message, list.items[i]) != NULL) return true;
  }
  return false;
}

static struct engine_answer request_pull(const char *image, struct registry_login login, bool shows_progress) {
  const char *repository = repository_of(image), *digest = strchr(image, '@'), *rest = image + strlen(repository);
  // Without a tag, the engine would pull all tags.
  const char *tag = digest != NULL ? digest + 1 : *rest == ':' ? rest + 1 : "latest";
  const char *path = formatted("/images/create?fromImage=%s&tag=%s", engine_escaped(repository), engine_escaped(tag));
  struct engine_request request = {"POST", path, .registry_auth = login.header, .shows_progress = shows_progress};
  return engine_call(request);
}

/// Returns the description of the pulled image. `before` is that of the name's former image, or NULL.
static json_t *pull(const char *image, const json_t *before, bool shows_progress) {
  struct registry_login login = engine_login(image);
  // The record of an interrupted pull is about to be replaced.
  if (before != NULL) was_pulled(before);
  const char *record = engine_cache_file("pulls", engine_hash(image)), *former = engine_text(before, "Id");
  int lock = write_record(record, formatted("%s %s", image, former));
  flock(lock, LOCK_EX);
  struct engine_answer answer = request_pull(image, login, shows_progress);
  json_t *after = answer.has_error && !answer.was_repeated ? NULL : inspect(image);
  if (after != NULL && strcmp(engine_text(after, "Id"), former) != 0) close(write_record(path_of_pulled(after), setting("UID")));
  unlink(record);
  close(lock);
  if (!answer.has_error && after != NULL) return after;
  if (!answer.has_error) fail(REASON_IMAGE, "image %s not found after its pull: check the log of %s", image, engine->name);
  const char *advice = "check the name, and that the node can reach the registry";
  if (mentions(answer.message, "unauthorized,denied,credentials,authentication,password")) {
    advice = formatted("check the name, or %s", login.advice);
  }
  fail(REASON_IMAGE, "cannot pull the image %s: %s; %s", image, answer.message, advice);
}

static json_t *provide(const char *image, enum pull_policy policy, bool *is_new) {
  json_t *before = inspect(image);
  if (before != NULL && policy != PULL_ALWAYS) return before;
  if (policy == PULL_NEVER) {
    fail(REASON_IMAGE, "image %s not found on the node, and the pull policy is never: load it with `%s load`, or use "
         "--pull missing", image, engine->name);
  }
  json_t *after = pull(image, before, is_new != NULL);
  if (is_new != NULL) *is_new = strcmp(engine_text(before, "Id"), engine_text(after, "Id")) != 0;
  return after;
}

int engine_fetch(const char *image) {
  check_name(image);
  bool is_new = false;
  json_t *description = provide(image, setting_pull(), &is_new);
  long long bytes = json_integer_value(json_object_get(description, "Size"));
  const char *origin = is_new ? " new" : was_pulled(description) ? " pulled" : "";
  printf("%s %lld id=%s%s\n", digest_of(image, description), bytes, engine_text(description, "Id"), origin);
  return 0;
}

static bool has_digest(const json_t *description, const char *digest) {
  size_t index;
  json_t *entry;
  json_array_foreach(json_object_get(description, "RepoDigests"), index, entry) {
    const char *at = json_is_string(entry) ? strchr(json_string_value(entry), '@') : NULL;
    if (at != NULL && strcmp(at + 1, digest) == 0) return true;
  }
  // Podman has no `RepoDigests` for an image without a tag.
  return strcmp(engine_text(description, "Digest"), digest) == 0 || strcmp(engine_text(description, "Id"), digest) == 0;
}

/// The ID of the image with a digest. NULL: it is gone, or a tag still names it.
static const char *untagged_image(const char *digest) {
  struct engine_answer answer = engine_call((struct engine_request){"GET", "/images/json", .body = NULL});
  if (answer.has_error) fail(REASON_DRIVER, "%s cannot list its images: %s", engine->name, answer.message);
  size_t index;
  json_t *description;
  json_array_foreach(answer.body, index, description) {
    const char *tag = json_string_value(json_array_get(json_object_get(description, "RepoTags"), 0));
    if (has_digest(description, digest) && (tag == NULL || has_prefix(tag, "<none>"))) return engine_text(description, "Id");
  }
  return NULL;
}

int engine_remove_image(const char *image) {
  check_name(image);
  const char *name = has_prefix(image, "sha256:") ? untagged_image(image) : image;
  const json_t *description = name == NULL ? NULL : inspect(name);
  if (description == NULL) return 0;
  struct engine_answer answer = engine_call((struct engine_request){"DELETE", formatted("/images/%s", name), .body = NULL});
  if (answer.has_error && answer.status != 404) fail(REASON_DRIVER, "cannot remove the image %s: %s", image, answer.message);
  if (inspect(engine_text(description, "Id")) == NULL) unlink(path_of_pulled(description));
  return 0;
}

json_t *engine_image_to_run(const char *image) {
  check_name(image);
  // An operator may have removed the image since `fetch`.
  json_t *description = provide(image, setting_pull() == PULL_NEVER ? PULL_NEVER : PULL_MISSING, NULL);
  const char *digest = setting("DIGEST");
  if (*digest == 0 || strcmp(digest, digest_of(image, description)) == 0) return description;
  check_name(digest);
  description = inspect(formatted("%s@%s", repository_of(image), digest));
  if (description == NULL) description = inspect(digest);
  if (description != NULL) return description;
  fail(REASON_IMAGE, "the image %s was replaced on the node, and %s is gone: run the task with --pull always", image, digest);
}
