/// libreeve: frameworks for Reeve, in C. To submit jobs to the queue instead, use reeve_client.h.
///
/// A framework declares its demand (`reeve_demand`), and the master offers matching slices of the cluster. The framework
/// accepts an offer with tasks (`reeve_accept`) or declines it (`reeve_decline`). Updates report the states of its tasks.
///
/// *Event loop.* `reeve_fd` is readable when events are pending. Wait for it, for example with `poll`, and then call
/// `reeve_dispatch`. Only `reeve_dispatch` calls the callbacks, so they run on your thread, one at a time. A background
/// thread of the library sends heartbeats, reconnects and resubscribes, even while your program is busy.
///
/// *At-least-once delivery.* The master repeats updates until they are acknowledged. The library acknowledges them after
/// the `updates` callback has returned 0. If an update must survive a crash, store it durably before you return. Each
/// request gets one reply, except a demand that was replaced before it was sent. If the connection breaks, the library
/// resends unanswered requests on the next connection.
///
/// *Failover.* A framework keeps its tasks if it subscribes again with the same ID within `failover_micros`. It then gets
/// the state of each task that hasn't ended, or whose end it hasn't acknowledged. The `request_id` of an accept is its
/// idempotency key. A repeated accept with the same key gets the same reply as the first. A restarted process can
/// therefore repeat an accept whose outcome it doesn't know.
///
/// The library has no global state, so handles are independent. Only one thread may use a handle at a time. Signals are
/// blocked on the library's threads. If memory runs out, the process aborts, as it does in gRPC's core.
///
/// Functions return 0 or a negative `enum reeve_status`. After a failure, `reeve_error` names the field, its value and
/// the valid values. Strings are UTF-8. The arguments of a callback are valid until it returns.
///
///     struct reeve_callbacks callbacks = {.size = sizeof callbacks, .offers = offers, .updates = updates};
///     struct reeve_options options = {.size = sizeof options, .framework = "hello", .callbacks = &callbacks};
///     reeve *r;
///     if (reeve_open(&options, &r) != 0) { fprintf(stderr, "%s\n", reeve_error(r)); … }
///     struct reeve_demand demand = {.size = sizeof demand, .shape = {.cpu_millis = 1000, .memory = 64 << 20}, .count = 1};
///     reeve_demand(r, &demand, 1, NULL);
///     struct pollfd wait = {.fd = reeve_fd(r), .events = POLLIN};
///     while (!done && poll(&wait, 1, -1) > 0 && reeve_dispatch(r) == 0) {}
///     reeve_close(r);
#ifndef REEVE_H
#define REEVE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

#define REEVE_API __attribute__((visibility("default")))

/// A framework's session with a cluster.
typedef struct reeve reeve;

enum reeve_status {
  REEVE_OK = 0,
  REEVE_INVALID = -1,      ///< an argument is invalid, and nothing was done
  REEVE_UNAVAILABLE = -2,  ///< the cluster wasn't found or doesn't answer
  REEVE_DENIED = -3,       ///< the login, token or `ca.pem` is unusable, or others can read the token
  REEVE_FULL = -4,         ///< the send queue is full. Dispatch, and try again after replies have arrived
  REEVE_ENDED = -5,        ///< the session is over, for example because the master rejected the subscription
  REEVE_REJECTED = -6,     ///< the cluster has rejected a call of a client, and nothing has changed
  REEVE_STOPPED = -7,      ///< a callback has stopped a call of a client
  REEVE_FILE_ERROR = -8,   ///< a local file can't be read or written, or is in the way
};

/// An amount of a custom resource, such as 2 of "port". A list of them ends with an element without a name.
struct reeve_amount {
  const char *name;
  int64_t amount;
};

/// The size of a slice or a task. In a task, 0 and NULL select the default.
struct reeve_resources {
  int64_t cpu_millis;                 ///< thousandths of a CPU
  int64_t memory;                     ///< bytes
  int64_t disk;                       ///< bytes
  int64_t gpu_millis;                 ///< thousandths of a GPU: a fraction of one, or a multiple of 1000
  const struct reeve_amount *custom;  ///< the other custom resources. It is never NULL in an offer
};

/// Replaces the default of a task's `memory`, `disk` or `gpu_millis` by no reservation. Memory and disk are then unlimited.
#define REEVE_NONE INT64_MIN

// MARK: Events

