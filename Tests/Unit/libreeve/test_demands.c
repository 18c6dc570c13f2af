// Tests of demands, and of how they are resent on the next stream.
#include <stdio.h>
#include <string.h>

#include "story.h"
#include "tests.h"

/// Checks that the next received message is a demand for two keys, with these slice counts.
static void expect_demanded(struct story *s, int32_t first, int32_t second) {
  Reeve__Api__V1__OpenSessionRequest *up = hear(s, REQUEST(SET_DEMAND));
  CHECK(up->set_demand->n_demands == 2);
  CHECK(up->set_demand->demands[0]->count == first);
  CHECK(up->set_demand->demands[1]->count == second);
  heard_free(up);
}

/// Begins a story in which the framework demands five slices. The master's confirmation is sent but not dispatched yet.
static void begin_demanding(struct story *s) {
  story_begin(s);
  story_subscribe(s);
  CHECK(demand(s, 5) == 1);
  CHECK(hear_demand(s) == 5);
  say_reply(s, 1, NULL, 0);
}

static void a_broken_stream_is_followed_by_another_that_says_again_what_stands(void) {
  struct story s;
  begin_demanding(&s);
  expect(&s, "reply 1: 0 tasks");
  say_offer(&s, 17, 7, 2);
  say_offer(&s, 18, 7, 1);
  expect(&s, "offer 17 for 7: 2 x 1000 on west");
  expect(&s, "offer 18 for 7: 1 x 1000 on west");
  struct reeve_task tasks[] = {task_named("a"), task_named("b")};
  uint64_t offers[] = {17, 18}, serial;
  CHECK(reeve_accept(s.r, offers, 1, "part-1", tasks, 2, &serial) == 0);
  hear_and_forget(&s, REQUEST(ACCEPT));
  master_cut(&s.master);
  expect_away(&s);

  expect_error(
      &s, reeve_accept(s.r, offers + 1, 1, NULL, tasks, 1, NULL), REEVE_INVALID,
      "offers[0]: 18 cannot be accepted; it was used, declined or rescinded, or never made");
  story_subscribe_again(&s);
  // The accepted slices are subtracted from the demand.
  Reeve__Api__V1__OpenSessionRequest *up = hear(&s, REQUEST(SET_DEMAND));
  CHECK(up->set_demand->demands[0]->count == 3 && up->set_demand->demands[0]->allow_pending);
  heard_free(up);
  up = hear(&s, REQUEST(RECONCILE));
  CHECK(up->serial == 0 && up->reconcile->n_task_ids == 0);
  heard_free(up);
  up = hear(&s, REQUEST(ACCEPT));
  CHECK(up->serial == serial && strcmp(up->accept->request_id, "part-1") == 0);
  heard_free(up);
  // The master rejects the accept, so its slices are demanded again.
  say_reply(&s, serial, "gone", 0);
  expect(&s, "reply 2: gone field Not so.");
  CHECK(hear_demand(&s) == 5);
  story_end(&s);
}

static void what_an_accept_of_several_offers_takes_is_taken_off_the_demand_for_each(void) {
  struct story s;
  story_begin(&s);
  story_subscribe(&s);
  struct reeve_demand demands[] = {demand_for(3, 4), demand_for(7, 5)};
  CHECK(reeve_demand(s.r, demands, 2, NULL) == 0);
  expect_demanded(&s, 4, 5);
  say_offer(&s, 17, 7, 2);
  say_offer(&s, 18, 3, 3);
  expect(&s, "offer 17 for 7: 2 x 1000 on west");
  expect(&s, "offer 18 for 3: 3 x 1000 on west");
  struct reeve_task tasks[] = {task_named("a"), task_named("b"), task_named("c")};
  // Without a reply, each task counts as one slice.
  uint64_t offers[] = {17, 18}, serial;
  CHECK(reeve_accept(s.r, offers, 2, "part-1", tasks, 3, &serial) == 0);
  hear_and_forget(&s, REQUEST(ACCEPT));
  master_cut(&s.master);
  expect_away(&s);
  story_subscribe_again(&s);
  expect_demanded(&s, 3, 3);
  hear_and_forget(&s, REQUEST(RECONCILE));
  hear_and_forget(&s, REQUEST(ACCEPT));
  say_reply(&s, serial, "gone", 0);
  expect(&s, "reply 2: gone field Not so.");
  expect_demanded(&s, 4, 5);
  story_end(&s);
}

