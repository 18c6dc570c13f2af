#define _GNU_SOURCE
#include "cluster.h"

#include <errno.h>
#include <fcntl.h>
#include <grpc/support/alloc.h>
#include <grpc/support/string_util.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "configuration.h"
#include "login.h"
#include "reeve.h"

// The tests choose another path, because the machine may run the service.
#ifndef SERVICE_SOCKET
#define SERVICE_SOCKET "/run/reeve/login.sock"
#endif
// An agent waits for a master before it answers.
#define LOGIN_SECONDS_MAX 15
// A renewal has a shorter limit, because the old token may still work and `reeve_close` waits for the renewal.
#ifndef RENEWAL_SECONDS_MAX
#define RENEWAL_SECONDS_MAX 3
#endif

/// Returns an environment variable. NULL: it is unset or empty.
static const char *variable(const char *name) {
  const char *value = getenv(name);
  return value == NULL || *value == 0 ? NULL : value;
}

static char *path_in_data_directory(const char *name) {
  char *path = NULL;
  const char *base;
  if ((base = variable("REEVE_DATA")) != NULL) {
    gpr_asprintf(&path, "%s/%s", base, name);
  } else if ((base = variable("XDG_STATE_HOME")) != NULL) {
    gpr_asprintf(&path, "%s/reeve/%s", base, name);
  } else {
    base = variable("HOME");
    gpr_asprintf(&path, "%s/.local/state/reeve/%s", base == NULL ? "" : base, name);
  }
  return path;
}

static char *installed_login_path(void) {
  char *path = NULL;
  const char *base = variable("XDG_CONFIG_HOME"), *home = variable("HOME");
  if (base != NULL) {
    gpr_asprintf(&path, "%s/reeve/login", base);
  } else {
    gpr_asprintf(&path, "%s/.config/reeve/login", home == NULL ? "" : home);
  }
  return path;
}

static bool can_access(const char *path, int mode) { return faccessat(AT_FDCWD, path, mode, AT_EACCESS) == 0; }

/// Returns the file's text without surrounding white space, for `gpr_free`. NULL: see `errno`.
static char *read_text(const char *path, struct stat *status) {
  int file = open(path, O_RDONLY | O_CLOEXEC);
  if (file < 0) return NULL;
  char *text = fstat(file, status) == 0 ? login_read_text(file) : NULL;
  int error = errno;
  close(file);
  errno = error;
  return text;
}

static bool is_address(const char *text) {
  const char *colon = strrchr(text, ':');
  if (colon == NULL || colon == text || colon[1] == 0) return false;
  if (strspn(colon + 1, "0123456789") != strlen(colon + 1) || strlen(colon + 1) > 5) return false;
  return strtol(colon + 1, NULL, 10) <= 65535;
}

static int parse_addresses(struct cluster *cluster, const char *text, const char *field, char *why, size_t why_size) {
  char *copy = gpr_strdup(text), *rest = copy, *part;
  int result = 0;
  while (result == 0 && (part = strsep(&rest, ",")) != NULL) {
    part += strspn(part, " ");
    if (*part == 0) continue;
    if (!is_address(part)) {
      snprintf(why, why_size, "%s: \"%s\" is not HOST:PORT, such as 127.0.0.1:7070.", field, part);
      result = REEVE_INVALID;
      break;
    }
    size_t bytes = (cluster->address_count + 1) * sizeof *cluster->addresses;
    cluster->addresses = gpr_realloc(cluster->addresses, bytes);
    cluster->addresses[cluster->address_count++] = gpr_strdup(part);
  }
  gpr_free(copy);
  if (result == 0 && cluster->address_count == 0) {
    snprintf(why, why_size, "%s: no address in it: write HOST:PORT, or several with commas.", field);
    result = REEVE_INVALID;
  }
  return result;
}