struct reeve_subscription {
  const char *framework;
  const char *job;        ///< the job with its tasks, for `reeve ps`. It equals `framework`, unless that ID was used before
  bool resumed;           ///< the framework has subscribed before, and keeps its tasks
};

enum reeve_slice_kind {
  REEVE_POOLED = 0,  ///< the rack picks the node
  REEVE_PINNED = 1,  ///< the rack has reserved the slice on one node. If you demand this, the tasks stay there
};

/// An attribute of a node. A list of them ends with an element without a name.
struct reeve_attribute {
  const char *name;
  const char *value;  ///< several values are comma-separated
};

/// Slices of one shape on one rack.
struct reeve_offer {
  uint64_t id;
  uint32_t key;  ///< the key of the demand that the offer answers
  struct reeve_resources shape;
  uint32_t count;
  const char *rack;
  enum reeve_slice_kind kind;
  const char *node;        ///< the node of a pinned offer. Empty: the offer is pooled
  int64_t expires_micros;  ///< the lifetime of the offer, counted from when the master sent it
  const char *host;        ///< the host name or IP address of `node`. Empty: the offer is pooled
  const struct reeve_attribute *attributes;  ///< those of `node`. The list is empty if the offer is pooled
  const char *const *nodes;  ///< the nodes of a slice on several nodes. The other fields describe the first
  size_t node_count;         ///< 0: each slice has one node
};

/// Your tasks on one node that the cluster wants to end.
struct reeve_inverse_offer {
  const char *node;
  const char *const *tasks;
  size_t task_count;
  const char *reason;   ///< `drain`, `maintenance`, `interruption`, `reclaim`, or `unknown` from a newer cluster
  int64_t left_micros;  ///< the time to the deadline, counted from when the master sent it. INT64_MAX: no deadline
  bool rescinded;       ///< this takes an earlier announcement back, for example because the drain was cancelled
};

/// The nodes that have a file or are fetching it.
struct reeve_location {
  const char *input;
  int64_t bytes;  ///< 0 if no node has the file
  const char *const *nodes;
  const char *const *racks;  ///< the rack of each node
  size_t node_count;         ///< at most 64
};

/// The state of a job or task.
enum reeve_phase {
  REEVE_PHASE_ANY = 0,      ///< in a filter: all states
  REEVE_PHASE_UNKNOWN = 0,  ///< in an update: the framework has no such task
  REEVE_PHASE_PENDING = 1,  ///< not started yet, or requeued
  REEVE_PHASE_RUNNING = 2,
  REEVE_PHASE_COMPLETED = 3,  ///< this state and those below are final, unless a user runs `reeve retry`
  REEVE_PHASE_FAILED = 4,
  REEVE_PHASE_CANCELLED = 5,
};

/// The latest state of a task. Intermediate states may be skipped.
struct reeve_update {
  const char *task;
  enum reeve_phase state;
  const char *reason;   ///< a code such as `out-of-memory`, or `unknown` from a newer cluster. Empty: no problem
  int32_t exit_code;    ///< -1: the task hasn't exited
  int32_t signal;       ///< the signal that killed the task. 0: none
  const char *node;     ///< the node on which the task runs or ran. Empty: none
  const char *attempt;  ///< identifies one start of the task, such as "1.17". Empty: none
  const char *message;  ///< for people: why the task has failed, was cancelled or is pending again. It may be empty
  /// The IDs of the custom resources that a running task has got, such as "20000,20001" for `port`. It is never NULL.
  const struct reeve_attribute *resource_ids;
};

/// The reply to one request. A rejected request changes nothing. Replies may arrive in a different order than the requests.
struct reeve_reply {
  /// The serial of the request. 0: the master rejected a message that normally gets no reply.
  /// Such messages include declines, acknowledgements, progress and demands that were resent after a reconnection.
  uint64_t serial;
  const char *code;     ///< the error code, such as `invalid`. NULL: the request succeeded
  const char *field;    ///< the field of the request that caused the problem; may be empty
  const char *message;  ///< the problem; empty if the request succeeded
  uint64_t tasks;       ///< the number of tasks that an accept created or a kill affected
  const char *hint;     ///< the next step after a problem; may be empty
  const struct reeve_location *locations;  ///< for `reeve_locate`, one per input, in the same order
  size_t location_count;
};

