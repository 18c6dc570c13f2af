#define _GNU_SOURCE
#include "file_calls.h"

#include <errno.h>
#include <fcntl.h>
#include <grpc/support/alloc.h>
#include <grpc/support/string_util.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client.h"
#include "messages.h"
#include "reeve/api/v1/file_service.pb-c.h"

/// The limit of ReadFiles.
#define PATHS_MAX 1000

// MARK: Listing

struct listing {
  struct reeve_file *files;
  size_t count;
  char attempt[64];
};

static void clear_listing(struct listing *list) {
  for (size_t i = 0; i < list->count; i++) {
    gpr_free((char *)list->files[i].path);
    gpr_free((char *)list->files[i].link_target);
    gpr_free((char *)list->files[i].problem);
  }
  gpr_free(list->files);
  *list = (struct listing){0};
}

static int take_files(struct call *call, const ProtobufCMessage *message) {
  const Reeve__Api__V1__ListFilesResponse *page = (const Reeve__Api__V1__ListFilesResponse *)message;
  struct listing *list = call->context;
  // After an outage, the list begins again.
  if (page->offset == 0) clear_listing(list);
  snprintf(list->attempt, sizeof list->attempt, "%s", page->attempt_id);
  list->files = gpr_realloc(list->files, (list->count + page->n_files + 1) * sizeof *list->files);
  for (size_t i = 0; i < page->n_files; i++) {
    const Reeve__Api__V1__TaskFile *file = page->files[i];
    const Google__Protobuf__Timestamp *time = file->modify_time;
    list->files[list->count++] = (struct reeve_file){
        .path = gpr_strdup(file->path), .kind = (enum reeve_file_kind)file->kind, .bytes = file->size_bytes,
        .modified_seconds = time == NULL ? 0 : time->seconds, .modified_nanos = time == NULL ? 0 : time->nanos,
        .is_executable = file->executable, .link_target = gpr_strdup(file->link_target), .problem = gpr_strdup(file->problem)};
  }
  call->is_complete = page->last;
  return 0;
}

static int list_files(reeve_client *client, const char *job, const char *task, const char *path, struct listing *list) {
  Reeve__Api__V1__ListFilesRequest request = REEVE__API__V1__LIST_FILES_REQUEST__INIT;
  request.job_id = text(job);
  request.task_id = text(task);
  request.path = text(path);
  struct call call = {
      "/reeve.api.v1.FileService/ListFiles", &request.base, &reeve__api__v1__list_files_response__descriptor, take_files, false,
      list, UNTIL_COMPLETE, NULL};
  return client_call(client, &call);
}

int reeve_files(
    reeve_client *client, const char *job, const char *task, const char *path, int (*each)(const struct reeve_file *, void *),
    void *context) {
  if (each == NULL) return client_fail(client, REEVE_INVALID, "each: missing callback; pass a function");
  struct listing list = {0};
  int status = list_files(client, job, task, path, &list);
  for (size_t i = 0; status == 0 && i < list.count; i++) {
    if (each(&list.files[i], context) != 0) status = client_fail(client, REEVE_STOPPED, "the callback has stopped the call");
  }
  clear_listing(&list);
  return status;
}

// MARK: Paths

enum step { STEP_NOWHERE, STEP_UP, STEP_DOWN };

/// Reads a part of a path. `*rest` becomes NULL after the last one.
static enum step next_step(const char **rest) {
  const char *part = *rest;
  size_t length = strcspn(part, "/");
  *rest = part[length] == 0 ? NULL : part + length + 1;
  return length > 2 || strspn(part, ".") < length ? STEP_DOWN : length == 2 ? STEP_UP : STEP_NOWHERE;
}

bool file_can_be_copied(const struct reeve_file *file) {
  long steps_up = -1;
  for (const char *rest = file->path; rest != NULL; steps_up++) {
    if (next_step(&rest) != STEP_DOWN) return false;
  }
  if (file->kind != REEVE_FILE_LINK) return file->kind == REEVE_FILE_REGULAR || file->kind == REEVE_FILE_DIRECTORY;
  for (const char *rest = file->link_target; rest != NULL;) {
    enum step step = next_step(&rest);
    if (step == STEP_UP && steps_up-- == 0) return false;
    // After a name, ".." could follow another link.
    if (step == STEP_DOWN) steps_up = 0;
  }
  return *file->link_target != 0 && *file->link_target != '/';
}

