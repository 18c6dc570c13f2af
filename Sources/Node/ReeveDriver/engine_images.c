#define _GNU_SOURCE
#include "engine_images.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "engine_api.h"
#include "engine_passwords.h"
#include "failure.h"
#include "settings.h"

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

static bool mentions(const char *message, const char *words) {
  struct words list = words_split(words, ",");
  for (size_t i = 0; i < list.count; i++) {
    if (strcasestr(message, list.items[i]) != NULL) return true;
  }
  return false;
}

static void pull(const char *image, bool shows_progress) {
  struct registry_login login = engine_login(image);
  const char *repository = repository_of(image), *digest = strchr(image, '@'), *rest = image + strlen(repository);
  // Without a tag, the engine would pull all tags.
  const char *tag = digest != NULL ? digest + 1 : *rest == ':' ? rest + 1 : "latest";
  const char *path = formatted("/images/create?fromImage=%s&tag=%s", engine_escaped(repository), engine_escaped(tag));
  struct engine_request request = {"POST", path, .registry_auth = login.header, .shows_progress = shows_progress};
  struct engine_answer answer = engine_call(request);
  if (!answer.has_error) return;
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
  pull(image, is_new != NULL);
  json_t *after = inspect(image);
  if (after == NULL) fail(REASON_IMAGE, "image %s not found after its pull: check the log of %s", image, engine->name);
  if (is_new != NULL) *is_new = strcmp(engine_text(before, "Id"), engine_text(after, "Id")) != 0;
  return after;
}

int engine_fetch(const char *image) {
  check_name(image);
  bool is_new = false;
  json_t *description = provide(image, setting_pull(), &is_new);
  long long bytes = json_integer_value(json_object_get(description, "Size"));
  printf("%s %lld id=%s%s\n", digest_of(image, description), bytes, engine_text(description, "Id"), is_new ? " new" : "");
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
  if (name == NULL) return 0;
  struct engine_answer answer = engine_call((struct engine_request){"DELETE", formatted("/images/%s", name), .body = NULL});
  if (answer.has_error && answer.status != 404) fail(REASON_DRIVER, "cannot remove the image %s: %s", image, answer.message);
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
