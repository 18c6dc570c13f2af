#define _GNU_SOURCE
#include <grpc/support/alloc.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "session.h"
#include "tasks.h"

static int check_open(reeve *r) {
  return r->is_connected ? 0 : fail(r, REEVE_INVALID, "reeve: it was not opened: see what reeve_open has returned");
}

static int report(reeve *r, enum send_result result) {
  switch (result) {
    case SENT: return 0;
    case SEND_FULL:
      return fail(
          r, REEVE_FULL, "%zu bytes or more wait for the master; dispatch, and try again when replies have come",
          MESSAGE_BYTES_MAX);
    case SEND_OVER:
      // The connection is ahead of the program, which may still be answering earlier events.
      if (r->failure == NULL && !r->is_torn_down) return 0;
      return fail(
          r, REEVE_ENDED, "the session is over: %s", r->failure == NULL ? "the framework was torn down" : r->failure);
  }
  return 0;
}

static int refuse_length(reeve *r, size_t length) {
  return fail(
      r, REEVE_INVALID, "the message has %zu bytes; at most %zu are taken: send it in parts", length, MESSAGE_BYTES_MAX);
}

/// Sends a request, and sets `*serial` to the number that its reply will carry. An accept subtracts `taken` from the demand.
static int request_taking(
    reeve *r, Reeve__Api__V1__OpenSessionRequest *up, const struct taken *taken, size_t taken_count, uint64_t *serial) {
  up->serial = ++r->serial;
  if (serial != NULL) *serial = up->serial;
  size_t length = reeve__api__v1__open_session_request__get_packed_size(up);
  if (length > MESSAGE_BYTES_MAX) return refuse_length(r, length);
  return report(r, connection_send(&r->connection, message_pack_accept(up, taken, taken_count)));
}

static int request(reeve *r, Reeve__Api__V1__OpenSessionRequest *up, uint64_t *serial) {
  return request_taking(r, up, NULL, 0, serial);
}

// MARK: Demand

static int check_constraints(reeve *r, size_t i, const char *field, const struct reeve_constraint *rules, size_t count) {
  for (size_t j = 0; j < count; j++) {
    if (rules != NULL && rules[j].attribute != NULL && rules[j].values != NULL) continue;
    return fail(
        r, REEVE_INVALID, "demand[%zu].%s[%zu]: attribute or values is NULL; name an attribute, and end its values with NULL",
        i, field, j);
  }
  return 0;
}

static int check_demand(reeve *r, const struct reeve_demand *demand, size_t i) {
  if (demand->size < sizeof *demand) {
    return fail(r, REEVE_INVALID, "demand[%zu].size: %zu; set it to sizeof (struct reeve_demand)", i, demand->size);
  }
  if (demand->shape.cpu_millis <= 0 && demand->shape.memory <= 0) {
    return fail(
        r, REEVE_INVALID, "demand[%zu].shape: it has neither cpu_millis nor memory above 0; say what a task needs", i);
  }
  if (demand->count > INT32_MAX) {
    return fail(r, REEVE_INVALID, "demand[%zu].count: %" PRIu32 " is too large; use at most %d", i, demand->count, INT32_MAX);
  }
  if ((unsigned)demand->kind > REEVE_PINNED) {
    return fail(r, REEVE_INVALID, "demand[%zu].kind: invalid value %d; use REEVE_POOLED or REEVE_PINNED", i, (int)demand->kind);
  }
  int status = check_constraints(r, i, "constraints", demand->constraints, demand->constraint_count);
  return status != 0 ? status : check_constraints(r, i, "prefer", demand->prefer, demand->prefer_count);
}

/// Converts constraints. The result is one allocation, which points into `rules`.
static Reeve__Api__V1__Constraint **make_constraints(const struct reeve_constraint *rules, size_t count) {
  Reeve__Api__V1__Constraint **list = gpr_malloc((count + 1) * (sizeof *list + sizeof **list));
  for (size_t i = 0; i < count; i++) {
    list[i] = (Reeve__Api__V1__Constraint *)(list + count) + i;
    reeve__api__v1__constraint__init(list[i]);
    list[i]->attribute = (char *)rules[i].attribute;
    list[i]->values = (char **)rules[i].values;
    list[i]->n_values = list_length(rules[i].values);
    list[i]->negated = rules[i].negated;
  }
  return list;
}

