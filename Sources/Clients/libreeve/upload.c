#define _GNU_SOURCE
#include "upload.h"

#include <dirent.h>
#include <errno.h>
#include <grpc/support/alloc.h>
#include <grpc/support/string_util.h>
#include <limits.h>
#include <openssl/evp.h>
#include <pwd.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "reeve/api/v1/file_service.pb-c.h"

// Each task unpacks a copy, so more is better kept on a shared file system.
#define BYTES_MAX (100 << 20)
#define FILES_MAX 100000
/// Only a single file makes a larger archive. Unchanged archives aren't sent again.
#define ARCHIVE_BYTES (4 << 20)
/// The limit of WriteUpload. Parts are large, because each call opens a connection.
#define PART_BYTES (4 << 20)
/// Answers without progress, such as while the nodes that keep an archive change.
#define IDLE_ANSWERS_MAX 20
#define TAR_BLOCK 512
#define TAR_NAME_MAX 100

struct upload {
  reeve_client *client;
  char root[PATH_MAX];
  bool has_git;
  struct strings paths;  // absolute
  int64_t bytes;
  FILE *archive;
  uint8_t buffer[PART_BYTES];
};

static void strings_add(struct strings *list, const char *text) {
  // The capacity doubles at each power of two.
  if ((list->count & (list->count - 1)) == 0) list->items = gpr_realloc(list->items, (2 * list->count + 1) * sizeof(char *));
  list->items[list->count++] = gpr_strdup(text);
}

void strings_free(struct strings *list) {
  for (size_t i = 0; i < list->count; i++) gpr_free(list->items[i]);
  gpr_free(list->items);
}

static int reject(struct upload *upload, const char *path, const char *problem) {
  return client_fail(upload->client, REEVE_INVALID, "upload: \"%s\" %s", path, problem);
}

static int fail_to_read(struct upload *upload, const char *path) {
  return client_fail(
      upload->client, REEVE_FILE_ERROR, "upload: can't read \"%s\": %s; check the path and its permissions", path, strerror(errno));
}

static int fail_to_buffer(struct upload *upload) {
  return client_fail(upload->client, REEVE_FILE_ERROR, "upload: can't use a temporary file: %s; check /tmp", strerror(errno));
}

// MARK: Choosing files

/// Whether the first `length` bytes of a path name the top of a Git repository.
static bool is_repository(const char *path, size_t length) {
  char git[PATH_MAX + 8];
  snprintf(git, sizeof git, "%.*s/.git", (int)length, path);
  return access(git, F_OK) == 0;
}

static bool contains(const char *root, const char *path) {
  char real[PATH_MAX];
  size_t length = strlen(root);
  return path != NULL && realpath(path, real) != NULL && strncmp(real, root, length) == 0 && strchr("/", real[length]) != NULL;
}

/// Lists the tracked files, and the new ones that aren't ignored.
static int list_with_git(struct upload *upload, char *directory, struct strings *names) {
  FILE *output = tmpfile();
  if (output == NULL) return fail_to_buffer(upload);
  char *command[] = {"git", "-C", directory, "ls-files", "--cached", "--others", "--exclude-standard", "-z", NULL};
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  posix_spawn_file_actions_adddup2(&actions, fileno(output), STDOUT_FILENO);
  pid_t git;
  int ending = -1;
  if (posix_spawnp(&git, "git", &actions, NULL, command, environ) == 0) TEMP_FAILURE_RETRY(waitpid(git, &ending, 0));
  posix_spawn_file_actions_destroy(&actions);
  rewind(output);
  char *name = NULL;
  for (size_t capacity = 0; getdelim(&name, &capacity, 0, output) > 1;) {
    // The name of an inner repository ends with a slash.
    if (name[strlen(name) - 1] == '/') name[strlen(name) - 1] = 0;
    strings_add(names, name);
  }
  free(name);
  fclose(output);
  return ending == 0 ? 0 : reject(upload, directory, "can't be listed by git; check the repository with `git status`");
}

static int list_all(struct upload *upload, const char *directory, struct strings *names) {
  struct dirent **entries;
  int count = scandir(directory, &entries, NULL, alphasort);
  if (count < 0) return fail_to_read(upload, directory);
  for (int i = 0; i < count; i++) {
    if (strcmp(entries[i]->d_name, ".") != 0 && strcmp(entries[i]->d_name, "..") != 0) strings_add(names, entries[i]->d_name);
    free(entries[i]);
  }
  free(entries);
  return 0;
}

