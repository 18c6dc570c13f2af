#include "outbox.h"

#include <grpc/support/alloc.h>
#include <string.h>

struct message *message_pack_accept(const Reeve__Api__V1__OpenSessionRequest *up, const struct taken *taken, size_t count) {
  size_t length = reeve__api__v1__open_session_request__get_packed_size(up);
  struct message *message = gpr_zalloc(sizeof *message + count * sizeof *taken + length);
  message->serial = up->serial == IGNORED_SERIAL ? 0 : up->serial;
  message->kind = up->request_case;
  message->taken_count = count;
  for (size_t i = 0; i < count; i++) message->taken[i] = taken[i];
  message->bytes = (uint8_t *)(message->taken + count);
  message->length = reeve__api__v1__open_session_request__pack(up, message->bytes);
  return message;
}

struct message *message_pack(const Reeve__Api__V1__OpenSessionRequest *up) { return message_pack_accept(up, NULL, 0); }

/// Copies a message that isn't an accept.
static struct message *message_copy(const struct message *message) {
  struct message *copy = gpr_malloc(sizeof *copy + message->length);
  *copy = *message;
  copy->bytes = memcpy(copy + 1, message->bytes, message->length);
  return copy;
}

// MARK: Queues

static void append(struct queue *queue, struct message *message) {
  message->next = NULL;
  if (queue->first == NULL) {
    queue->first = message;
  } else {
    queue->last->next = message;
  }
  queue->last = message;
  queue->bytes += message->length;
}

static struct message *take_first(struct queue *queue) {
  struct message *message = queue->first;
  queue->first = message->next;
  queue->bytes -= message->length;
  return message;
}

/// Removes and returns the message with this serial. NULL: there is none.
static struct message *take_answered(struct queue *queue, uint64_t serial) {
  struct message *before = NULL, *message = queue->first;
  // The first message usually matches, because most replies arrive in the order of the requests.
  while (message != NULL && message->serial != serial) {
    before = message;
    message = message->next;
  }
  if (message == NULL) return NULL;
  if (before == NULL) return take_first(queue);
  before->next = message->next;
  if (queue->last == message) queue->last = before;
  queue->bytes -= message->length;
  return message;
}

const struct message *outbox_next(const struct outbox *outbox) { return outbox->waiting.first; }

void outbox_sent(struct outbox *outbox) {
  struct message *message = take_first(&outbox->waiting);
  if (message->serial == 0) {
    gpr_free(message);
  } else {
    append(&outbox->unanswered, message);
  }
}

size_t outbox_bytes(const struct outbox *outbox) { return outbox->waiting.bytes + outbox->unanswered.bytes; }

// MARK: Demand

static int64_t *find_left(struct demand *demand, uint32_t key) {
  for (size_t i = 0; i < demand->wanted->n_demands; i++) {
    if (demand->wanted->demands[i]->key == key) return &demand->left[i];
  }
  return NULL;
}

/// Subtracts slices of the accept with the serial `accept` from the demands. Returns whether a demand changed.
static bool take_off(struct outbox *outbox, uint64_t accept, uint32_t key, int64_t count) {
  bool is_changed = false;
  // Update every earlier demand, because any of them may be the one from which the master subtracts.
  for (struct demand *demand = outbox->demands; demand != NULL && demand->number < accept; demand = demand->next) {
    int64_t *left = find_left(demand, key);
    if (left == NULL || count == 0) continue;
    *left -= count;
    is_changed = true;
  }
  return is_changed;
}

static void say(struct outbox *outbox, struct demand *demand, uint64_t serial) {
  for (size_t i = 0; i < demand->wanted->n_demands; i++) {
    demand->wanted->demands[i]->count = demand->left[i] < 0 ? 0 : (int32_t)demand->left[i];
  }
  Reeve__Api__V1__OpenSessionRequest up = REEVE__API__V1__OPEN_SESSION_REQUEST__INIT;
  up.request_case = REQUEST(SET_DEMAND);
  up.set_demand = demand->wanted;
  up.serial = serial;
  append(&outbox->waiting, message_pack(&up));
  demand->is_said = true;
}

/// Replaces the estimate of an accept by the slices that it has used. The reply to a repeated accept doesn't have them.
static void settle_accept(struct outbox *outbox, const struct message *accept, const Reeve__Api__V1__SessionReply *reply) {
  if (reply->error == NULL && reply->n_used_slices != accept->taken_count) return;
  bool is_changed = false;
  for (size_t i = 0; i < accept->taken_count; i++) {
    int64_t used = reply->error == NULL ? reply->used_slices[i] : 0;
    is_changed |= take_off(outbox, accept->serial, accept->taken[i].key, used - accept->taken[i].count);
  }
  // The master's copy has the estimate only if the demand was resent after this accept.
  if (!is_changed || accept->serial > outbox->said_again) return;
  for (struct demand *demand = outbox->demands; demand != NULL; demand = demand->next) say(outbox, demand, 0);
  outbox->said_again = outbox->last_serial;
}