/// Breaks the stream, and checks that the next one begins with a demand for `count` slices.
static void expect_said_again(struct story *s, uint32_t count) {
  master_cut(&s->master);
  expect_away(s);
  story_subscribe_again(s);
  CHECK(hear_demand(s) == count);
}

static void the_reply_to_an_accept_says_how_many_slices_are_taken_off(void) {
  struct story s;
  begin_demanding(&s);
  say_offer(&s, 17, 7, 2);
  expect(&s, "reply 1: 0 tasks");
  expect(&s, "offer 17 for 7: 2 x 1000 on west");
  struct reeve_task tasks[] = {task_named("a"), task_named("b")};
  CHECK(reeve_accept(s.r, &(uint64_t){17}, 1, NULL, tasks, 2, NULL) == 0);
  hear_and_forget(&s, REQUEST(ACCEPT));
  say_text(&s, "reply { serial: 2 count: 2 used_slices: 1 }");
  expect(&s, "reply 2: 2 tasks");
  expect_said_again(&s, 4);
  story_end(&s);
}

static void a_refused_demand_leaves_the_one_before_it(void) {
  struct story s;
  begin_demanding(&s);
  say_offer(&s, 17, 7, 2);
  expect(&s, "reply 1: 0 tasks");
  expect(&s, "offer 17 for 7: 2 x 1000 on west");
  CHECK(demand(&s, 9) == 2);
  CHECK(hear_demand(&s) == 9);
  // The accept is subtracted from both demands, because the master may have either.
  struct reeve_task tasks[] = {task_named("a"), task_named("b")};
  uint64_t offer = 17;
  CHECK(reeve_accept(s.r, &offer, 1, NULL, tasks, 2, NULL) == 0);
  hear_and_forget(&s, REQUEST(ACCEPT));
  say_reply(&s, 2, "exceeds-largest-node", 0);
  say_reply(&s, 3, NULL, 2);
  expect(&s, "reply 2: exceeds-largest-node field Not so.");
  expect(&s, "reply 3: 2 tasks");
  expect_said_again(&s, 3);
  hear_and_forget(&s, REQUEST(RECONCILE));
  story_end(&s);
}

static void a_demand_without_a_reply_is_said_again_after_the_one_before_it(void) {
  struct story s;
  begin_demanding(&s);
  expect(&s, "reply 1: 0 tasks");
  CHECK(demand(&s, 9) == 2);
  CHECK(hear_demand(&s) == 9);
  expect_said_again(&s, 5);
  CHECK(hear_demand(&s) == 9);
  hear_and_forget(&s, REQUEST(RECONCILE));
  say_reply(&s, 2, "exceeds-largest-node", 0);
  expect(&s, "reply 2: exceeds-largest-node field Not so.");
  expect_said_again(&s, 5);
  hear_and_forget(&s, REQUEST(RECONCILE));
  story_end(&s);
}

/// Demands 5, 9 and 4 slices without waiting for replies. `problems` has the error code of each reply. NULL: success.
static void demand_thrice(struct story *s, const char *problems[3]) {
  const uint32_t counts[] = {5, 9, 4};
  for (uint64_t i = 0; i < 3; i++) CHECK(demand(s, counts[i]) == i + 1);
  for (uint64_t i = 0; i < 3; i++) {
    CHECK(hear_demand(s) == counts[i]);
    say_reply(s, i + 1, problems[i], 0);
    char line[64];
    snprintf(line, sizeof line, problems[i] ? "reply %d: invalid field Not so." : "reply %d: 0 tasks", (int)i + 1);
    expect(s, line);
  }
}

static void of_several_demands_the_last_that_was_not_refused_stands(void) {
  const char *problems[][3] = {{NULL, NULL, "invalid"}, {NULL, "invalid", NULL}, {NULL, "invalid", "invalid"}};
  const uint32_t counts[] = {9, 4, 5};
  for (size_t i = 0; i < 3; i++) {
    struct story s;
    story_begin(&s);
    story_subscribe(&s);
    demand_thrice(&s, problems[i]);
    expect_said_again(&s, counts[i]);
    hear_and_forget(&s, REQUEST(RECONCILE));
    story_end(&s);
  }
}