static int choose_file(struct upload *upload, const char *path, int64_t size) {
  // A node takes a file with this name for the standard input.
  if (strcmp(path + strlen(upload->root), "/.reeve-stdin") == 0) return reject(upload, path, "has a reserved name; rename it");
  strings_add(&upload->paths, path);
  upload->bytes += size;
  if (upload->bytes <= BYTES_MAX && upload->paths.count <= FILES_MAX) return 0;
  return reject(upload, upload->root, "has more than 100 MiB or 100,000 files; choose a smaller directory, or let Git ignore files");
}

static int choose_files(struct upload *upload, char *directory) {
  char rules[PATH_MAX + 16];
  snprintf(rules, sizeof rules, "%s/.reeveignore", directory);
  if (access(rules, F_OK) == 0) return reject(upload, rules, "isn't supported by libreeve; use `reeve submit --upload`");
  struct strings names = {0};
  int status = upload->has_git ? list_with_git(upload, directory, &names) : list_all(upload, directory, &names);
  for (size_t i = 0; status == 0 && i < names.count; i++) {
    char *path;
    gpr_asprintf(&path, "%s/%s", directory, names.items[i]);
    struct stat found;
    if (lstat(path, &found) != 0) {
      // Git also names files that were deleted.
      if (errno != ENOENT && errno != ENOTDIR) status = fail_to_read(upload, path);
    } else if (S_ISREG(found.st_mode) || S_ISLNK(found.st_mode)) {
      status = choose_file(upload, path, found.st_size);
    } else if (S_ISDIR(found.st_mode) && (!upload->has_git || is_repository(path, strlen(path)))) {
      status = choose_files(upload, path);
    }
    gpr_free(path);
  }
  strings_free(&names);
  return status;
}

static int choose_root(struct upload *upload, const char *directory) {
  char *root = upload->root, storage[4096];
  struct stat found;
  if (realpath(directory, root) == NULL || stat(root, &found) != 0) return fail_to_read(upload, directory);
  if (!S_ISDIR(found.st_mode)) return reject(upload, root, "isn't a directory; name the directory of your project");
  struct passwd entry, *user;
  getpwuid_r(getuid(), &entry, storage, sizeof storage, &user);
  if (strcmp(root, "/") == 0 || contains(root, getenv("HOME")) || (user != NULL && contains(root, user->pw_dir))) {
    return reject(upload, root, "contains your home directory; name the directory of your project");
  }
  for (size_t end = strlen(root); end > 0; end--) upload->has_git |= strchr("/", root[end]) != NULL && is_repository(root, end);
  int status = choose_files(upload, root);
  return status != 0 || upload->paths.count > 0 ? status : reject(upload, root, "has no files to send; name another directory");
}

// MARK: Packing, in the format of GNU tar

static const char zeros[2 * TAR_BLOCK];

static void fill_block(FILE *archive) { fwrite(zeros, 1, (size_t)-ftell(archive) % TAR_BLOCK, archive); }

static void write_header(FILE *archive, char type, const char *name, const char *target, const struct stat *file) {
  const unsigned long long eleven_digits = 077777777777;
  const unsigned seven_digits = 07777777;
  char header[TAR_BLOCK] = {0};
  memcpy(header, name, strnlen(name, TAR_NAME_MAX));
  snprintf(header + 100, 8, "%07o", file->st_mode & S_IXUSR ? 0755 : 0644);
  memcpy(header + 108, "0000000", 8);  // the user
  memcpy(header + 116, "0000000", 8);  // the group
  snprintf(header + 124, 12, "%011llo", (unsigned long long)file->st_size & eleven_digits);
  snprintf(header + 136, 12, "%011llo", (unsigned long long)(file->st_mtime < 0 ? 0 : file->st_mtime) & eleven_digits);
  header[156] = type;
  memcpy(header + 157, target, strnlen(target, TAR_NAME_MAX));
  memcpy(header + 257, "ustar  ", 8);
  // The checksum is computed with spaces in its own place.
  unsigned sum = 8 * ' ';
  for (size_t i = 0; i < sizeof header; i++) sum += (unsigned char)header[i];
  snprintf(header + 148, 8, "%07o", sum & seven_digits);
  fwrite(header, 1, sizeof header, archive);
}

/// Writes a name that doesn't fit into the next header as an entry of its own.
static void write_long_name(FILE *archive, char type, const char *name) {
  size_t size = strlen(name) + 1;
  if (size <= TAR_NAME_MAX) return;
  write_header(archive, type, "././@LongLink", "", &(struct stat){.st_size = (off_t)size});
  fwrite(name, 1, size, archive);
  fill_block(archive);
}