/// Converts a demand. The result points into `demand`, except for the parts that `free_shape` frees.
static Reeve__Api__V1__Demand *make_shape(const struct reeve_demand *demand) {
  struct {
    Reeve__Api__V1__Demand shape;
    Reeve__Api__V1__Resources resources;
    Google__Protobuf__Duration wait;
  } *made = gpr_malloc(sizeof *made);
  Reeve__Api__V1__Demand *shape = &made->shape;
  reeve__api__v1__demand__init(shape);
  reeve__api__v1__resources__init(&made->resources);
  made->resources.cpus = (double)demand->shape.cpu_millis / 1000;
  made->resources.memory_bytes = demand->shape.memory;
  made->resources.disk_bytes = demand->shape.disk;
  made->wait = make_duration(demand->wait_micros);
  shape->resources = &made->resources;
  shape->key = demand->key;
  shape->count = (int32_t)demand->count;
  shape->preferred_racks = (char **)demand->racks;
  shape->n_preferred_racks = list_length(demand->racks);
  shape->preference_timeout = &made->wait;
  shape->pinned = demand->kind == REEVE_PINNED;
  shape->gpus = (double)demand->shape.gpu_millis / 1000;
  shape->custom_resources = make_amounts(demand->shape.custom, &shape->n_custom_resources);
  shape->inputs = (char **)demand->inputs;
  shape->n_inputs = list_length(demand->inputs);
  shape->image = text(demand->image);
  shape->driver = text(demand->driver);
  shape->allow_pending = demand->allow_pending;
  shape->nodes = demand->nodes;
  shape->same_rack = demand->same_rack;
  shape->n_constraints = demand->constraint_count;
  shape->constraints = make_constraints(demand->constraints, demand->constraint_count);
  shape->n_prefer = demand->prefer_count;
  shape->prefer = make_constraints(demand->prefer, demand->prefer_count);
  return shape;
}

static void free_shape(Reeve__Api__V1__Demand *shape) {
  gpr_free(shape->prefer);
  gpr_free(shape->constraints);
  gpr_free(shape->custom_resources);
  gpr_free(shape);
}

/// Returns a deep copy, because the demand is resent after a reconnection.
static Reeve__Api__V1__SetDemand *copy_demand(const Reeve__Api__V1__SetDemand *demand, size_t length) {
  uint8_t *bytes = gpr_malloc(length + 1);
  reeve__api__v1__set_demand__pack(demand, bytes);
  Reeve__Api__V1__SetDemand *copy = reeve__api__v1__set_demand__unpack(NULL, length, bytes);
  gpr_free(bytes);
  return copy;
}

int reeve_demand(reeve *r, const struct reeve_demand *demands, size_t count, uint64_t *serial) {
  int status = check_open(r);
  for (size_t i = 0; status == 0 && i < count; i++) {
    const struct reeve_demand *demand = (const void *)((const char *)demands + i * demands->size);
    status = check_demand(r, demand, i);
  }
  if (status != 0) return status;
  Reeve__Api__V1__SetDemand demand = REEVE__API__V1__SET_DEMAND__INIT;
  demand.demands = gpr_malloc((count + 1) * sizeof *demand.demands);
  for (; demand.n_demands < count; demand.n_demands++) {
    demand.demands[demand.n_demands] = make_shape((const void *)((const char *)demands + demand.n_demands * demands->size));
  }
  uint64_t number = ++r->serial;
  if (serial != NULL) *serial = number;
  size_t length = reeve__api__v1__set_demand__get_packed_size(&demand);
  if (length > MESSAGE_BYTES_MAX) {
    status = refuse_length(r, length);
  } else {
    status = report(r, connection_demand(&r->connection, copy_demand(&demand, length), number));
  }
  for (size_t i = 0; i < count; i++) free_shape(demand.demands[i]);
  gpr_free(demand.demands);
  return status;
}

// MARK: Offers

static int send_decline(reeve *r, uint64_t *offers, size_t count, int64_t micros, uint64_t serial) {
  Reeve__Api__V1__DeclineOffers decline = REEVE__API__V1__DECLINE_OFFERS__INIT;
  decline.offer_ids = offers;
  decline.n_offer_ids = count;
  Google__Protobuf__Duration duration = make_duration(micros);
  if (micros != 0) decline.duration = &duration;
  Reeve__Api__V1__OpenSessionRequest up = REEVE__API__V1__OPEN_SESSION_REQUEST__INIT;
  up.serial = serial;
  up.request_case = REQUEST(DECLINE);
  up.decline = &decline;
  struct message *message = message_pack(&up);
  message->stream = r->stream;
  return report(r, connection_send(&r->connection, message));
}

