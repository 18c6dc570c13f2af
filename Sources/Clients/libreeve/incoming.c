#include "incoming.h"

#include <grpc/support/alloc.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

// MARK: Decoding

// Limits the memory for decoding, because an empty offer takes two bytes on the wire and a hundred times that in memory.
// An update takes about 195 bytes. On the wire it has at least 12, except for the 10,000 that can report unknown tasks.
// `is_flat` needs one of these bytes.
#define MEMORY_A_BYTE 19
#define MEMORY_AT_LEAST (2 << 20)
// An offer with more CPUs, GPUs or seconds is invalid. The bound prevents an overflow in thousandths and microseconds.
#define AMOUNT_MAX INT32_MAX

struct budget {
  size_t left;
  bool exceeded;
};

static void *budget_allocate(void *data, size_t size) {
  struct budget *budget = data;
  if (size > budget->left) {
    budget->exceeded = true;
    return NULL;
  }
  budget->left -= size;
  return malloc(size);
}

static void budget_free(void *data, void *memory) {
  (void)data;
  free(memory);
}

static bool wrong(char *why, size_t size, const char *format, ...) __attribute__((format(printf, 3, 4)));
static bool wrong(char *why, size_t size, const char *format, ...) {
  va_list arguments;
  va_start(arguments, format);
  vsnprintf(why, size, format, arguments);
  va_end(arguments);
  return false;
}

static bool check_updates(const Reeve__Api__V1__TaskUpdates *updates, char *why, size_t size) {
  for (size_t i = 0; i < updates->n_updates; i++) {
    unsigned state = updates->updates[i]->state;
    // Don't map an unrecognized state to REEVE_PHASE_UNKNOWN, because the framework would run the task again.
    if (state > REEVE_PHASE_CANCELLED) return wrong(why, size, "updates: state %u at %zu; 0 to 5 are known", state, i);
    if (*updates->updates[i]->task_id == 0) return wrong(why, size, "updates: no task at %zu", i);
  }
  return true;
}

static bool is_amount(double amount) { return amount >= 0 && amount <= AMOUNT_MAX; }

static bool is_duration(const Google__Protobuf__Duration *duration) {
  return duration != NULL && duration->seconds >= -AMOUNT_MAX && duration->seconds <= AMOUNT_MAX;
}

static bool check_offers(const Reeve__Api__V1__Offers *offers, char *why, size_t size) {
  for (size_t i = 0; i < offers->n_offers; i++) {
    const Reeve__Api__V1__Offer *offer = offers->offers[i];
    if (offer->resources == NULL) return wrong(why, size, "offer %" PRIu64 " has no shape", offer->offer_id);
    if (offer->count <= 0) return wrong(why, size, "offer %" PRIu64 " is of nothing", offer->offer_id);
    if (!is_amount(offer->resources->cpus) || !is_amount(offer->gpus) || !is_duration(offer->ttl)) {
      return wrong(why, size, "offer %" PRIu64 " has invalid cpus, gpus or ttl", offer->offer_id);
    }
  }
  return true;
}

static bool check_reply(const Reeve__Api__V1__SessionReply *reply, char *why, size_t size) {
  for (size_t i = 0; i < reply->n_locations; i++) {
    if (reply->locations[i]->n_racks < reply->locations[i]->n_nodes) return wrong(why, size, "location %zu lacks a rack", i);
  }
  return true;
}

static bool check(const Reeve__Api__V1__OpenSessionResponse *down, char *why, size_t size) {
  switch (down->event_case) {
    case EVENT(UPDATES): return check_updates(down->updates, why, size);
    case EVENT(OFFERS): return check_offers(down->offers, why, size);
    case EVENT(REPLY): return check_reply(down->reply, why, size);
    // The other kinds of message are valid with any content. Unknown kinds are ignored.
    default: return true;
  }
}

/// Whether a message has no batch. The library requests none, and nested ones would overflow the stack of protobuf-c.
static bool is_flat(ProtobufCAllocator *allocator, const uint8_t *bytes, size_t length) {
  // A type without fields lists the outer fields as unknown, and doesn't decode them.
  ProtobufCMessage *outer = protobuf_c_message_unpack(&reeve__api__v1__heartbeat__descriptor, allocator, length, bytes);
  bool result = outer != NULL;
  for (size_t i = 0; result && i < outer->n_unknown_fields; i++) result = outer->unknown_fields[i].tag != EVENT(BATCH);
  protobuf_c_message_free_unpacked(outer, allocator);
  return result;
}