static int pack_file(struct upload *upload, const char *path, struct stat found) {
  const char *name = path + strlen(upload->root) + 1;
  write_long_name(upload->archive, 'L', name);
  if (S_ISLNK(found.st_mode)) {
    char target[PATH_MAX] = {0};
    if (readlink(path, target, sizeof target - 1) < 0) return fail_to_read(upload, path);
    found.st_size = 0;
    write_long_name(upload->archive, 'K', target);
    write_header(upload->archive, '2', name, target, &found);
    return 0;
  }
  FILE *file = fopen(path, "re");
  if (file == NULL) return fail_to_read(upload, path);
  write_header(upload->archive, '0', name, "", &found);
  size_t rest = (size_t)found.st_size;
  for (size_t count; (count = fread(upload->buffer, 1, rest < PART_BYTES ? rest : PART_BYTES, file)) > 0; rest -= count) {
    fwrite(upload->buffer, 1, count, upload->archive);
  }
  int status = ferror(file) ? fail_to_read(upload, path) : rest > 0 ? reject(upload, path, "has changed meanwhile; try again") : 0;
  fclose(file);
  fill_block(upload->archive);
  return status;
}

/// Packs the files from `*next` on that belong into one archive.
static int pack_archive(struct upload *upload, size_t *next) {
  for (size_t first = *next; *next < upload->paths.count; ++*next) {
    const char *path = upload->paths.items[*next];
    struct stat found;
    if (lstat(path, &found) != 0) return fail_to_read(upload, path);
    if (*next > first && ftell(upload->archive) + found.st_size > ARCHIVE_BYTES) break;
    int status = pack_file(upload, path, found);
    if (status != 0) return status;
  }
  fwrite(zeros, 1, sizeof zeros, upload->archive);
  return fflush(upload->archive) != 0 || ferror(upload->archive) ? fail_to_buffer(upload) : 0;
}

// MARK: Sending

/// If this fails, the cluster rejects the checksum.
static void hash_archive(struct upload *upload, char text[65]) {
  unsigned char digest[32] = {0};
  EVP_MD_CTX *hash = EVP_MD_CTX_new();
  rewind(upload->archive);
  if (hash != NULL && EVP_DigestInit_ex(hash, EVP_sha256(), NULL)) {
    for (size_t count; (count = fread(upload->buffer, 1, PART_BYTES, upload->archive)) > 0;) {
      EVP_DigestUpdate(hash, upload->buffer, count);
    }
    EVP_DigestFinal_ex(hash, digest, NULL);
  }
  EVP_MD_CTX_free(hash);
  for (size_t i = 0; i < sizeof digest; i++) snprintf(text + 2 * i, 3, "%02x", digest[i]);
}

static int take_progress(struct call *call, const ProtobufCMessage *message) {
  memcpy(call->context, message, sizeof(Reeve__Api__V1__WriteUploadResponse));
  call->is_complete = true;
  return 0;
}

static int send_archive(struct upload *upload, struct strings *checksums) {
  char checksum[65];
  // The first request has no data, because the cluster may have the archive.
  Reeve__Api__V1__WriteUploadRequest request = REEVE__API__V1__WRITE_UPLOAD_REQUEST__INIT;
  request.size_bytes = ftell(upload->archive);
  request.data.data = upload->buffer;
  hash_archive(upload, request.sha256 = checksum);
  strings_add(checksums, checksum);
  for (int idle_answers = 0; idle_answers < IDLE_ANSWERS_MAX;) {
    Reeve__Api__V1__WriteUploadResponse progress;
    struct call call = {
        "/reeve.api.v1.FileService/WriteUpload", &request.base, &reeve__api__v1__write_upload_response__descriptor, take_progress,
        false, &progress, UNTIL_COMPLETE, NULL};
    int status = client_call(upload->client, &call);
    if (status != 0 || progress.complete) return status;
    idle_answers = progress.received_bytes > request.offset ? 0 : idle_answers + 1;
    request.offset = progress.received_bytes;
    ssize_t count = pread(fileno(upload->archive), upload->buffer, PART_BYTES, request.offset);
    if (count < 0) return fail_to_buffer(upload);
    request.data.len = (size_t)count;
  }
  return client_fail(upload->client, REEVE_UNAVAILABLE, "the nodes didn't accept the uploaded files; try again later");
}

int upload_directory(reeve_client *client, const char *directory, struct strings *checksums) {
  if (directory == NULL) return 0;
  struct upload *upload = gpr_zalloc(sizeof *upload);
  upload->client = client;
  int status = choose_root(upload, directory);
  for (size_t next = 0; status == 0 && next < upload->paths.count;) {
    upload->archive = tmpfile();
    status = upload->archive == NULL ? fail_to_buffer(upload) : pack_archive(upload, &next);
    if (status == 0) status = send_archive(upload, checksums);
    if (upload->archive != NULL) fclose(upload->archive);
  }
  strings_free(&upload->paths);
  gpr_free(upload);
  return status;
}