/// Shows the master that the program has answered an offer too late. Any decline ends the pause for a silent framework.
static void decline_nothing(reeve *r) { send_decline(r, &(uint64_t){0}, 1, 0, IGNORED_SERIAL); }

static bool has(const uint64_t *offers, size_t count, uint64_t offer) {
  for (size_t i = 0; i < count; i++) {
    if (offers[i] == offer) return true;
  }
  return false;
}

static int check_offers(reeve *r, const uint64_t *offers, size_t count, const char *request_id) {
  if (count == 0 && request_id == NULL) {
    return fail(r, REEVE_INVALID, "offers: there is none; accept at least one, or name an earlier accept by its request_id");
  }
  for (size_t i = 0; i < count; i++) {
    if (offers_find_open(&r->offers, offers[i]) == NULL) {
      decline_nothing(r);
      return fail(
          r, REEVE_INVALID, "offers[%zu]: %" PRIu64 " cannot be accepted; it was used, declined or rescinded, or never made", i,
          offers[i]);
    }
    if (has(offers, i, offers[i])) {
      return fail(r, REEVE_INVALID, "offers[%zu]: %" PRIu64 " is named twice; name each once", i, offers[i]);
    }
  }
  return 0;
}

/// Counts one slice per task, in the order of the open offers. Free the result with `gpr_free`.
static struct taken *estimate_taken(const struct offer_book *book, const uint64_t *offers, size_t offer_count, size_t tasks) {
  struct taken *taken = gpr_malloc(offer_count * sizeof *taken);
  for (size_t i = 0; i < offer_count; i++) {
    const struct offer *offer = offers_find_open(book, offers[i]);
    taken[i] = (struct taken){.key = offer->key, .count = tasks < offer->count ? (uint32_t)tasks : offer->count};
    tasks -= taken[i].count;
  }
  return taken;
}

int reeve_accept(
    reeve *r, const uint64_t *offers, size_t offer_count, const char *request_id, const struct reeve_task *tasks, size_t count,
    uint64_t *serial) {
  int status = check_open(r);
  if (status == 0) status = check_offers(r, offers, offer_count, request_id);
  Reeve__Api__V1__AcceptOffers accept = REEVE__API__V1__ACCEPT_OFFERS__INIT;
  if (status == 0) status = tasks_convert(r, &accept, tasks, count);
  if (status != 0) return status;
  char random[REQUEST_ID_SIZE];
  stream_make_request_id(random);
  accept.request_id = request_id == NULL || *request_id == 0 ? random : (char *)request_id;
  accept.offer_ids = (uint64_t *)offers;
  accept.n_offer_ids = offer_count;
  Reeve__Api__V1__OpenSessionRequest up = REEVE__API__V1__OPEN_SESSION_REQUEST__INIT;
  up.request_case = REQUEST(ACCEPT);
  up.accept = &accept;
  // An accept without offers repeats an earlier one. Its slices aren't part of this process's demand.
  struct taken *taken = estimate_taken(&r->offers, offers, offer_count, count);
  status = request_taking(r, &up, taken, offer_count, serial);
  gpr_free(taken);
  tasks_free(&accept);
  for (size_t i = 0; status == 0 && i < offer_count; i++) offers_find_open(&r->offers, offers[i])->accept = r->serial;
  return status;
}

int reeve_decline(reeve *r, const uint64_t *offers, size_t count) { return reeve_decline_for(r, offers, count, 0); }

int reeve_decline_for(reeve *r, const uint64_t *offers, size_t count, int64_t micros) {
  if (micros < 0) return fail(r, REEVE_INVALID, "micros: %" PRId64 " is negative; use 0 or more", micros);
  int status = check_open(r);
  if (status != 0) return status;
  uint64_t *open = gpr_malloc((count + 1) * sizeof *open);
  size_t open_count = 0;
  for (size_t i = 0; i < count; i++) {
    if (offers_find_open(&r->offers, offers[i]) == NULL) continue;
    offers_remove(&r->offers, offers[i]);
    open[open_count++] = offers[i];
  }
  if (open_count > 0) {
    status = send_decline(r, open, open_count, micros, 0);
  } else if (count > 0) {
    decline_nothing(r);
  }
  gpr_free(open);
  return status;
}

// MARK: Tasks

static int check_ids(reeve *r, const char *const *tasks, size_t count) {
  for (size_t i = 0; i < count; i++) {
    if (tasks[i] == NULL || *tasks[i] == 0) {
      return fail(r, REEVE_INVALID, "tasks[%zu]: it is empty; give the id of a task", i);
    }
  }
  return check_open(r);
}