static void what_the_demand_said_again_lacks_is_demanded_once_it_is_refused(void) {
  struct story s;
  begin_demanding(&s);
  say_offer(&s, 17, 7, 1);
  expect(&s, "reply 1: 0 tasks");
  expect(&s, "offer 17 for 7: 1 x 1000 on west");
  struct reeve_task tasks[] = {task_named("a"), task_named("b")};
  uint64_t offers[] = {17, 18};
  CHECK(reeve_accept(s.r, offers, 1, NULL, tasks, 1, NULL) == 0);
  hear_and_forget(&s, REQUEST(ACCEPT));
  expect_said_again(&s, 4);
  hear_and_forget(&s, REQUEST(RECONCILE));
  hear_and_forget(&s, REQUEST(ACCEPT));
  say_offer(&s, 18, 7, 2);
  expect(&s, "offer 18 for 7: 2 x 1000 on west");
  CHECK(reeve_accept(s.r, offers + 1, 1, NULL, tasks, 2, NULL) == 0);
  hear_and_forget(&s, REQUEST(ACCEPT));
  say_reply(&s, 2, "gone", 0);
  expect(&s, "reply 2: gone field Not so.");
  CHECK(hear_demand(&s) == 3);
  say_reply(&s, 3, "gone", 0);
  expect(&s, "reply 3: gone field Not so.");
  CHECK(hear_demand(&s) == 5);
  story_end(&s);
}

static void a_demand_said_before_there_is_a_connection_is_sent_on_it(void) {
  struct story s;
  story_begin(&s);
  CHECK(reeve_open(&s.options, &s.r) == 0);
  const char *racks[] = {"west", NULL}, *values[] = {"ssd", "nvme", NULL};
  struct reeve_constraint constraint = {.attribute = "disk", .values = values, .negated = true};
  struct reeve_demand demand = {
      .size = sizeof demand,
      .key = 9,
      .shape = {.cpu_millis = 500, .memory = 1 << 20, .disk = 5},
      .count = 4,
      .racks = racks,
      .wait_micros = 77,
      .kind = REEVE_PINNED,
      .constraints = &constraint,
      .constraint_count = 1,
      .prefer = (struct reeve_constraint[]){constraint, {.attribute = "rack", .values = racks}},
      .prefer_count = 2,
  };
  uint64_t serial;
  CHECK(reeve_demand(s.r, &demand, 1, &serial) == 0);
  master_answer(&s.master);
  hear_and_forget(&s, REQUEST(SUBSCRIBE));
  say_subscribed(&s, 60000000, false);
  Reeve__Api__V1__OpenSessionRequest *up = hear(&s, REQUEST(SET_DEMAND));
  CHECK(up->serial == serial);
  CHECK(up->set_demand->n_demands == 1);
  Reeve__Api__V1__Demand *shape = up->set_demand->demands[0];
  CHECK(shape->key == 9 && shape->count == 4 && shape->preference_timeout->nanos == 77000);
  CHECK(shape->resources->cpus == 0.5 && shape->resources->memory_bytes == 1 << 20 && shape->resources->disk_bytes == 5);
  CHECK(shape->n_preferred_racks == 1 && strcmp(shape->preferred_racks[0], "west") == 0);
  CHECK(shape->pinned);
  CHECK(shape->n_constraints == 1 && shape->constraints[0]->negated && shape->constraints[0]->n_values == 2);
  CHECK(strcmp(shape->constraints[0]->values[1], "nvme") == 0);
  CHECK(shape->n_prefer == 2 && strcmp(shape->prefer[1]->values[0], "west") == 0);
  heard_free(up);
  say_reply(&s, serial, NULL, 0);
  expect(&s, "subscribed sweep");
  expect(&s, "reply 1: 0 tasks");
  story_end(&s);
}

void run_demand_tests(void) {
  RUN(a_demand_said_before_there_is_a_connection_is_sent_on_it);
  RUN(a_broken_stream_is_followed_by_another_that_says_again_what_stands);
  RUN(what_an_accept_of_several_offers_takes_is_taken_off_the_demand_for_each);
  RUN(the_reply_to_an_accept_says_how_many_slices_are_taken_off);
  RUN(a_refused_demand_leaves_the_one_before_it);
  RUN(a_demand_without_a_reply_is_said_again_after_the_one_before_it);
  RUN(of_several_demands_the_last_that_was_not_refused_stands);
  RUN(what_the_demand_said_again_lacks_is_demanded_once_it_is_refused);
}
