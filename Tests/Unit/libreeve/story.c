#define _GNU_SOURCE
#include "story.h"

#include <inttypes.h>
#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "session.h"

// MARK: Recorded callbacks

static void tell(struct story *s, const char *format, ...) __attribute__((format(printf, 2, 3)));
static void tell(struct story *s, const char *format, ...) {
  char *line, *all;
  va_list arguments;
  va_start(arguments, format);
  CHECK(vasprintf(&line, format, arguments) >= 0);
  va_end(arguments);
  CHECK(asprintf(&all, "%s%s\n", s->told, line) >= 0);
  free(line);
  free(s->told);
  s->told = all;
}

static void subscribed(reeve *r, const struct reeve_subscription *subscription, void *context) {
  (void)r;
  CHECK(strcmp(subscription->job, "42") == 0);
  tell(context, "subscribed %s%s", subscription->framework, subscription->resumed ? " again" : "");
}

static void offers(reeve *r, const struct reeve_offer *told, size_t count, void *context) {
  (void)r;
  for (size_t i = 0; i < count; i++) {
    tell(
        context, "offer %" PRIu64 " for %u: %u x %" PRId64 " on %s%s", told[i].id, told[i].key, told[i].count,
        told[i].shape.cpu_millis, told[i].rack, told[i].node);
    if (*told[i].host != 0) tell(context, "%s has %" PRId64 " gpu_millis", told[i].host, told[i].shape.gpu_millis);
    for (const struct reeve_amount *a = told[i].shape.custom; a->name; a++) tell(context, "%" PRId64 " %s", a->amount, a->name);
    for (const struct reeve_attribute *a = told[i].attributes; a->name; a++) tell(context, "%s=%s", a->name, a->value);
  }
}

static void inverse_offer(reeve *r, const struct reeve_inverse_offer *told, void *context) {
  (void)r;
  for (size_t i = 0; i < told->task_count; i++) {
    tell(context, "%s of %s on %s in %" PRId64, told->reason, told->tasks[i], told->node, told->left_micros);
  }
}

static void rescinded(reeve *r, const uint64_t *told, size_t count, const char *reason, void *context) {
  (void)r;
  for (size_t i = 0; i < count; i++) tell(context, "rescinded %" PRIu64 ": %s", told[i], reason);
}

static int updates(reeve *r, const struct reeve_update *told, size_t count, void *context) {
  (void)r;
  for (size_t i = 0; i < count; i++) {
    tell(
        context, "%s is %d %s %d %d on %s, attempt %s", told[i].task, told[i].state, told[i].reason, told[i].exit_code,
        told[i].signal, told[i].node, told[i].attempt);
  }
  return ((struct story *)context)->updates_result;
}

static void reply(reeve *r, const struct reeve_reply *told, void *context) {
  (void)r;
  if (told->code == NULL) {
    tell(context, "reply %" PRIu64 ": %" PRIu64 " tasks", told->serial, told->tasks);
  } else {
    tell(context, "reply %" PRIu64 ": %s %s %s", told->serial, told->code, told->field, told->message);
  }
  for (size_t i = 0; i < told->location_count; i++) {
    const struct reeve_location *file = &told->locations[i];
    tell(context, "%s has %" PRId64 " bytes", file->input, file->bytes);
    for (size_t j = 0; j < file->node_count; j++) tell(context, "on %s in %s", file->nodes[j], file->racks[j]);
  }
}

static void disconnected(reeve *r, const char *reason, void *context) {
  (void)r;
  tell(context, "away: %s", reason);
}

static void failed(reeve *r, const char *reason, void *context) {
  (void)r;
  tell(context, "failed: %s", reason);
}

/// Waits for the next recorded line, and returns it for `free`.
static char *next_line(struct story *s, const char *expected) {
  char *end;
  while ((end = strchr(s->told, '\n')) == NULL) {
    struct pollfd wait = {.fd = reeve_fd(s->r), .events = POLLIN};
    if (poll(&wait, 1, 30000) != 1) {
      fprintf(stderr, "expected \"%s\", and nothing is told\n", expected);
      abort();
    }
    reeve_dispatch(s->r);
  }
  char *line = strndup(s->told, (size_t)(end - s->told));
  memmove(s->told, end + 1, strlen(end + 1) + 1);
  return line;
}

void expect(struct story *s, const char *line) {
  char *told = next_line(s, line);
  if (strcmp(told, line) != 0) {
    fprintf(stderr, "expected \"%s\", and was told \"%s\"\n", line, told);
    abort();
  }
  free(told);
}

void expect_away(struct story *s) { expect_away_for(s, ""); }

void expect_away_for(struct story *s, const char *words) {
  char *told = next_line(s, "away: …");
  if (strstr(told, words) == NULL) fprintf(stderr, "expected \"%s\" in \"%s\"\n", words, told);
  CHECK(strncmp(told, "away: ", 6) == 0 && strstr(told, words) != NULL);
  free(told);
}