int reeve_kill(reeve *r, const char *const *tasks, size_t count, uint64_t *serial) {
  int status = check_ids(r, tasks, count);
  if (status != 0) return status;
  Reeve__Api__V1__KillTasks kill = REEVE__API__V1__KILL_TASKS__INIT;
  kill.task_ids = (char **)tasks;
  kill.n_task_ids = count;
  Reeve__Api__V1__OpenSessionRequest up = REEVE__API__V1__OPEN_SESSION_REQUEST__INIT;
  up.request_case = REQUEST(KILL);
  up.kill = &kill;
  return request(r, &up, serial);
}

int reeve_message(reeve *r, const char *task, const void *data, size_t length, uint64_t *serial) {
  int status = check_ids(r, &task, 1);
  if (status != 0) return status;
  Reeve__Api__V1__SendTaskMessage message = REEVE__API__V1__SEND_TASK_MESSAGE__INIT;
  message.task_id = (char *)task;
  message.line = (ProtobufCBinaryData){.len = length, .data = (uint8_t *)data};
  Reeve__Api__V1__OpenSessionRequest up = REEVE__API__V1__OPEN_SESSION_REQUEST__INIT;
  up.request_case = REQUEST(SEND_MESSAGE);
  up.send_message = &message;
  return request(r, &up, serial);
}

int reeve_reconcile(reeve *r, const char *const *tasks, size_t count, uint64_t *serial) {
  int status = check_ids(r, tasks, count);
  if (status != 0) return status;
  Reeve__Api__V1__ReconcileTasks reconcile = REEVE__API__V1__RECONCILE_TASKS__INIT;
  reconcile.task_ids = (char **)tasks;
  reconcile.n_task_ids = count;
  Reeve__Api__V1__OpenSessionRequest up = REEVE__API__V1__OPEN_SESSION_REQUEST__INIT;
  up.request_case = REQUEST(RECONCILE);
  up.reconcile = &reconcile;
  return request(r, &up, serial);
}

int reeve_locate(reeve *r, const char *const *inputs, size_t count, uint64_t *serial) {
  int status = check_open(r);
  if (status != 0) return status;
  for (size_t i = 0; i < count; i++) {
    if (inputs[i] == NULL) return fail(r, REEVE_INVALID, "inputs[%zu]: it is NULL; name a file, such as \"JOB:PATH\"", i);
  }
  Reeve__Api__V1__LocateFiles locate = REEVE__API__V1__LOCATE_FILES__INIT;
  locate.inputs = (char **)inputs;
  locate.n_inputs = count;
  Reeve__Api__V1__OpenSessionRequest up = REEVE__API__V1__OPEN_SESSION_REQUEST__INIT;
  up.request_case = REQUEST(LOCATE);
  up.locate = &locate;
  return request(r, &up, serial);
}

int reeve_progress(reeve *r, const struct reeve_work *work) {
  int status = check_open(r);
  if (status != 0) return status;
  Reeve__Api__V1__JobProgress progress = REEVE__API__V1__JOB_PROGRESS__INIT;
  progress.unit = text(work->unit);
  progress.total = work->total;
  progress.running = work->running;
  progress.completed = work->completed;
  progress.failed = work->failed;
  Reeve__Api__V1__OpenSessionRequest up = REEVE__API__V1__OPEN_SESSION_REQUEST__INIT;
  up.request_case = REQUEST(SET_PROGRESS);
  up.set_progress = &progress;
  return report(r, connection_send(&r->connection, message_pack(&up)));
}

int reeve_tear_down(reeve *r, enum reeve_phase state, uint64_t *serial) {
  int status = check_open(r);
  if (status != 0) return status;
  if (state != REEVE_PHASE_ANY && (state < REEVE_PHASE_COMPLETED || state > REEVE_PHASE_CANCELLED)) {
    return fail(r, REEVE_INVALID, "state: invalid value %d; use a final state or REEVE_PHASE_ANY", (int)state);
  }
  Reeve__Api__V1__TearDown tear_down = REEVE__API__V1__TEAR_DOWN__INIT;
  tear_down.state = (Reeve__Api__V1__JobState)state;
  Reeve__Api__V1__OpenSessionRequest up = REEVE__API__V1__OPEN_SESSION_REQUEST__INIT;
  up.request_case = REQUEST(TEAR_DOWN);
  up.tear_down = &tear_down;
  status = request(r, &up, serial);
  if (status == 0 && r->tear_down_serial == 0) r->tear_down_serial = up.serial;
  return status;
}