/// Takes the first of: `given`, REEVE_ADDRESS, the addresses of `login`, the file `address`.
static int find_addresses(struct cluster *cluster, const char *given, const struct login *login, char *why, size_t why_size) {
  if (given != NULL) return parse_addresses(cluster, given, "addresses", why, why_size);
  const char *named = variable("REEVE_ADDRESS");
  if (named != NULL) return parse_addresses(cluster, named, "REEVE_ADDRESS", why, why_size);
  if (login != NULL) return parse_addresses(cluster, login->addresses, "addresses of the login", why, why_size);
  char *path = path_in_data_directory("address");
  struct stat status;
  char *text = read_text(path, &status);
  int result = REEVE_UNAVAILABLE;
  if (text == NULL) {
    snprintf(
        why, why_size,
        "No cluster was found: REEVE_ADDRESS is not set, and there is no \"%s\". Start one with `reeve up`, or set "
        "REEVE_ADDRESS and REEVE_TOKEN_FILE.",
        path);
  } else {
    result = parse_addresses(cluster, text, path, why, why_size);
  }
  gpr_free(text);
  gpr_free(path);
  return result;
}

static bool is_private(const char *path, mode_t mode, char *why, size_t why_size) {
  if ((mode & (S_IRWXG | S_IRWXO)) == 0) return true;
  snprintf(why, why_size, "The token file \"%s\" can be read by others. Run: chmod 600 %s", path, path);
  return false;
}

static void set_token(struct cluster *cluster, const char *token) {
  gpr_free(cluster->authorization);
  gpr_asprintf(&cluster->authorization, "Bearer %s", token);
}

/// Uses the login, and frees it.
static int take_login(struct cluster *cluster, struct login *login, const char *addresses, char *why, size_t why_size) {
  set_token(cluster, login->token);
  cluster->authority = gpr_strdup(login->authority);
  int result = find_addresses(cluster, addresses, login, why, why_size);
  login_free(login);
  return result;
}

/// Reads `ca.pem` next to the token file, after resolving links.
static int read_authority(struct cluster *cluster, const char *token_file, char *why, size_t why_size) {
  char *resolved = realpath(token_file, NULL), *path = NULL;
  const char *base = resolved == NULL ? token_file : resolved, *slash = strrchr(base, '/');
  gpr_asprintf(&path, "%.*sca.pem", slash == NULL ? 0 : (int)(slash - base) + 1, base);
  free(resolved);
  struct stat status;
  char *text = read_text(path, &status);
  const char *problem = text == NULL ? strerror(errno) : "it holds no complete certificate";
  cluster->authority = text == NULL ? NULL : login_certificate(text);
  if (cluster->authority == NULL) {
    snprintf(
        why, why_size,
        "The cluster's certificate \"%s\" cannot be read (%s). Copy `ca.pem` from the data directory of a master, or use a "
        "login from `reeve token create`.",
        path, problem);
  }
  gpr_free(text);
  gpr_free(path);
  return cluster->authority == NULL ? REEVE_DENIED : 0;
}

static int take_token(struct cluster *cluster, const char *path, const char *text, mode_t mode, char *why, size_t why_size) {
  // This check comes first, so that no error advises changing the mode of /dev/null.
  if (!login_is_token(text)) {
    snprintf(why, why_size, "The token file \"%s\" holds no token.", path);
    return REEVE_DENIED;
  }
  if (!is_private(path, mode, why, why_size)) return REEVE_DENIED;
  set_token(cluster, text);
  return read_authority(cluster, path, why, why_size);
}

/// Uses a file that holds a login or the cluster token.
static int use_file(struct cluster *cluster, const char *path, const char *addresses, char *why, size_t why_size) {
  struct stat status = {0};
  char *text = read_text(path, &status);
  if (text == NULL) {
    snprintf(
        why, why_size,
        "The token file \"%s\" cannot be read (%s). Set REEVE_TOKEN_FILE to a login from `reeve token create`, or to the file "
        "`token` in the data directory of the cluster.",
        path, strerror(errno));
    return REEVE_DENIED;
  }
  int result;
  if (login_is_one(text)) {
    struct login login;
    result = is_private(path, status.st_mode, why, why_size) ? login_parse(&login, text, path, why, why_size) : REEVE_DENIED;
    if (result == 0) result = take_login(cluster, &login, addresses, why, why_size);
  } else {
    result = find_addresses(cluster, addresses, NULL, why, why_size);
    if (result == 0) result = take_token(cluster, path, text, status.st_mode, why, why_size);
  }
  gpr_free(text);
  return result;
}