void outbox_add(struct outbox *outbox, struct message *message) {
  if (message->serial != 0) outbox->last_serial = message->serial;
  if (message->kind == REQUEST(SET_PROGRESS)) {
    gpr_free(outbox->progress);
    outbox->progress = message_copy(message);
  }
  for (size_t i = 0; i < message->taken_count; i++) {
    take_off(outbox, message->serial, message->taken[i].key, message->taken[i].count);
  }
  append(&outbox->waiting, message);
}

/// Removes and frees the first demand of the list.
static void drop(struct demand **demands) {
  struct demand *demand = *demands;
  *demands = demand->next;
  reeve__api__v1__set_demand__free_unpacked(demand->wanted, NULL);
  gpr_free(demand);
}

void outbox_set_demand(struct outbox *outbox, Reeve__Api__V1__SetDemand *wanted, uint64_t serial) {
  struct demand **end = &outbox->demands;
  while (*end != NULL && (*end)->is_said) end = &(*end)->next;
  // Drop a demand that wasn't queued yet, because the new one replaces it.
  if (*end != NULL) drop(end);
  struct demand *demand = *end = gpr_zalloc(sizeof *demand + wanted->n_demands * sizeof *demand->left);
  demand->number = demand->serial = outbox->last_serial = serial;
  demand->wanted = wanted;
  for (size_t i = 0; i < wanted->n_demands; i++) demand->left[i] = wanted->demands[i]->count;
}

void outbox_add_demand(struct outbox *outbox) {
  for (struct demand *demand = outbox->demands; demand != NULL; demand = demand->next) {
    if (!demand->is_said) say(outbox, demand, demand->serial);
  }
}

/// Handles the reply to a demand. A rejected demand is dropped. A confirmed demand replaces all earlier ones.
static void settle_demand(struct outbox *outbox, uint64_t serial, bool is_refused) {
  struct demand **place = &outbox->demands;
  while (*place != NULL && (*place)->serial != serial) place = &(*place)->next;
  if (*place == NULL) return;
  if (is_refused) {
    drop(place);
    return;
  }
  struct demand *demand = *place;
  demand->serial = 0;
  // A confirmed demand must survive a reconnection, even if its nodes are away then.
  for (size_t i = 0; i < demand->wanted->n_demands; i++) demand->wanted->demands[i]->allow_pending = true;
  while (outbox->demands != demand) drop(&outbox->demands);
}

// MARK: Streams

bool outbox_take_reply(struct outbox *outbox, const Reeve__Api__V1__SessionReply *reply) {
  if (reply->serial == 0) return false;
  settle_demand(outbox, reply->serial, reply->error != NULL);
  struct message *message = take_answered(&outbox->unanswered, reply->serial);
  if (message == NULL) return false;
  settle_accept(outbox, message, reply);
  bool is_torn_down = reply->error == NULL && message->kind == REQUEST(TEAR_DOWN);
  gpr_free(message);
  return is_torn_down;
}

static void add_reconcile_all(struct outbox *outbox) {
  Reeve__Api__V1__ReconcileTasks reconcile = REEVE__API__V1__RECONCILE_TASKS__INIT;
  Reeve__Api__V1__OpenSessionRequest up = REEVE__API__V1__OPEN_SESSION_REQUEST__INIT;
  up.request_case = REQUEST(RECONCILE);
  up.reconcile = &reconcile;
  append(&outbox->waiting, message_pack(&up));
}

/// Names the job in later subscriptions. Otherwise they would start a new framework if this one has ended meanwhile.
static void remember_job(struct outbox *outbox, char *job) {
  Reeve__Api__V1__OpenSessionRequest *up =
      reeve__api__v1__open_session_request__unpack(NULL, outbox->subscribe->length, outbox->subscribe->bytes);
  char *earlier = up->subscribe->job_id;
  up->subscribe->job_id = job;
  gpr_free(outbox->subscribe);
  outbox->subscribe = message_pack(up);
  up->subscribe->job_id = earlier;
  reeve__api__v1__open_session_request__free_unpacked(up, NULL);
}

void outbox_begin(struct outbox *outbox, const Reeve__Api__V1__Subscribed *subscribed) {
  remember_job(outbox, subscribed->job_id);
  struct queue old[] = {outbox->unanswered, outbox->waiting};
  outbox->unanswered = outbox->waiting = (struct queue){0};
  for (struct demand *demand = outbox->demands; demand != NULL; demand = demand->next) say(outbox, demand, demand->serial);
  outbox->said_again = outbox->last_serial;
  if (outbox->progress != NULL) append(&outbox->waiting, message_copy(outbox->progress));
  if (subscribed->resumed) add_reconcile_all(outbox);
  for (size_t i = 0; i < 2; i++) {
    while (old[i].first != NULL) {
      struct message *message = take_first(&old[i]);
      if (message->serial == 0 || message->kind == REQUEST(SET_DEMAND)) {
        gpr_free(message);
      } else {
        append(&outbox->waiting, message);
      }
    }
  }
}

void outbox_free(struct outbox *outbox) {
  gpr_free(outbox->subscribe);
  gpr_free(outbox->progress);
  while (outbox->waiting.first != NULL) gpr_free(take_first(&outbox->waiting));
  while (outbox->unanswered.first != NULL) gpr_free(take_first(&outbox->unanswered));
  while (outbox->demands != NULL) drop(&outbox->demands);
}
