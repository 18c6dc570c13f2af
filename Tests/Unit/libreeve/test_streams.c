// Tests of broken streams, unreachable masters and resent messages.
#define _GNU_SOURCE
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "session.h"
#include "story.h"
#include "tests.h"

/// Waits for a condition on the state of a connection, and keeps its lock.
#define LOCK_WHEN(connection, condition) \
  for (int millis = 0; pthread_mutex_lock(&(connection)->lock), !(condition); millis++) { \
    pthread_mutex_unlock(&(connection)->lock); \
    check(millis < 120000, #condition, __FILE__, __LINE__); \
    usleep(1000); \
  }

static void a_request_made_while_there_is_no_stream_is_sent_on_the_next(void) {
  struct story s;
  story_begin(&s);
  story_subscribe(&s);
  master_cut(&s.master);
  expect_away(&s);
  const char *task = "a";
  CHECK(reeve_kill(s.r, &task, 1, NULL) == 0);
  story_subscribe_again(&s);
  hear_and_forget(&s, REQUEST(RECONCILE));
  hear_and_forget(&s, REQUEST(KILL));
  story_end(&s);
}

static void updates_of_an_earlier_stream_are_not_acknowledged_on_a_later_one(void) {
  struct story s;
  story_begin(&s);
  story_subscribe(&s);
  say_updates(&s, 10, 1, REEVE_PHASE_COMPLETED);
  master_end(&s.master, GRPC_STATUS_UNAVAILABLE, "moving");
  master_answer(&s.master);
  hear_and_forget(&s, REQUEST(SUBSCRIBE));
  say_subscribed(&s, 60000000, true);
  hear_and_forget(&s, REQUEST(RECONCILE));
  say_updates(&s, 30, 1, REEVE_PHASE_COMPLETED);
  expect(&s, "t0 is 3  -1 0 on , attempt ");
  expect(&s, "away: moving");
  expect(&s, "subscribed sweep again");
  expect(&s, "t0 is 3  -1 0 on , attempt ");
  Reeve__Api__V1__OpenSessionRequest *up = hear(&s, REQUEST(ACKNOWLEDGE));
  CHECK(up->acknowledge->n_update_ids == 1 && up->acknowledge->update_ids[0] == 30);
  heard_free(up);
  story_end(&s);
}

static void a_master_that_is_away_is_called_again_until_it_is_back(void) {
  struct story s;
  story_begin(&s);
  story_subscribe(&s);
  int port = s.master.port;
  master_stop(&s.master);
  expect_away(&s);
  struct connection *c = &s.r->connection;
  LOCK_WHEN(c, c->failures >= 3);
  pthread_mutex_unlock(&c->lock);
  master_start(&s.master, port);
  story_subscribe_again(&s);
  story_end(&s);
}

static void several_masters_are_tried_in_turn(void) {
  struct story s;
  story_begin(&s);
  char addresses[64];
  snprintf(addresses, sizeof addresses, "127.0.0.1:1, %s", s.master.address);
  s.options.addresses = addresses;
  CHECK(reeve_open(&s.options, &s.r) == 0);
  master_answer(&s.master);
  hear_and_forget(&s, REQUEST(SUBSCRIBE));
  say_subscribed(&s, 60000000, false);
  expect_away(&s);
  expect(&s, "subscribed sweep");
  story_end(&s);
}

static void a_refused_subscription_is_the_end(void) {
  struct story s;
  story_begin(&s);
  CHECK(reeve_open(&s.options, &s.r) == 0);
  master_answer(&s.master);
  hear_and_forget(&s, REQUEST(SUBSCRIBE));
  master_end(&s.master, GRPC_STATUS_ABORTED, "Framework sweep was torn down. Choose another id.");
  expect(&s, "failed: Framework sweep was torn down. Choose another id.");
  const char *sentence = "the session is over: Framework sweep was torn down. Choose another id.";
  expect_error(&s, reeve_dispatch(s.r), REEVE_ENDED, sentence);
  expect_error(&s, reeve_tear_down(s.r, REEVE_PHASE_ANY, NULL), REEVE_ENDED, sentence);
  struct reeve_demand demand = {.size = sizeof demand, .shape.cpu_millis = 1, .count = 1};
  expect_error(&s, reeve_demand(s.r, &demand, 1, NULL), REEVE_ENDED, sentence);
  story_end(&s);
}

static void a_newer_subscription_of_the_id_ends_the_older(void) {
  struct story s;
  story_begin(&s);
  story_subscribe(&s);
  master_end(&s.master, GRPC_STATUS_ABORTED, "another process has subscribed as sweep");
  expect(&s, "failed: another process has subscribed as sweep");
  CHECK(reeve_dispatch(s.r) == REEVE_ENDED);
  story_end(&s);
}

/// Moves a time of the connection into the past, so that the test needs no real interval.
static void backdate(struct connection *c, int64_t *micros, int64_t seconds) {
  LOCK_WHEN(c, !c->stream.sending);
  *micros -= seconds * 1000000;
  pthread_mutex_unlock(&c->lock);
}

static void both_ends_beat_and_silence_breaks_the_stream(void) {
  struct story s;
  story_begin(&s);
  story_subscribe(&s);
  struct connection *c = &s.r->connection;
  // Heartbeats are sent although the test doesn't dispatch. Any message makes the thread read its timers again.
  for (int i = 0; i < 3; i++) {
    backdate(c, &c->last_sent, 30);
    master_say_bytes(&s.master, "", 0);
    Reeve__Api__V1__OpenSessionRequest *up = master_hear_any(&s.master);
    CHECK(up != NULL && up->request_case == REQUEST(HEARTBEAT));
    heard_free(up);
  }
  say_rescind(&s, 4);
  expect(&s, "rescinded 4: expired");
  for (int i = 0; i < 3; i++) {
    backdate(c, &c->last_heard, 60);
    CHECK(reeve_reconcile(s.r, NULL, 0, NULL) == 0);
    if (i < 2) hear_and_forget(&s, REQUEST(RECONCILE));
  }
  expect(&s, "away: nothing was heard from the master for 180000 ms");
  story_subscribe_again(&s);
  story_end(&s);
}

static void *close_patiently(void *handle) {
  reeve *r = handle;
  r->connection.goodbye = 120000000;
  reeve_close(r);
  return NULL;
}

static void what_was_said_before_closing_arrives(void) {
  struct story s;
  story_begin(&s);
  story_subscribe(&s);
  const char *task = "a";
  for (int i = 0; i < 100; i++) CHECK(reeve_kill(s.r, &task, 1, NULL) == 0);
  pthread_t closing;
  CHECK(pthread_create(&closing, NULL, close_patiently, s.r) == 0);
  for (int i = 0; i < 100; i++) hear_and_forget(&s, REQUEST(KILL));
  CHECK(master_hear(&s.master) == NULL);
  master_end(&s.master, GRPC_STATUS_OK, "");
  pthread_join(closing, NULL);
  // `story_end` needs an open handle.
  CHECK(reeve_open(&s.options, &s.r) == 0);
  story_end(&s);
}

// These messages have more bytes than the news queue holds.
enum { MESSAGES = 32, TASKS = 3000 };

static void *say_much(void *context) {
  char name[256];
  snprintf(name, sizeof name, "%0250d", 0);
  Reeve__Api__V1__TaskUpdate update;
  reeve__api__v1__task_update__init(&update);
  update.task_id = name;
  for (int i = 0; i < MESSAGES; i++) say_copies(context, &update, TASKS);
  return NULL;
}

static int count_updates(reeve *r, const struct reeve_update *told, size_t count, void *context) {
  (void)r;
  (void)told;
  ((struct story *)context)->updates_result += (int)count;
  return -1;
}

static void receiving_pauses_while_a_framework_does_not_dispatch(void) {
  struct story s;
  story_begin(&s);
  s.callbacks.updates = count_updates;
  story_subscribe(&s);
  pthread_t master;
  CHECK(pthread_create(&master, NULL, say_much, &s) == 0);
  // The master may not have to wait, because gRPC sizes its flow control window by the delays that it measures.
  struct connection *c = &s.r->connection;
  LOCK_WHEN(c, !c->stream.receiving && c->stalled);
  CHECK(c->news.bytes < 17 << 20);
  pthread_mutex_unlock(&c->lock);
  while (s.updates_result < MESSAGES * TASKS) {
    CHECK(poll(&(struct pollfd){.fd = reeve_fd(s.r), .events = POLLIN}, 1, 30000) == 1);
    CHECK(reeve_dispatch(s.r) == 0);
  }
  pthread_join(master, NULL);
  story_end(&s);
}

static void the_densest_updates_of_a_master_fit_the_memory_for_decoding(void) {
  struct story s;
  story_begin(&s);
  s.callbacks.updates = count_updates;
  story_subscribe(&s);
  Reeve__Api__V1__TaskUpdate update;
  reeve__api__v1__task_update__init(&update);
  update.task_id = text("a");
  say_copies(&s, &update, 10000);
  update.task_id = text("ab");
  update.update_id = 1 << 14;
  update.state = REEVE__API__V1__TASK_STATE__TASK_STATE_PENDING;
  say_copies(&s, &update, 1 << 17);
  say_rescind(&s, 4);
  expect(&s, "rescinded 4: expired");
  CHECK(s.updates_result == 10000 + (1 << 17));
  story_end(&s);
}

static void frameworks_of_one_process_have_nothing_in_common(void) {
  struct story s, other;
  story_begin(&s);
  story_begin(&other);
  story_subscribe(&s);
  story_subscribe(&other);
  say_updates(&s, 0, 1, REEVE_PHASE_RUNNING);
  master_cut(&other.master);
  expect_away(&other);
  expect(&s, "t0 is 2  -1 0 on , attempt ");
  story_end(&s);
  story_subscribe_again(&other);
  story_end(&other);
}

static int dispatch_again(reeve *r, const struct reeve_update *told, size_t count, void *context) {
  struct story *s = context;
  (void)told;
  (void)count;
  expect_error(s, reeve_dispatch(r), REEVE_INVALID, "reeve_dispatch: a callback has called it; only return from that");
  CHECK(demand(s, 1) == 1);
  return 0;
}

static void callbacks_ask_but_do_not_dispatch(void) {
  struct story s;
  story_begin(&s);
  s.callbacks.updates = dispatch_again;
  story_subscribe(&s);
  say_updates(&s, 5, 1, REEVE_PHASE_RUNNING);
  struct pollfd wait = {.fd = reeve_fd(s.r), .events = POLLIN};
  CHECK(poll(&wait, 1, 30000) == 1);
  CHECK(reeve_dispatch(s.r) == 0);
  CHECK(hear_demand(&s) == 1);
  hear_and_forget(&s, REQUEST(ACKNOWLEDGE));
  story_end(&s);
}

void run_stream_tests(void) {
  RUN(a_request_made_while_there_is_no_stream_is_sent_on_the_next);
  RUN(updates_of_an_earlier_stream_are_not_acknowledged_on_a_later_one);
  RUN(a_master_that_is_away_is_called_again_until_it_is_back);
  RUN(several_masters_are_tried_in_turn);
  RUN(a_refused_subscription_is_the_end);
  RUN(a_newer_subscription_of_the_id_ends_the_older);
  RUN(both_ends_beat_and_silence_breaks_the_stream);
  RUN(what_was_said_before_closing_arrives);
  RUN(receiving_pauses_while_a_framework_does_not_dispatch);
  RUN(the_densest_updates_of_a_master_fit_the_memory_for_decoding);
  RUN(frameworks_of_one_process_have_nothing_in_common);
  RUN(callbacks_ask_but_do_not_dispatch);
}
