#define _GNU_SOURCE
#include "engine_files.h"

#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <linux/openat2.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include "../ReeveSpawn/process_tree.h"
#include "accounts.h"
#include "engine_api.h"
#include "engine_containers.h"
#include "entrypoint.h"
#include "failure.h"
#include "settings.h"
#include "tools.h"
#include "usage_report.h"

// The driver reads the files of an image into its memory.
#define ACCOUNT_FILE_MAX (1 << 20)
#define TAR_BLOCK 512

/// Links can't lead out of the container.
static int open_in(int root, const char *path, int flags, uint64_t rules) {
  struct open_how how = {.flags = (unsigned)(flags | O_CLOEXEC), .resolve = RESOLVE_IN_ROOT | RESOLVE_NO_MAGICLINKS | rules};
  return (int)syscall(SYS_openat2, root, path, &how, sizeof how);
}

int engine_open_root(int process, const char *socket_file) {
  int root = openat(process, "root", O_PATH | O_DIRECTORY | O_CLOEXEC);
  struct stat outside, inside;
  if (root < 0 || fstat(open_in(root, ENTRYPOINT_SOCKET, O_PATH, 0), &inside) != 0 || stat(socket_file, &outside) != 0) return -1;
  return inside.st_dev == outside.st_dev && inside.st_ino == outside.st_ino ? root : -1;
}

// MARK: Accounts

/// Opens a regular file of the image itself. -1: there is none.
static int open_of_image(int root, const char *path, int flags) {
  int found = open_in(root, path, O_PATH, RESOLVE_NO_XDEV);
  struct stat status;
  if (found < 0 || fstat(found, &status) != 0 || !S_ISREG(status.st_mode) || status.st_size > ACCOUNT_FILE_MAX) return -1;
  return open(formatted("/proc/self/fd/%d", found), flags | O_CLOEXEC);
}

static char *text_of_image(int root, const char *path) {
  int file = open_of_image(root, path, O_RDONLY);
  return file < 0 ? NULL : read_to_end(file, NULL);
}

static void choose_home(int root, const json_t *description) {
  if (strcmp(setting("SET_HOME"), formatted("%s/home", setting("TEMPORARY"))) != 0) return;
  uid_t uid = setting_user().uid;
  const char *home = account_home(text_of_image(root, "/etc/passwd"));
  size_t index;
  json_t *variable;
  json_array_foreach(json_object_get(json_object_get(description, "Config"), "Env"), index, variable) {
    if (json_is_string(variable) && has_prefix(json_string_value(variable), "HOME=")) home = json_string_value(variable) + 5;
  }
  struct stat status;
  if (*home != '/' || mount_containing(setting_mounts(), home) != NULL) return;
  if (fstat(open_in(root, home, O_PATH | O_DIRECTORY, 0), &status) != 0) return;
  mode_t needed = status.st_uid == uid ? S_IRWXU : S_IRWXO;
  if ((status.st_mode & needed) == needed) setting_change("SET_HOME", home);
}

/// Appends a file of root to a tar archive.
static void add_to_archive(FILE *archive, const char *path, const char *text) {
  char header[TAR_BLOCK] = {0};
  size_t size = strlen(text);
  strcpy(header, path + 1);
  sprintf(header + 100, "0000644%c0000000%c0000000%c%011zo%c00000000000%c        0", 0, 0, 0, size, 0, 0);
  unsigned sum = 0;
  for (size_t i = 0; i < TAR_BLOCK; i++) sum += (unsigned char)header[i];
  sprintf(header + 148, "%06o", sum);
  fwrite(header, 1, TAR_BLOCK, archive);
  fputs(text, archive);
  for (; size % TAR_BLOCK != 0; size++) fputc(0, archive);
}

