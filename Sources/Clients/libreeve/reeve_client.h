/// libreeve: submit jobs, wait for them and read their output, in C.
///
///     reeve_client *client;
///     struct reeve_job job = {.size = sizeof job, .argv = (const char *[]){"echo", "hello", NULL}};
///     struct reeve_job_status status = {.size = sizeof status};
///     if (reeve_client_open(NULL, &client) || reeve_submit(client, &job, &status) ||
///         reeve_wait(client, status.id, NULL, NULL, &status)) fprintf(stderr, "%s\n", reeve_client_error(client));
///     reeve_client_close(client);
///
/// All calls block. Unless they say otherwise, they survive a restart or fail-over of the master.
/// They return 0 or a negative `enum reeve_status`.
/// Only one thread may use a client at a time. A callback may make other calls with the same client. Its arguments are
/// valid until it returns. If it returns anything but 0, the call stops with `REEVE_STOPPED`. Strings are UTF-8.
#ifndef REEVE_CLIENT_H
#define REEVE_CLIENT_H

#include "reeve.h"

#ifdef __cplusplus
extern "C" {
#endif

typedef struct reeve_client reeve_client;

struct reeve_client_options {
  size_t size;             ///< `sizeof (struct reeve_client_options)`
  const char *addresses;   ///< HOST:PORT of the masters, comma-separated. NULL: found as by the command line
  const char *token_file;  ///< a login from `reeve token create`. NULL: found as by the command line
  int64_t outage_micros;   ///< the longest time for which a call waits for a master. 0: 60 s
};

/// Finds the cluster and your login. The options may be NULL. Close `*out` even after a failure.
REEVE_API int reeve_client_open(const struct reeve_client_options *, reeve_client **out);
/// Frees the client. Jobs keep running. NULL is allowed.
REEVE_API void reeve_client_close(reeve_client *);

/// The problem and the next step of the last call that failed. Valid until the next call.
REEVE_API const char *reeve_client_error(const reeve_client *);
/// The cluster's code for that error, such as "not-found". Empty: the error didn't come from the cluster.
REEVE_API const char *reeve_client_error_code(const reeve_client *);
/// The warnings of the last submission, such as for a setting without an effect. Each ends with a newline. Empty: none.
/// Valid until the next submission.
REEVE_API const char *reeve_client_warnings(const reeve_client *);

/// One command, or an array of them. A field that is 0 or NULL has the default of `reeve submit`.
struct reeve_job {
  size_t size;                       ///< `sizeof (struct reeve_job)`
  const char *id;                    ///< NULL: Reeve assigns a number
  const char *name;                  ///< the display name
  const char *const *argv;           ///< required: the program and its arguments, then NULL
  const char *const *env;            ///< `NAME=value`, then NULL. Tasks also inherit PATH and similar variables
  int32_t array;                     ///< the number of tasks. `%{index}` in `argv` counts them from 0. 0: a single task
  struct reeve_resources resources;  ///< for each task. Default: 1 CPU, and 64 MiB without a limit
  int64_t time_limit_micros;         ///< the limit for one attempt. 0: unlimited
  int32_t retries;                   ///< automatic retries after a failure
  int32_t priority;                  ///< larger is more urgent
  const char *directory;             ///< an absolute path. NULL: your current directory. "": an empty sandbox
  /// A directory of at most 100 MiB, instead of `directory`. Each task starts in a copy of it, without the files that Git
  /// ignores. You get `REEVE_FILE_ERROR` if a file can't be read.
  const char *upload;
  int32_t nodes;     ///< the nodes on which each task runs at once. `resources` apply to each. 0: one node
  int32_t per_node;  ///< the ranks on each node. 0: the command runs once, on the first node
  bool same_rack;    ///< the nodes of a task must be in one rack
  const char *role;  ///< the role whose share the job uses. NULL: your default role
};

struct reeve_job_status {
  size_t size;  ///< set it to `sizeof (struct reeve_job_status)`
  char id[128];
  enum reeve_phase state;
  int32_t total, pending, running, completed, failed, cancelled;  ///< numbers of tasks
};

/// Submits a job, and returns when it is on disk. The library's own retries during an outage create no second job.
REEVE_API int reeve_submit(reeve_client *, const struct reeve_job *, struct reeve_job_status *out);
/// Submits the text of a job file in YAML or JSON, like `reeve submit -f`. Use it for workflows and all other settings.
/// `upload` is that of `struct reeve_job`, or NULL.
REEVE_API int reeve_submit_file(reeve_client *, const char *text, const char *upload, struct reeve_job_status *out);

/// Waits until a job has ended. A failed job isn't an error, so check `out->state`.
/// `progress` may be NULL. It is called now and after changes.
REEVE_API int reeve_wait(
    reeve_client *, const char *job, int (*progress)(const struct reeve_job_status *, void *context), void *context,
    struct reeve_job_status *out);

/// Cancels all tasks of a job that haven't ended. Running tasks may still run when this returns.
REEVE_API int reeve_cancel(reeve_client *, const char *job, struct reeve_job_status *out);

struct reeve_task_status {
  const char *id;
  enum reeve_phase state;
  int32_t exit_code;  ///< -1: the task hasn't exited
  int32_t signal;     ///< the signal that killed the task. 0: none
  const char *node;   ///< empty: none
};

/// Calls `each` for the tasks of a job that are in a state.
REEVE_API int reeve_tasks(
    reeve_client *, const char *job, enum reeve_phase, int (*each)(const struct reeve_task_status *, void *context),
    void *context);

/// Reads the standard output and standard error of a task in pieces. No byte is reported twice.
/// With `follow`, it waits for new output until the task has ended.
/// Returns `REEVE_UNAVAILABLE` after the existing pieces if a part of the output is missing.
REEVE_API int reeve_logs(
    reeve_client *, const char *job, const char *task, bool follow,
    int (*output)(const void *bytes, size_t length, bool is_stderr, void *context), void *context);

enum reeve_file_kind {
  REEVE_FILE_REGULAR = 1,
  REEVE_FILE_DIRECTORY = 2,
  REEVE_FILE_LINK = 3,
  REEVE_FILE_OTHER = 4,  ///< a pipe, a socket or a device
};

/// An entry in the sandbox of a task.
struct reeve_file {
  const char *path;  ///< relative to the sandbox
  enum reeve_file_kind kind;
  int64_t bytes;             ///< the size of a regular file
  int64_t modified_seconds;  ///< the time of the last change, since 1970
  int32_t modified_nanos;    ///< its fraction of a second
  bool is_executable;
  const char *link_target;  ///< it can lead out of the sandbox. Empty: the entry isn't a link
  const char *problem;      ///< the reason why the entry can't be read. Empty: none is known
};

/// Calls `each` for the files that a task has written to its sandbox, like `reeve ls`.
/// `path` is a file, a directory or a pattern. NULL: all files. Returns `REEVE_UNAVAILABLE` if the node doesn't answer.
REEVE_API int reeve_files(
    reeve_client *, const char *job, const char *task, const char *path, int (*each)(const struct reeve_file *, void *context),
    void *context);

struct reeve_download_options {
  size_t size;             ///< `sizeof (struct reeve_download_options)`
  const char *job, *task;  ///< required
  const char *to;          ///< required: the directory to copy to. It is created if necessary
  const char *path;        ///< a file, a directory or a pattern in the sandbox. NULL: all files
  bool overwrite;          ///< whether to replace files that differ. Those with the same size and time are always skipped
};

/// Copies files from the sandbox of a task, like `reeve get`. Each file appears when it is complete.
/// Pipes, devices and links that lead out of the sandbox are left out. `omitted` gets their number, and may be NULL.
/// Returns `REEVE_FILE_ERROR` if a file is in the way or can't be written. If the node can't read a file, it returns
/// `REEVE_UNAVAILABLE` after the others.
REEVE_API int reeve_download(reeve_client *, const struct reeve_download_options *, size_t *omitted);

struct ProtobufCMessage;
struct ProtobufCServiceDescriptor;

/// Calls any method with one request and one response, such as "GetJob" of `reeve__api__v1__job_service__descriptor`.
/// Free `*response` with `protobuf_c_message_free_unpacked(*response, NULL)`. It is NULL after a failure.
/// The call takes effect once, even if the library repeats it during an outage.
REEVE_API int reeve_call(
    reeve_client *, const struct ProtobufCServiceDescriptor *, const char *method, const struct ProtobufCMessage *request,
    struct ProtobufCMessage **response);

/// Calls any method with a stream in one or both directions. It sends `request`, and calls `receive` for each response.
///
/// `next` supplies further requests. NULL: there are none. It sets `*request` to a message that stays valid until the next
/// callback. If it sets none, it is called again after the next response or 20 ms. It returns `REEVE_ENDED` to close your side.
///
/// If the connection breaks after a response or a further request, you get `REEVE_UNAVAILABLE`. For a stream in both
/// directions, that applies from the first request on.
REEVE_API int reeve_stream(
    reeve_client *, const struct ProtobufCServiceDescriptor *, const char *method, const struct ProtobufCMessage *request,
    int (*next)(const struct ProtobufCMessage **request, void *context),
    int (*receive)(const struct ProtobufCMessage *response, void *context), void *context);

#ifdef __cplusplus
}
#endif

#endif
