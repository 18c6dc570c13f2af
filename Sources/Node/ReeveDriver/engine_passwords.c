#define _GNU_SOURCE
#include "engine_passwords.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "engine_api.h"
#include "failure.h"
#include "tools.h"
#include "unprivileged.h"
#include "user_rights.h"

// The user controls the file, and the driver may be root.
#define FILE_BYTES_MAX (1 << 20)
#define DOCKER_HUB "docker.io"
// `docker login` stores the password of Docker Hub under this address.
#define DOCKER_HUB_ADDRESS "https://index.docker.io/v1/"
#define BASE64_COMMON "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"
#define BASE64_FOR_URLS BASE64_COMMON "-_"

/// The first character of the parser's answer. The header follows `FOUND_PASSWORD`, and a name follows `FOUND_HELPER`.
enum finding { FOUND_PASSWORD = 'P', FOUND_HELPER = 'H', FOUND_NOTHING = 'N', FOUND_INVALID_ENTRY = 'E', FOUND_INVALID_FILE = 'F' };

struct password_search {
  const char *registry;
  char *text;  // of the file, or of the helper's answer; NULL: it is too large, or isn't a regular file
  size_t size;
};

enum { DIGIT_BITS = 6, DIGIT_MASK = (1 << DIGIT_BITS) - 1 };

/// Base64 in its form for URLs, with padding.
static char *encoded(const char *text) {
  static const char digits[] = BASE64_FOR_URLS;
  size_t length = strlen(text);
  char *result = resized(NULL, (length + 2) / 3 * 4 + 1), *end = result;
  for (size_t start = 0; start < length; start += 3) {
    uint32_t bits = 0;
    for (size_t i = 0; i < 3; i++) bits = bits << 8 | (start + i < length ? (unsigned char)text[start + i] : 0);
    for (size_t i = 0; i < 4; i++) *end++ = start + i <= length ? digits[bits >> (DIGIT_BITS * (3 - i)) & DIGIT_MASK] : '=';
  }
  *end = 0;
  return result;
}

/// Decodes standard Base64. NULL: invalid.
static char *decoded(const char *text) {
  static const char digits[] = BASE64_COMMON "+/";
  char *result = resized(NULL, strlen(text) + 1), *end = result;
  uint32_t bits = 0, count = 0;
  for (; *text != 0 && *text != '='; text++) {
    const char *digit = strchr(digits, *text);
    if (digit == NULL) return NULL;
    bits = bits << DIGIT_BITS | (uint32_t)(digit - digits);
    count += DIGIT_BITS;
    if (count >= 8) *end++ = (char)(bits >> (count -= 8));
  }
  *end = 0;
  return result;
}

/// The host of an address such as `https://index.docker.io/v1/`.
static const char *host_of(const char *address) {
  const char *scheme_end = strstr(address, "://");
  if (scheme_end != NULL) address = scheme_end + 3;
  char *host = formatted("%.*s", (int)strcspn(address, "/"), address);
  return strcmp(host, "index.docker.io") == 0 || strcmp(host, "registry-1.docker.io") == 0 ? DOCKER_HUB : host;
}

/// The first part of a name is a registry only if it looks like a host.
static const char *registry_of(const char *image) {
  if (strchr(image, '/') == NULL) return DOCKER_HUB;
  const char *host = host_of(image);
  return strpbrk(host, ".:") != NULL || strcmp(host, "localhost") == 0 ? host : DOCKER_HUB;
}

// MARK: Without the rights of root

/// NULL: there is neither a password nor a token.
static const char *finding_of_login(const char *name, const char *password, const char *token, const char *registry) {
  json_t *login = json_pack("{ss ss ss ss}", "username", name, "password", password, "identitytoken", token,
                            "serveraddress", registry);
  if (login == NULL) return formatted("%c", FOUND_INVALID_ENTRY);
  return *password == 0 && *token == 0 ? NULL : formatted("%c%s", FOUND_PASSWORD, encoded(json_dumps(login, JSON_COMPACT)));
}

/// NULL: the entry is empty, because a credential helper has the password.
static const char *finding_in_entry(const json_t *entry, const char *registry) {
  const char *name = engine_text(entry, "username"), *password = engine_text(entry, "password");
  const char *token = engine_text(entry, "identitytoken"), *both = engine_text(entry, "auth");
  if (*both != 0) {
    char *rest = decoded(both);
    name = strsep(&rest, ":");
    password = rest;
  }
  return finding_of_login(name, password, token, registry);
}

static const char *finding_in_file(const void *input) {
  const struct password_search *search = input;
  json_t *configuration = search->text == NULL ? NULL : json_loadb(search->text, search->size, 0, NULL), *entry;
  if (!json_is_object(configuration)) return formatted("%c", FOUND_INVALID_FILE);
  const char *address;
  json_object_foreach(json_object_get(configuration, "credHelpers"), address, entry) {
    bool is_named = strcmp(host_of(address), search->registry) == 0 && json_string_length(entry) > 0;
    if (is_named) return formatted("%c%s", FOUND_HELPER, json_string_value(entry));
  }
  json_object_foreach(json_object_get(configuration, "auths"), address, entry) {
    const char *finding = strcmp(host_of(address), search->registry) == 0 ? finding_in_entry(entry, search->registry) : NULL;
    if (finding != NULL) return finding;
  }
  const char *store = engine_text(configuration, "credsStore");
  return formatted("%c%s", *store != 0 ? FOUND_HELPER : FOUND_NOTHING, store);
}