static int use_socket(struct cluster *cluster, const char *path, const char *addresses, char *why, size_t why_size) {
  struct login login;
  int result = login_ask(&login, path, LOGIN_SECONDS_MAX, why, why_size);
  if (result != 0) return result;
  // The program may change its directory before the next connection.
  char *resolved = realpath(path, NULL);
  cluster->login_socket = gpr_strdup(resolved == NULL ? path : resolved);
  free(resolved);
  return take_login(cluster, &login, addresses, why, why_size);
}

/// Uses a token file without a login, with the addresses in the file `address` next to it.
static int use_token_with_address_file(struct cluster *cluster, const char *token, char *why, size_t why_size) {
  char *path = NULL;
  gpr_asprintf(&path, "%.*saddress", (int)(strrchr(token, '/') - token) + 1, token);
  struct stat status;
  char *addresses = read_text(path, &status);
  int result = REEVE_UNAVAILABLE;
  if (addresses != NULL) {
    result = use_file(cluster, token, addresses, why, why_size);
  } else {
    snprintf(why, why_size, "no cluster found: \"%s\" doesn't exist; start it, or set its address in config.yaml", path);
  }
  gpr_free(addresses);
  gpr_free(path);
  return result;
}

/// Uses a cluster of the configuration file.
static int use_configured(struct cluster *cluster, const struct configured_cluster *found, const char *addresses, char *why,
                          size_t why_size) {
  if (addresses == NULL) addresses = variable("REEVE_ADDRESS") != NULL ? variable("REEVE_ADDRESS") : found->address;
  char *token = gpr_strdup(found->token_file), *login_socket = NULL;
  if (found->data != NULL) {
    gpr_asprintf(&token, "%s/token", found->data);
    gpr_asprintf(&login_socket, "%s/login.sock", found->data);
  }
  struct stat status;
  char *text = read_text(token, &status);
  int result;
  if (text == NULL && login_socket != NULL && can_access(login_socket, F_OK)) {
    result = use_socket(cluster, login_socket, addresses, why, why_size);
  } else if (addresses != NULL || text == NULL || login_is_one(text)) {
    result = use_file(cluster, token, addresses, why, why_size);
  } else {
    result = use_token_with_address_file(cluster, token, why, why_size);
  }
  gpr_free(text);
  gpr_free(token);
  gpr_free(login_socket);
  return result;
}

/// Uses the login that `reeve login` has stored under a name, or else the cluster in the configuration file.
static int use_named(struct cluster *cluster, const char *name, const char *addresses, char *why, size_t why_size) {
  char *installed = installed_login_path(), *path = NULL, *configuration = NULL;
  int directory_length = (int)(strlen(installed) - strlen("login")), result;
  gpr_asprintf(&path, "%.*sclusters/%s", directory_length, installed, name);
  gpr_asprintf(&configuration, "%.*sconfig.yaml", directory_length, installed);
  if (*name != '.' && strchr(name, '/') == NULL && can_access(path, F_OK)) {
    result = use_file(cluster, path, addresses, why, why_size);
  } else {
    struct configured_cluster found;
    result = configuration_find(&found, configuration, name, variable("HOME") == NULL ? "" : variable("HOME"), why, why_size);
    if (result == 0) result = use_configured(cluster, &found, addresses, why, why_size);
    configuration_free(&found);
  }
  gpr_free(installed);
  gpr_free(path);
  gpr_free(configuration);
  return result;
}