/// The callbacks of a session. Each may be NULL.
/// A callback may call any function on the handle except `reeve_dispatch` and `reeve_close`.
struct reeve_callbacks {
  size_t size;  ///< `sizeof (struct reeve_callbacks)`, so that later versions know which fields exist
  /// Called when the subscription succeeds, at the start and after each `disconnected`.
  /// The library resends your demand by itself, minus the slices accepted since.
  void (*subscribed)(reeve *, const struct reeve_subscription *, void *context);
  void (*offers)(reeve *, const struct reeve_offer *, size_t count, void *context);
  /// Called when offers become invalid, for example because they expired, others need them, or their rack was lost.
  void (*rescinded)(reeve *, const uint64_t *offers, size_t count, const char *reason, void *context);
  /// Called with the latest states of tasks. Return 0 to acknowledge the updates that need an acknowledgement. Otherwise
  /// the master repeats them after the next subscription. NULL: no update is acknowledged.
  int (*updates)(reeve *, const struct reeve_update *, size_t count, void *context);
  void (*reply)(reeve *, const struct reeve_reply *, void *context);
  /// Called when the stream breaks or no master answers. It isn't called again before the next `subscribed`.
  /// All offers become invalid. Tasks keep running.
  void (*disconnected)(reeve *, const char *reason, void *context);
  /// Called when the session is over. The master rejected the subscription, or a newer one with the same ID replaced it.
  /// No callback follows.
  void (*failed)(reeve *, const char *reason, void *context);
  /// Called when the cluster wants resources back. Move the work of the tasks elsewhere, and end them with `reeve_kill`.
  /// Otherwise they are stopped at the deadline, and start again elsewhere. A task can be announced more than once.
  void (*inverse_offer)(reeve *, const struct reeve_inverse_offer *, void *context);
};

// MARK: Sessions

struct reeve_options {
  size_t size;             ///< `sizeof (struct reeve_options)`
  const char *framework;   ///< the framework's ID: 1 to 64 letters, digits, `-`, `_`, `.`
  const char *name;        ///< the display name. NULL: the ID
  const char *role;        ///< the role whose share the framework uses. NULL: your default role
  int64_t failover_micros;  ///< how long tasks keep running after the stream has ended. 0: they are killed at once
  /// HOST:PORT of the masters, comma-separated. The library tries them in turn.
  /// NULL: `REEVE_ADDRESS`, or else the addresses of the login, or else the file `address` in the data directory. The
  /// data directory is `REEVE_DATA`, or else `reeve` in `XDG_STATE_HOME`, or else `~/.local/state/reeve`.
  const char *addresses;
  /// A login from `reeve token create`, or the cluster's `token` with `ca.pem` next to it. Only its owner may read it.
  /// NULL: the library logs in as the command line does, for example by `REEVE_TOKEN_FILE`. Connections always use TLS.
  const char *token_file;
  const struct reeve_callbacks *callbacks;  ///< the library copies the struct
  void *context;                            ///< passed to each callback
  int64_t answer_micros;  ///< how long you keep an offer while others wait, up to the operator's limit. 0: one second
};

/// Opens a session. The library connects in the background. If the login comes from a socket, the call waits up to 15 s
/// for it. After a failure, `*out` is a handle that only holds the error. Close `*out` even then.
REEVE_API int reeve_open(const struct reeve_options *, reeve **out);

/// Closes the session and frees the handle. Waits up to one second for queued messages to be sent. NULL is allowed.
/// The framework's tasks keep running for `failover_micros`. To kill them and remove the framework, first call
/// `reeve_tear_down` and wait for the reply.
REEVE_API void reeve_close(reeve *);

/// Returns a descriptor that is readable when `reeve_dispatch` has events to deliver.
/// The library owns it, so don't read or close it. -1: `reeve_open` failed.
REEVE_API int reeve_fd(const reeve *);

/// Calls the callbacks for all pending events. It doesn't wait for new events.
/// Returns `REEVE_ENDED` from the call that delivers `failed`, and from all later calls.
REEVE_API int reeve_dispatch(reeve *);

/// Returns the error message of the last call that failed. It is valid until the next failure.
REEVE_API const char *reeve_error(const reeve *);

// MARK: Requests
//
// The library sends a request at once, or as soon as it is connected again.
// If `serial` isn't NULL, the function sets `*serial` to the number that the reply will carry.