void expect_no_more(struct story *s) {
  reeve_dispatch(s->r);
  if (*s->told != 0) fprintf(stderr, "not expected: %s", s->told);
  CHECK(*s->told == 0);
}

void expect_error(struct story *s, int result, int status, const char *sentence) {
  CHECK(result == status);
  if (strcmp(reeve_error(s->r), sentence) == 0) return;
  fprintf(stderr, "expected \"%s\"\n     got \"%s\"\n", sentence, reeve_error(s->r));
  abort();
}

// MARK: Setup and teardown

void write_file(struct story *s, const char *name, const char *text) {
  char path[256];
  snprintf(path, sizeof path, "%s/%s", s->directory, name);
  FILE *file = fopen(path, "w");
  CHECK(file != NULL && fputs(text, file) >= 0 && fclose(file) == 0);
  CHECK(chmod(path, 0600) == 0);
}

void story_begin(struct story *s) {
  *s = (struct story){.told = strdup("")};
  master_start(&s->master, 0);
  strcpy(s->directory, "/tmp/libreeve-test-XXXXXX");
  CHECK(mkdtemp(s->directory) != NULL);
  snprintf(s->token_file, sizeof s->token_file, "%s/token", s->directory);
  write_file(s, "token", "0123456789abcdef\n");
  write_file(s, "ca.pem", certificates()->authority.certificate);
  s->callbacks = (struct reeve_callbacks){
      .size = sizeof s->callbacks,
      .subscribed = subscribed,
      .offers = offers,
      .rescinded = rescinded,
      .updates = updates,
      .reply = reply,
      .disconnected = disconnected,
      .failed = failed,
      .inverse_offer = inverse_offer,
  };
  s->options = (struct reeve_options){
      .size = sizeof s->options,
      .framework = "sweep",
      .addresses = s->master.address,
      .token_file = s->token_file,
      .callbacks = &s->callbacks,
      .context = s,
  };
}

void story_subscribe(struct story *s) {
  CHECK(reeve_open(&s->options, &s->r) == 0);
  master_answer(&s->master);
  hear_and_forget(s, REQUEST(SUBSCRIBE));
  say_subscribed(s, 60000000, false);
  expect(s, "subscribed sweep");
}

void story_subscribe_again(struct story *s) {
  master_answer(&s->master);
  hear_and_forget(s, REQUEST(SUBSCRIBE));
  say_subscribed(s, 60000000, true);
  expect(s, "subscribed sweep again");
}

void story_end(struct story *s) {
  expect_no_more(s);
  // Stop the master first. Otherwise `reeve_close` would wait for it.
  master_stop(&s->master);
  reeve_close(s->r);
  remove_directory(s->directory);
  free(s->told);
}

// MARK: Messages to and from the master

Reeve__Api__V1__OpenSessionRequest *hear(struct story *s, Reeve__Api__V1__OpenSessionRequest__RequestCase kind) {
  Reeve__Api__V1__OpenSessionRequest *up = master_hear(&s->master);
  CHECK(up != NULL);
  if (up->request_case != kind) fprintf(stderr, "heard message %d, not %d\n", up->request_case, kind);
  CHECK(up->request_case == kind);
  return up;
}

void hear_and_forget(struct story *s, Reeve__Api__V1__OpenSessionRequest__RequestCase kind) { heard_free(hear(s, kind)); }

void say_subscribed(struct story *s, int64_t heartbeat_micros, bool resumed) {
  pthread_mutex_lock(&s->r->connection.lock);
  s->r->connection.heartbeat = heartbeat_micros;
  pthread_mutex_unlock(&s->r->connection.lock);
  Reeve__Api__V1__Subscribed subscribed = REEVE__API__V1__SUBSCRIBED__INIT;
  subscribed.framework_id = (char[]){"sweep"};
  subscribed.job_id = text("42");
  subscribed.resumed = resumed;
  Reeve__Api__V1__OpenSessionResponse down = REEVE__API__V1__OPEN_SESSION_RESPONSE__INIT;
  down.event_case = EVENT(SUBSCRIBED);
  down.subscribed = &subscribed;
  master_say(&s->master, &down);
}

void say_offer(struct story *s, uint64_t id, uint32_t key, uint32_t count) {
  Reeve__Api__V1__Resources shape = REEVE__API__V1__RESOURCES__INIT;
  shape.cpus = 1;
  shape.memory_bytes = 64 << 20;
  Reeve__Api__V1__Offer offer = REEVE__API__V1__OFFER__INIT, *all = &offer;
  offer.offer_id = id;
  offer.demand_key = key;
  offer.resources = &shape;
  offer.count = (int32_t)count;
  offer.rack = (char[]){"west"};
  Google__Protobuf__Duration ttl = make_duration(30000000);
  offer.ttl = &ttl;
  Reeve__Api__V1__Offers offers = REEVE__API__V1__OFFERS__INIT;
  offers.offers = &all;
  offers.n_offers = 1;
  Reeve__Api__V1__OpenSessionResponse down = REEVE__API__V1__OPEN_SESSION_RESPONSE__INIT;
  down.event_case = EVENT(OFFERS);
  down.offers = &offers;
  master_say(&s->master, &down);
}