Reeve__Api__V1__OpenSessionResponse *incoming_decode(const uint8_t *bytes, size_t length, char *why, size_t why_size) {
  struct budget budget = {.left = MEMORY_AT_LEAST + MEMORY_A_BYTE * length};
  ProtobufCAllocator allocator = {.alloc = budget_allocate, .free = budget_free, .allocator_data = &budget};
  Reeve__Api__V1__OpenSessionResponse *down =
      is_flat(&allocator, bytes, length) ? reeve__api__v1__open_session_response__unpack(&allocator, length, bytes) : NULL;
  if (down == NULL) {
    wrong(why, why_size, budget.exceeded ? "it is blown up: %zu bytes" : "it cannot be decoded: %zu bytes", length);
    return NULL;
  }
  if (check(down, why, why_size)) return down;
  incoming_free(down);
  return NULL;
}

void incoming_free(Reeve__Api__V1__OpenSessionResponse *down) { reeve__api__v1__open_session_response__free_unpacked(down, NULL); }

// MARK: Callbacks

/// A value of an enum as the command line writes it, such as `out-of-memory`.
struct word {
  char text[32];
};

static struct word enum_word(const ProtobufCEnumDescriptor *type, int number) {
  struct word word = {""};
  if (number == 0) return word;
  const ProtobufCEnumValue *value = protobuf_c_enum_descriptor_get_value(type, number);
  size_t prefix = strlen(type->values[0].name) - strlen("UNSPECIFIED");
  snprintf(word.text, sizeof word.text, "%s", value == NULL ? "unknown" : value->name + prefix);
  // `tolower` would depend on the program's locale.
  const char lower_case_bit = 'a' - 'A';
  for (char *letter = word.text; *letter != 0; letter++) *letter = *letter == '_' ? '-' : (char)(*letter | lower_case_bit);
  return word;
}

static void acknowledge(struct acknowledgements *acknowledgements, const Reeve__Api__V1__TaskUpdates *updates) {
  size_t wanted = acknowledgements->count + updates->n_updates;
  if (wanted > acknowledgements->capacity) {
    acknowledgements->capacity = 2 * wanted;
    acknowledgements->ids =
        gpr_realloc(acknowledgements->ids, acknowledgements->capacity * sizeof *acknowledgements->ids);
  }
  for (size_t i = 0; i < updates->n_updates; i++) {
    uint64_t id = updates->updates[i]->update_id;
    if (id != 0) acknowledgements->ids[acknowledgements->count++] = id;
  }
}

static void tell_updates(
    reeve *r, const struct reeve_callbacks *callbacks, void *context, const Reeve__Api__V1__TaskUpdates *told,
    struct acknowledgements *acknowledgements) {
  size_t count = told->n_updates;
  // Without a callback, the updates aren't handled and so aren't acknowledged.
  if (count == 0 || callbacks->updates == NULL) return;
  struct word *reasons = gpr_malloc(count * sizeof *reasons);
  struct reeve_update *updates = gpr_malloc(count * sizeof *updates);
  for (size_t i = 0; i < count; i++) {
    const Reeve__Api__V1__TaskUpdate *update = told->updates[i];
    reasons[i] = enum_word(&reeve__api__v1__failure_reason__descriptor, (int)update->reason);
    struct reeve_attribute *ids = gpr_zalloc((update->n_resource_ids + 1) * sizeof *ids);
    for (size_t j = 0; j < update->n_resource_ids; j++) {
      ids[j] = (struct reeve_attribute){update->resource_ids[j]->key, update->resource_ids[j]->value};
    }
    updates[i] = (struct reeve_update){
        .task = update->task_id,
        .state = (enum reeve_phase)update->state,
        .reason = reasons[i].text,
        .exit_code = update->optional_exit_code_case ? update->exit_code : -1,
        .signal = update->optional_signal_case ? update->signal : 0,
        .node = update->node,
        .attempt = update->attempt_id,
        .message = update->message,
        .resource_ids = ids,
    };
  }
  if (callbacks->updates(r, updates, count, context) == 0) acknowledge(acknowledgements, told);
  for (size_t i = 0; i < count; i++) gpr_free((void *)updates[i].resource_ids);
  gpr_free(updates);
  gpr_free(reasons);
}

static int64_t micros(const Google__Protobuf__Duration *duration) { return duration->seconds * 1000000 + duration->nanos / 1000; }

static int64_t millis(double amount) { return (int64_t)(amount * 1000 + 0.5); }