/// Uses the default cluster, the service of this machine, or the data directory.
static int use_defaults(struct cluster *cluster, const char *addresses, char *why, size_t why_size) {
  char *installed = installed_login_path(), *address = path_in_data_directory("address");
  char *token = path_in_data_directory("token"), *login_socket = path_in_data_directory("login.sock");
  bool is_chosen = variable("REEVE_DATA") != NULL;
  bool wants_default = !is_chosen && variable("REEVE_CLUSTER") == NULL;
  char target[PATH_MAX] = "";
  int result;
  if (wants_default && can_access(installed, F_OK)) {
    result = use_file(cluster, installed, addresses, why, why_size);
  } else if (wants_default && readlink(installed, target, sizeof target - 1) > 0) {
    // If the default is a cluster of the configuration file, the link has only its name.
    result = use_named(cluster, basename(target), addresses, why, why_size);
  } else if (!is_chosen && !can_access(address, F_OK) && can_access(SERVICE_SOCKET, F_OK)) {
    result = use_socket(cluster, SERVICE_SOCKET, addresses, why, why_size);
  } else if (can_access(token, R_OK)) {
    result = use_file(cluster, token, addresses, why, why_size);
  } else if (can_access(login_socket, F_OK)) {
    result = use_socket(cluster, login_socket, addresses, why, why_size);
  } else {
    // Report a missing cluster first, because that error is more helpful than one about its missing token.
    result = find_addresses(cluster, addresses, NULL, why, why_size);
    cluster_free(cluster);
    if (result == 0) result = use_file(cluster, token, addresses, why, why_size);
  }
  gpr_free(installed);
  gpr_free(address);
  gpr_free(token);
  gpr_free(login_socket);
  return result;
}

char *cluster_list_addresses(const struct cluster *cluster) {
  char *list = gpr_strdup("");
  for (size_t i = 0; i < cluster->address_count; i++) {
    char *start = list;
    gpr_asprintf(&list, "%s%s%s", start, i == 0 ? "" : ",", cluster->addresses[i]);
    gpr_free(start);
  }
  return list;
}

void cluster_take_addresses(struct cluster *cluster, struct cluster *source) {
  struct cluster old = {.addresses = cluster->addresses, .address_count = cluster->address_count};
  cluster->addresses = source->addresses;
  cluster->address_count = source->address_count;
  source->addresses = NULL;
  source->address_count = 0;
  cluster_free(source);
  cluster_free(&old);
}

/// Takes the masters that programs of this user have learned. They include the given ones.
static void use_learned_addresses(struct cluster *cluster) {
  char ignored[512], *installed = installed_login_path();
  gpr_asprintf(&cluster->learned_file, "%.*smasters/%.200s", (int)(strlen(installed) - strlen("login")), installed, cluster->given);
  struct stat status;
  struct cluster learned = {0};
  char *text = read_text(cluster->learned_file, &status);
  if (text != NULL && parse_addresses(&learned, text, "", ignored, sizeof ignored) == 0) cluster_take_addresses(cluster, &learned);
  cluster_free(&learned);
  gpr_free(text);
  gpr_free(installed);
}

int cluster_find(struct cluster *cluster, const char *addresses, const char *token_file, char *why, size_t why_size) {
  *cluster = (struct cluster){0};
  const char *file = token_file != NULL ? token_file : variable("REEVE_TOKEN_FILE");
  const char *task_socket = variable("REEVE_LOGIN_SOCKET"), *name = variable("REEVE_CLUSTER");
  int result;
  if (file != NULL) {
    result = use_file(cluster, file, addresses, why, why_size);
  } else if (name != NULL && strcmp(name, "local") != 0) {
    result = use_named(cluster, name, addresses, why, why_size);
  } else if (task_socket != NULL) {
    result = use_socket(cluster, task_socket, addresses, why, why_size);
  } else {
    result = use_defaults(cluster, addresses, why, why_size);
  }
  if (result == 0) cluster->given = cluster_list_addresses(cluster);
  if (result == 0 && cluster->login_socket == NULL) use_learned_addresses(cluster);
  if (result != 0) cluster_free(cluster);
  return result;
}

bool cluster_renew_token(struct cluster *cluster, char *why, size_t why_size) {
  struct login login;
  if (login_ask(&login, cluster->login_socket, RENEWAL_SECONDS_MAX, why, why_size) != 0) return false;
  // The authority stays, so that a session never moves to another cluster.
  set_token(cluster, login.token);
  login_free(&login);
  return true;
}

void cluster_free(struct cluster *cluster) {
  for (size_t i = 0; i < cluster->address_count; i++) gpr_free(cluster->addresses[i]);
  gpr_free(cluster->addresses);
  gpr_free(cluster->authorization);
  gpr_free(cluster->authority);
  gpr_free(cluster->login_socket);
  gpr_free(cluster->given);
  gpr_free(cluster->learned_file);
  gpr_free(cluster->announced);
  *cluster = (struct cluster){0};
}