void say_text(struct story *s, const char *message) {
  char command[1024], bytes[1024];
  snprintf(
      command, sizeof command,
      "echo '%s' | protoc -I \"$PROTO\" --encode=reeve.api.v1.OpenSessionResponse reeve/api/v1/framework_service.proto", message);
  FILE *encoded = popen(command, "r");
  CHECK(encoded != NULL);
  size_t length = fread(bytes, 1, sizeof bytes, encoded);
  CHECK(pclose(encoded) == 0);
  master_say_bytes(&s->master, bytes, length);
}

void say_rescind(struct story *s, uint64_t offer) {
  Reeve__Api__V1__OffersRescinded rescind = REEVE__API__V1__OFFERS_RESCINDED__INIT;
  rescind.offer_ids = &offer;
  rescind.n_offer_ids = 1;
  rescind.reason = REEVE__API__V1__RESCIND_REASON__RESCIND_REASON_EXPIRED;
  Reeve__Api__V1__OpenSessionResponse down = REEVE__API__V1__OPEN_SESSION_RESPONSE__INIT;
  down.event_case = EVENT(RESCINDED);
  down.rescinded = &rescind;
  master_say(&s->master, &down);
}

void say_reply(struct story *s, uint64_t serial, const char *code, uint64_t tasks) {
  Reeve__Api__V1__ApiError problem = REEVE__API__V1__API_ERROR__INIT;
  problem.code = (char *)code;
  problem.field = (char[]){"field"};
  problem.message = (char[]){"Not so."};
  Reeve__Api__V1__SessionReply reply = REEVE__API__V1__SESSION_REPLY__INIT;
  reply.serial = serial;
  reply.count = (int64_t)tasks;
  if (code != NULL) reply.error = &problem;
  Reeve__Api__V1__OpenSessionResponse down = REEVE__API__V1__OPEN_SESSION_RESPONSE__INIT;
  down.event_case = EVENT(REPLY);
  down.reply = &reply;
  master_say(&s->master, &down);
}

static void say_rows(struct story *s, Reeve__Api__V1__TaskUpdate *rows, size_t stride, size_t count) {
  Reeve__Api__V1__TaskUpdates updates = REEVE__API__V1__TASK_UPDATES__INIT;
  updates.updates = calloc(count, sizeof *updates.updates);
  updates.n_updates = count;
  for (size_t i = 0; i < count; i++) updates.updates[i] = &rows[i * stride];
  Reeve__Api__V1__OpenSessionResponse down = REEVE__API__V1__OPEN_SESSION_RESPONSE__INIT;
  down.event_case = EVENT(UPDATES);
  down.updates = &updates;
  master_say(&s->master, &down);
  free(updates.updates);
}

void say_copies(struct story *s, Reeve__Api__V1__TaskUpdate *update, size_t count) { say_rows(s, update, 0, count); }

void say_updates(struct story *s, uint64_t first, size_t count, enum reeve_phase state) {
  Reeve__Api__V1__TaskUpdate rows[count];
  char names[count][24];
  for (size_t i = 0; i < count; i++) {
    reeve__api__v1__task_update__init(&rows[i]);
    snprintf(names[i], sizeof names[i], "t%zu", i);
    rows[i].update_id = first == 0 ? 0 : first + i;
    rows[i].task_id = names[i];
    rows[i].state = (Reeve__Api__V1__TaskState)state;
  }
  say_rows(s, rows, 1, count);
}

// MARK: Requests of the framework

struct reeve_demand demand_for(uint32_t key, uint32_t count) {
  return (struct reeve_demand){
      .size = sizeof(struct reeve_demand), .key = key, .shape = {.cpu_millis = 1000, .memory = 64 << 20}, .count = count};
}

uint64_t demand(struct story *s, uint32_t count) {
  struct reeve_demand demand = demand_for(7, count);
  uint64_t serial;
  CHECK(reeve_demand(s->r, &demand, 1, &serial) == 0);
  return serial;
}

struct reeve_task task_named(const char *id) {
  static const char *const argv[] = {"echo", "hello", NULL};
  return (struct reeve_task){
      .size = sizeof(struct reeve_task), .id = id, .argv = argv, .resources = {.cpu_millis = 1000, .memory = 64 << 20}};
}

uint32_t hear_demand(struct story *s) {
  Reeve__Api__V1__OpenSessionRequest *up = hear(s, REQUEST(SET_DEMAND));
  uint32_t count = (uint32_t)up->set_demand->demands[0]->count;
  heard_free(up);
  return count;
}