/// Requires that an attribute of a node has one of the values. If `negated`, the attribute must be missing or match no
/// value. Every node has the attributes `node` (its name) and `rack` (its rack's name). It also has the attributes that
/// its agent was started with.
struct reeve_constraint {
  const char *attribute;
  const char *const *values;  ///< ends with NULL
  bool negated;
};

struct reeve_demand {
  size_t size;   ///< `sizeof (struct reeve_demand)`, the same in each element
  uint32_t key;  ///< your identifier for this element, unique in the array. Offers repeat it
  struct reeve_resources shape;
  uint32_t count;
  const char *const *racks;  ///< the names of the preferred racks, then NULL. NULL: any rack
  int64_t wait_micros;       ///< how long the master offers only the preferred racks, or nodes with `inputs`
  enum reeve_slice_kind kind;
  const struct reeve_constraint *constraints;  ///< a node must meet all of them. Accepted tasks inherit them
  size_t constraint_count;
  /// Files that the tasks will read, then NULL. The nodes with most of their bytes are offered first, with their names.
  const char *const *inputs;
  const char *image, *driver;  ///< those of the tasks, so that you get only nodes that can run them. NULL: none
  bool allow_pending;          ///< wait for a new node if a slice fits on none. By default, the master rejects the demand
  int32_t nodes;               ///< the nodes of one slice, each with `shape`. With several, it takes one task. 0: one node
  bool same_rack;              ///< these nodes must be in one rack
  /// Nodes that meet all of them are offered first, as pinned slices. Others follow after `wait_micros`, or if that is 0,
  /// after the `--locality-wait` of the cluster. The tasks of an accept for only this demand inherit them.
  const struct reeve_constraint *prefer;
  size_t prefer_count;
};

/// Declares the slices that the framework wants in addition to those it has accepted. Without demand there are no offers.
/// The call replaces the previous demand, unless the master rejects it. The slices that accepted tasks use are subtracted
/// from the demand with the key of their offer. The library resends the demand after a reconnection. You therefore need
/// to call this function only when your needs change. If the reply to an accept is lost with its connection, each of its
/// tasks counts as one slice. If your tasks share slices, repeat your demand in `subscribed`.
REEVE_API int reeve_demand(reeve *, const struct reeve_demand *, size_t count, uint64_t *serial);

enum reeve_node_loss {
  REEVE_REQUEUE = 0,  ///< the task runs again elsewhere. By default, it fails when it loses its third node
  REEVE_WAIT = 1,     ///< the task waits until the node is back, so that no two attempts overlap
  REEVE_FAIL = 2,
};

struct reeve_task {
  size_t size;                    ///< `sizeof (struct reeve_task)`, the same in each element
  const char *id;                 ///< unique within the framework for its whole lifetime
  const char *const *argv;        ///< the program and its arguments, then NULL. NULL: the image's own command
  const char *const *env;         ///< `NAME=value`, then NULL. The last value of a name wins. NULL: none
  /// Each field defaults to that of one slice. The task fails if it uses more memory or disk space than it reserves.
  struct reeve_resources resources;
  int64_t time_limit_micros;  ///< the limit for one attempt. 0: unlimited
  int64_t grace_micros;       ///< the grace period between SIGTERM and SIGKILL. 0: 5 s. Negative: none
  int32_t retries;            ///< automatic retries after a failure
  int32_t priority;
  const char *directory;  ///< an absolute path. NULL: the task's own sandbox
  enum reeve_node_loss on_node_loss;
  /// Files that Reeve copies into the sandbox, such as "JOB:PATH" or "s3://BUCKET/KEY", then NULL. NULL: none.
  const char *const *inputs;
  const char *const *outputs;  ///< files that the task leaves in its sandbox for other tasks, then NULL. NULL: none
  /// The container image, such as "python:3.13". Also set it in the demand. NULL: none.
  const char *image;
  const char *driver;  ///< the driver that runs the container, such as "docker". NULL: any that takes the image
  int32_t per_node;    ///< the ranks on each node. 0: the command runs once, on the first node
  /// Names from `reeve secret set`, which the task gets as variables, then NULL. NULL: none.
  const char *const *secrets;
};