struct download {
  reeve_client *client;
  const struct reeve_download_options *options;
  const struct reeve_file *files[PATHS_MAX];  // those of the current request
  size_t count, completed;
  int output;  // the current file under its temporary name. -1: none
  char path[PATH_MAX], temporary[PATH_MAX + 32];
  char unreadable[1024];  // a file that its node can't read, and the reason. Empty: none
};

static int fail_to_write(struct download *download) {
  return client_fail(
      download->client, REEVE_FILE_ERROR, "to: can't write \"%s\": %s; fix that, or choose another directory", download->path,
      strerror(errno));
}

static int fail_to_replace(struct download *download, const char *step) {
  return client_fail(
      download->client, REEVE_FILE_ERROR, "to: \"%s\" would be replaced; %s, or choose another directory", download->path, step);
}

/// Sets `download->path`, and checks that no link leads there. Several links together could lead anywhere.
static int locate(struct download *download, const struct reeve_file *file, bool creates_parents) {
  char *path = download->path;
  if (snprintf(path, PATH_MAX, "%s/%s", download->options->to, file->path) >= PATH_MAX) {
    errno = ENAMETOOLONG;
    return fail_to_write(download);
  }
  for (char *slash = path; (slash = strchr(slash + 1, '/')) != NULL; *slash = '/') {
    *slash = 0;
    struct stat found;
    if (lstat(path, &found) != 0) {
      if (creates_parents && mkdir(path, 0777) != 0 && errno != EEXIST) return fail_to_write(download);
    } else if (!S_ISDIR(found.st_mode) && slash > path + strlen(download->options->to)) {
      return fail_to_replace(download, "remove it");
    }
  }
  return 0;
}

/// Finds out whether the directory lacks a file. Fails if something else is in the way.
static int compare(struct download *download, const struct reeve_file *file, bool *is_missing) {
  struct stat found;
  char target[PATH_MAX] = {0};
  int status = locate(download, file, false);
  *is_missing = true;
  if (status != 0 || lstat(download->path, &found) != 0) return status;
  if ((file->kind == REEVE_FILE_DIRECTORY) != S_ISDIR(found.st_mode)) return fail_to_replace(download, "remove it");
  if (file->kind == REEVE_FILE_LINK) {
    *is_missing = readlink(download->path, target, sizeof target - 1) < 0 || strcmp(target, file->link_target) != 0;
  } else {
    bool has_same_time = found.st_mtim.tv_sec == file->modified_seconds && found.st_mtim.tv_nsec == file->modified_nanos;
    *is_missing = file->kind == REEVE_FILE_REGULAR && !(S_ISREG(found.st_mode) && found.st_size == file->bytes && has_same_time);
  }
  return *is_missing && !download->options->overwrite ? fail_to_replace(download, "set overwrite") : 0;
}

// MARK: Copying

static void note_unreadable(struct download *download, const char *path, const char *problem) {
  snprintf(download->unreadable, sizeof download->unreadable, "\"%s\": %s", path, problem);
}

static void discard_output(struct download *download) {
  if (download->output < 0) return;
  close(download->output);
  unlink(download->temporary);
  download->output = -1;
}

static int begin_output(struct download *download, const struct reeve_file *file) {
  discard_output(download);
  int status = locate(download, file, true);
  if (status != 0) return status;
  unsigned long long random;
  if (getrandom(&random, sizeof random, 0) != sizeof random) return fail_to_write(download);
  char *name = strrchr(strcpy(download->temporary, download->path), '/');
  sprintf(name, "/.reeve-part-%llx", random);
  download->output = open(download->temporary, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, file->is_executable ? 0777 : 0666);
  return download->output < 0 ? fail_to_write(download) : 0;
}

static int finish_output(struct download *download, const struct reeve_file *file) {
  // The next download skips files with the same time and size.
  const struct timespec time = {file->modified_seconds, file->modified_nanos};
  futimens(download->output, (struct timespec[]){time, time});
  // Some file systems report a full disk only here.
  int status = close(download->output) != 0 || rename(download->temporary, download->path) != 0 ? fail_to_write(download) : 0;
  if (status != 0) unlink(download->temporary);
  download->output = -1;
  return status;
}