static void tell_offers(
    reeve *r, const struct reeve_callbacks *callbacks, void *context, const Reeve__Api__V1__Offers *told) {
  if (told->n_offers == 0 || callbacks->offers == NULL) return;
  struct reeve_offer *offers = gpr_malloc(told->n_offers * sizeof *offers);
  for (size_t i = 0; i < told->n_offers; i++) {
    const Reeve__Api__V1__Offer *offer = told->offers[i];
    const Reeve__Api__V1__Resources *size = offer->resources;
    struct reeve_amount *custom = gpr_zalloc((offer->n_custom_resources + 1) * sizeof *custom);
    for (size_t j = 0; j < offer->n_custom_resources; j++) {
      custom[j] = (struct reeve_amount){offer->custom_resources[j]->key, offer->custom_resources[j]->value};
    }
    struct reeve_attribute *attributes = gpr_zalloc((offer->n_attributes + 1) * sizeof *attributes);
    for (size_t j = 0; j < offer->n_attributes; j++) {
      attributes[j] = (struct reeve_attribute){offer->attributes[j]->key, offer->attributes[j]->value};
    }
    offers[i] = (struct reeve_offer){
        .id = offer->offer_id,
        .key = offer->demand_key,
        .shape = {millis(size->cpus), size->memory_bytes, size->disk_bytes, millis(offer->gpus), custom},
        .count = (uint32_t)offer->count,
        .rack = offer->rack,
        .kind = *offer->node != 0 ? REEVE_PINNED : REEVE_POOLED,
        .node = offer->node,
        .expires_micros = micros(offer->ttl),
        .host = offer->host,
        .attributes = attributes,
        .nodes = (const char *const *)offer->nodes,
        .node_count = offer->n_nodes,
    };
  }
  callbacks->offers(r, offers, told->n_offers, context);
  for (size_t i = 0; i < told->n_offers; i++) {
    gpr_free((void *)offers[i].shape.custom);
    gpr_free((void *)offers[i].attributes);
  }
  gpr_free(offers);
}

static void tell_inverse_offers(
    reeve *r, const struct reeve_callbacks *callbacks, void *context, const Reeve__Api__V1__InverseOffers *told) {
  for (size_t i = 0; callbacks->inverse_offer != NULL && i < told->n_offers; i++) {
    const Reeve__Api__V1__InverseOffer *offer = told->offers[i];
    struct word reason = enum_word(&reeve__api__v1__inverse_offer_reason__descriptor, (int)offer->reason);
    struct reeve_inverse_offer converted = {
        .node = offer->node,
        .tasks = (const char *const *)offer->task_ids,
        .task_count = offer->n_task_ids,
        .reason = reason.text,
        .left_micros = is_duration(offer->time_left) ? micros(offer->time_left) : INT64_MAX,
        .rescinded = offer->rescinded,
    };
    callbacks->inverse_offer(r, &converted, context);
  }
}

static void tell_subscribed(
    reeve *r, const struct reeve_callbacks *callbacks, void *context, const Reeve__Api__V1__Subscribed *told) {
  if (callbacks->subscribed == NULL) return;
  struct reeve_subscription subscription = {.framework = told->framework_id, .job = told->job_id, .resumed = told->resumed};
  callbacks->subscribed(r, &subscription, context);
}

static void tell_reply(
    reeve *r, const struct reeve_callbacks *callbacks, void *context, const Reeve__Api__V1__SessionReply *told) {
  if (callbacks->reply == NULL || told->serial == IGNORED_SERIAL) return;
  struct reeve_location *locations = gpr_malloc(told->n_locations * sizeof *locations);
  for (size_t i = 0; i < told->n_locations; i++) {
    const Reeve__Api__V1__FileLocation *file = told->locations[i];
    locations[i] = (struct reeve_location){
        file->input, file->size_bytes, (const char *const *)file->nodes, (const char *const *)file->racks, file->n_nodes};
  }
  const Reeve__Api__V1__ApiError *problem = told->error;
  struct reeve_reply reply = {
      .serial = told->serial,
      .code = problem == NULL ? NULL : problem->code,
      .field = problem == NULL ? "" : problem->field,
      .message = problem == NULL ? "" : problem->message,
      .tasks = (uint64_t)told->count,
      .hint = problem == NULL ? "" : problem->hint,
      .locations = locations,
      .location_count = told->n_locations,
  };
  callbacks->reply(r, &reply, context);
  gpr_free(locations);
}

void incoming_tell(
    reeve *r, const struct reeve_callbacks *callbacks, void *context, const Reeve__Api__V1__OpenSessionResponse *down,
    struct acknowledgements *acknowledgements) {
  switch (down->event_case) {
    case EVENT(SUBSCRIBED):
      tell_subscribed(r, callbacks, context, down->subscribed);
      break;
    case EVENT(OFFERS): tell_offers(r, callbacks, context, down->offers); break;
    case EVENT(INVERSE_OFFERS): tell_inverse_offers(r, callbacks, context, down->inverse_offers); break;
    case EVENT(RESCINDED):
      if (callbacks->rescinded == NULL || down->rescinded->n_offer_ids == 0) break;
      struct word reason = enum_word(&reeve__api__v1__rescind_reason__descriptor, (int)down->rescinded->reason);
      callbacks->rescinded(r, down->rescinded->offer_ids, down->rescinded->n_offer_ids, reason.text, context);
      break;
    case EVENT(UPDATES):
      tell_updates(r, callbacks, context, down->updates, acknowledgements);
      break;
    case EVENT(REPLY): tell_reply(r, callbacks, context, down->reply); break;
    default: break;
  }
}