/// Runs tasks in the slices of offers from one rack. Each slice holds one or several tasks. The accept uses up the
/// offers, and unused resources return to the cluster. If the master rejects the accept, the offers are open again.
///
/// `request_id` names this accept, and must be unique for the lifetime of the framework. NULL: a random name.
/// To recover from a crash, store the name before the call. If you don't know the outcome after a restart, accept the
/// same tasks under the same name, with no offers. The reply then gives the number of tasks, or reports that there was no
/// such accept.
REEVE_API int reeve_accept(
    reeve *, const uint64_t *offers, size_t offer_count, const char *request_id, const struct reeve_task *, size_t count,
    uint64_t *serial);

/// Declines offers. The master offers their shapes again after a delay that grows with each decline. A new demand ends
/// the delay. A declined node isn't offered again while others have room.
/// Offers that are no longer open are ignored. There is no reply.
REEVE_API int reeve_decline(reeve *, const uint64_t *offers, size_t count);

/// Like `reeve_decline`. For `micros`, a pinned demand then gets only other nodes, and any other demand gets no offers.
REEVE_API int reeve_decline_for(reeve *, const uint64_t *offers, size_t count, int64_t micros);

/// Kills tasks by ID. Updates report when they have ended. An ID that the framework doesn't have also gets an update.
REEVE_API int reeve_kill(reeve *, const char *const *tasks, size_t count, uint64_t *serial);

/// Sends a message to a running task. The task reads it as a line of the file that `REEVE_MESSAGES` names. The message
/// has at most 64 KiB and contains no newline. The reply only confirms that the master has forwarded it. The message is
/// lost if the task has ended or its node is unreachable by then. It may arrive twice if the connection breaks before the
/// reply.
REEVE_API int reeve_message(reeve *, const char *task, const void *data, size_t length, uint64_t *serial);

/// Requests updates for these tasks.
/// If `count` is 0, requests them for all tasks that haven't ended or whose end isn't acknowledged.
REEVE_API int reeve_reconcile(reeve *, const char *const *tasks, size_t count, uint64_t *serial);

/// Asks which nodes have 1 to 1,000 files, named as in `reeve_task.inputs`. The reply has their `locations`.
REEVE_API int reeve_locate(reeve *, const char *const *inputs, size_t count, uint64_t *serial);

/// The progress of a framework in its own units of work.
struct reeve_work {
  const char *unit;  ///< in the plural, such as "points": 1 to 16 letters from a to z
  int64_t total;     ///< at least the sum of the next fields
  int64_t running, completed, failed;
};

/// Replaces the progress that `reeve ps` shows. The library resends it after a reconnection. Only an error gets a reply.
REEVE_API int reeve_progress(reeve *, const struct reeve_work *);

/// Ends the framework and kills its tasks. Its ID can then be used again. Its job gets the final state `state`.
/// With `REEVE_PHASE_ANY`, it is failed if a task has failed, and otherwise completed.
/// Until the reply is dispatched, other requests still succeed, but may get no reply of their own.
/// The reply is the last event. If the connection breaks before the reply arrives, you may get `failed` instead.
REEVE_API int reeve_tear_down(reeve *, enum reeve_phase state, uint64_t *serial);

// MARK: Inside a task
//
// These functions are for any program that runs as a task. They need no session. Each call sends a request to the task's
// node and waits for the answer. The node's agent may restart meanwhile. Outside a task, the functions do nothing and
// return 0.
// REEVE_INVALID: the node rejected the request.
// REEVE_UNAVAILABLE: the node was unreachable for ten seconds, or for the time in REEVE_CONNECT_TIMEOUT.

/// Reports the task's progress from 0 to 1, with a line of text or NULL. `reeve show` displays both while the task runs.
REEVE_API int reeve_task_progress(double fraction, const char *message);

/// Sets an output value, such as "1042" for the key "rows". Other tasks get it after this task has succeeded.
/// The last value of a key wins.
REEVE_API int reeve_task_output(const char *key, const char *value);

/// Publishes a file of the task's sandbox as data of its job now, before the task has ended.
REEVE_API int reeve_task_publish(const char *path);

/// Saves the checkpoint directory that `REEVE_CHECKPOINT` names. Returns when it is saved.
REEVE_API int reeve_task_checkpoint(void);

/// Waits until the task is about to be stopped. Call it on a separate thread, because it blocks.
/// `reason` gets the cause, such as `preempted`, truncated to fit `reason_bytes`. Empty: unknown.
/// `*left_millis` gets the time until the task is killed. 0: unknown.
REEVE_API int reeve_task_warning(char *reason, size_t reason_bytes, int64_t *left_millis);

#ifdef __cplusplus
}
#endif

#endif