static int take_part(struct call *call, const ProtobufCMessage *message) {
  const Reeve__Api__V1__ReadFilesResponse *part = (const Reeve__Api__V1__ReadFilesResponse *)message;
  struct download *download = call->context;
  // After an outage, the completed files of the request arrive again.
  if (call->is_complete || strcmp(part->path, download->files[download->completed]->path) != 0) return 0;
  const struct reeve_file *file = download->files[download->completed];
  if (part->last) call->is_complete = ++download->completed == download->count;
  if (*part->problem != 0) {
    note_unreadable(download, file->path, part->problem);
    discard_output(download);
    return 0;
  }
  int status = part->offset == 0 ? begin_output(download, file) : 0;
  for (size_t written = 0; status == 0 && written < part->data.len;) {
    ssize_t count = TEMP_FAILURE_RETRY(write(download->output, part->data.data + written, part->data.len - written));
    if (count <= 0) return fail_to_write(download);
    written += (size_t)count;
  }
  return status == 0 && part->last ? finish_output(download, file) : status;
}

static int read_files(struct download *download, const char *attempt) {
  char *paths[PATHS_MAX];
  for (size_t i = 0; i < download->count; i++) paths[i] = text(download->files[i]->path);
  Reeve__Api__V1__ReadFilesRequest request = REEVE__API__V1__READ_FILES_REQUEST__INIT;
  request.job_id = text(download->options->job);
  request.task_id = text(download->options->task);
  request.attempt_id = text(attempt);
  request.paths = paths;
  request.n_paths = download->count;
  struct call call = {
      "/reeve.api.v1.FileService/ReadFiles", &request.base, &reeve__api__v1__read_files_response__descriptor, take_part, false,
      download, UNTIL_COMPLETE, NULL};
  int status = client_call(download->client, &call);
  discard_output(download);
  download->count = download->completed = 0;
  return status;
}

/// Creates a directory or a link. A regular file is added to the next request.
static int copy_entry(struct download *download, const struct reeve_file *file, const char *attempt) {
  if (file->kind == REEVE_FILE_REGULAR) {
    download->files[download->count++] = file;
    return download->count == PATHS_MAX ? read_files(download, attempt) : 0;
  }
  int status = locate(download, file, true);
  if (status != 0) return status;
  if (file->kind == REEVE_FILE_DIRECTORY) return mkdir(download->path, 0777) == 0 || errno == EEXIST ? 0 : fail_to_write(download);
  unlink(download->path);
  return symlink(file->link_target, download->path) == 0 ? 0 : fail_to_write(download);
}

int reeve_download(reeve_client *client, const struct reeve_download_options *options, size_t *omitted) {
  if (options == NULL || options->size < sizeof *options) {
    return client_fail(client, REEVE_INVALID, "size: invalid size; set it to sizeof (struct reeve_download_options)");
  }
  if (*text(options->to) == 0) return client_fail(client, REEVE_INVALID, "to: missing directory; name one, such as \"results\"");
  struct download download = {.client = client, .options = options, .output = -1};
  struct listing list = {0};
  int status = list_files(client, options->job, options->task, options->path, &list);
  bool *is_missing = gpr_zalloc(list.count + 1);
  if (omitted != NULL) *omitted = 0;
  // All conflicts are found before anything is written.
  for (size_t i = 0; status == 0 && i < list.count; i++) {
    const struct reeve_file *file = &list.files[i];
    if (*file->problem != 0) {
      note_unreadable(&download, file->path, file->problem);
    } else if (file_can_be_copied(file)) {
      status = compare(&download, file, &is_missing[i]);
    } else if (omitted != NULL) {
      ++*omitted;
    }
  }
  for (size_t i = 0; status == 0 && i < list.count; i++) {
    if (is_missing[i]) status = copy_entry(&download, &list.files[i], list.attempt);
  }
  if (status == 0 && download.count > 0) status = read_files(&download, list.attempt);
  gpr_free(is_missing);
  clear_listing(&list);
  if (status != 0 || *download.unreadable == 0) return status;
  return client_fail(
      client, REEVE_UNAVAILABLE, "can't read %s; the readable files were copied, so try again or choose a path", download.unreadable);
}