static const char *finding_in_answer(const void *input) {
  const struct password_search *search = input;
  json_t *answer = search->text == NULL ? NULL : json_loadb(search->text, search->size, 0, NULL);
  const char *name = engine_text(answer, "Username");
  const char *secret = engine_text(answer, "Secret");
  const char *finding = strcmp(name, "<token>") == 0 ? finding_of_login("", "", secret, search->registry)
                                                     : finding_of_login(name, secret, "", search->registry);
  return finding != NULL ? finding : formatted("%c", FOUND_NOTHING);
}

// MARK: In the driver

/// Reads and closes a file. False: it is empty.
static bool read_text(int file, struct password_search *search) {
  struct stat found;
  ssize_t count = -1;
  if (fstat(file, &found) == 0 && S_ISREG(found.st_mode) && found.st_size <= FILE_BYTES_MAX) {
    search->text = resized(NULL, (size_t)found.st_size);
    count = pread(file, search->text, (size_t)found.st_size, 0);
  }
  close(file);
  search->size = count < 0 ? 0 : (size_t)count;
  return count != 0;
}

/// False: the user has no such file, or it is empty.
static bool read_configuration(const char *path, struct password_search *search) {
  struct task_user user = setting_user();
  int file = open_as_user(&user, path, O_RDONLY | O_NONBLOCK | O_NOCTTY);
  // Accounts such as `nobody` can't enter their home directory.
  if (file < 0 && (errno == ENOENT || errno == ENOTDIR || errno == EACCES)) return false;
  if (file < 0) fail(REASON_IMAGE, "cannot read %s: %s; repair or remove it", path, strerror(errno));
  return read_text(file, search);
}

/// The user's files control a helper, so it gets only the user's rights, and no variable or descriptor of the agent.
static noreturn void become_helper(char *program, int input, int output) {
  failure_silence();
  struct task_user user = setting_user();
  char **variables = WORDS(formatted("HOME=%s", setting("HOME")), formatted("PATH=%s", getenv("PATH") ?: "/usr/bin:/bin"));
  dup2(input, STDIN_FILENO);
  dup2(output, STDOUT_FILENO);
  dup2(open("/dev/null", O_WRONLY), STDERR_FILENO);
  closefrom(STDERR_FILENO + 1);
  if ((!is_other_user(&user) || user_become(&user)) && chdir("/") == 0) execve(program, WORDS(program, "get"), variables);
  _exit(EXIT_NOT_EXECUTABLE);
}

/// Returns the finding in the answer of a credential helper. If that fails, the image may still be public.
static const char *ask_helper(const char *name, const char *registry) {
  // Only the operator chooses the programs.
  char *program = strchr(name, '/') == NULL ? tool_find(name) : NULL;
  if (program == NULL) return formatted("%c", FOUND_NOTHING);
  int input = memfd_create("input", MFD_CLOEXEC);
  int output = memfd_create("output", MFD_CLOEXEC);
  const char *address = strcmp(registry, DOCKER_HUB) == 0 ? DOCKER_HUB_ADDRESS : registry;
  pid_t child = output < 0 || pwrite(input, address, strlen(address), 0) < 0 ? -1 : fork();
  if (child < 0) fail(REASON_DRIVER, "cannot start %s: %s", program, strerror(errno));
  if (child == 0) become_helper(program, input, output);
  close(input);
  while (waitpid(child, NULL, 0) < 0 && errno == EINTR) continue;
  struct password_search search = {.registry = registry};
  read_text(output, &search);
  return parse_unprivileged(finding_in_answer, &search, formatted("the answer of %s", name));
}

struct registry_login engine_login(const char *image) {
  const char *registry = registry_of(image), *path = formatted("%s/.docker/config.json", setting("HOME"));
  struct password_search search = {.registry = registry};
  bool has_file = *setting("HOME") != 0 && read_configuration(path, &search);
  const char *finding = has_file ? parse_unprivileged(finding_in_file, &search, path) : formatted("%c", FOUND_NOTHING);
  const char *helper = *finding == FOUND_HELPER ? formatted("docker-credential-%.100s", finding + 1) : NULL;
  if (helper != NULL) finding = ask_helper(helper, registry);
  switch (*finding) {
    case FOUND_PASSWORD:
      // Other characters could change the request to the engine.
      if (strspn(finding + 1, BASE64_FOR_URLS "=") != strlen(finding + 1)) break;
      return (struct registry_login){finding + 1, formatted("check the password for %s in %s", registry, helper ?: path)};
    case FOUND_NOTHING:
      if (helper != NULL) {
        return (struct registry_login){NULL, formatted("check that %s is in the agent's PATH, and answers for %s without a prompt", helper, registry)};
      }
      return (struct registry_login){NULL, formatted("run `docker login %s` on the node as the task's user", registry)};
    case FOUND_INVALID_ENTRY:
      fail(REASON_IMAGE, "invalid entry for %s in %s: run `docker login %s` again", registry, path, registry);
  }
  fail(REASON_IMAGE, "invalid file %s: remove it, and run `docker login` again", path);
}