void engine_add_account(const char *attempt, int root, const json_t *description) {
  // An engine without root names the user itself.
  if (root < 0 || engine_is_rootless()) return;
  choose_home(root, description);
  struct engine_request upload = {"PUT", engine_container_path(attempt, "/archive?path=%2F"), .body = NULL};
  FILE *archive = open_memstream(&upload.archive, &upload.archive_size);
  ACCOUNT_FILES_EACH(file) {
    const char *before = text_of_image(root, file->path), *text = account_file_complete(file, before);
    if (before != NULL && strcmp(before, text) == 0) continue;
    // The engine takes a hundred times as long, but an agent without root needs it.
    int direct = open_of_image(root, file->path, O_WRONLY);
    if (direct < 0 || dprintf(direct, "%s", text) < 0) add_to_archive(archive, file->path, text);
    if (direct >= 0) close(direct);
  }
  if (ftell(archive) == 0) return;
  fwrite((char[2 * TAR_BLOCK]){0}, 1, 2 * TAR_BLOCK, archive);
  fclose(archive);
  struct engine_answer answer = engine_call(upload);
  if (answer.has_error) fail(REASON_START, "cannot add the user to /etc/passwd: %s; check /etc in the image", answer.message);
}

// MARK: Size

/// -1: the directory can't be read.
static long long bytes_in(const char *directory) {
  if (*directory == 0 || access(directory, R_OK | X_OK) != 0) return -1;
  FTS *walk = fts_open(WORDS((char *)directory), FTS_PHYSICAL | FTS_COMFOLLOW | FTS_XDEV, NULL);
  if (walk == NULL) return -1;
  long long bytes = 0;
  for (FTSENT *entry; (entry = fts_read(walk)) != NULL;) {
    const struct stat *status = entry->fts_statp;
    if (entry->fts_info == FTS_D) bytes += status->st_blocks * 512;
    if (entry->fts_info == FTS_F && status->st_nlink > 0) bytes += status->st_blocks * 512 / (long long)status->st_nlink;
  }
  fts_close(walk);
  return bytes;
}

/// Without root, a volume is only readable through a child of the container's first process.
static long long bytes_in_volume(const json_t *volume, pid_t first) {
  long long bytes = bytes_in(engine_text(volume, "Source"));
  static struct process_tree tree;
  if (bytes < 0 && tree.count == 0) tree_read(&tree);
  TREE_EACH(process, &tree) {
    if (bytes >= 0 || first <= 0 || process->parent != first) continue;
    bytes = bytes_in(formatted("/proc/%d/root/%s", (int)process->pid, engine_text(volume, "Destination")));
  }
  return bytes < 0 ? 0 : bytes;
}

static json_t *inspect(const char *attempt, const char *query) {
  struct engine_answer answer = engine_call((struct engine_request){"GET", engine_container_path(attempt, query), .is_probe = true});
  if (answer.has_error && answer.status != 404) fail(REASON_DRIVER, "cannot measure the container: %s", answer.message);
  return answer.has_error ? NULL : answer.body;
}

static long long bytes_of_container(const char *attempt) {
  json_t *container = inspect(attempt, "/json"), *mount;
  long long bytes = bytes_in(engine_text(json_object_get(json_object_get(container, "GraphDriver"), "Data"), "UpperDir"));
  // The engine's own measurement is slower, and counts the holes in files.
  if (bytes < 0) bytes = json_integer_value(json_object_get(inspect(attempt, "/json?size=true"), "SizeRw"));
  pid_t first = (pid_t)json_integer_value(json_object_get(json_object_get(container, "State"), "Pid"));
  size_t index;
  json_array_foreach(json_object_get(container, "Mounts"), index, mount) {
    if (strcmp(engine_text(mount, "Type"), "volume") == 0) bytes += bytes_in_volume(mount, first);
  }
  return bytes;
}

int engine_size(const char *attempt) {
  printf("%lld\n", bytes_of_container(attempt));
  return 0;
}

void engine_report_final_size(const char *attempt) {
  pid_t child = fork();
  if (child > 0) waitpid(child, NULL, 0);
  if (child != 0) return;
  failure_silence();
  usage_set(USAGE_FINAL_SIZE, (uint64_t)bytes_of_container(attempt));
  usage_publish();
  _exit(0);
}
