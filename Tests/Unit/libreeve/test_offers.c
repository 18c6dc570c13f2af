// Tests of custom resources, locality, inverse offers and progress.
#include <string.h>

#include "story.h"
#include "tests.h"

static const struct reeve_amount custom[] = {{"port", 2}, {"licence", 1}, {0}};

static void demands_and_offers_have_gpus_custom_resources_and_locality(void) {
  struct story s;
  story_begin(&s);
  story_subscribe(&s);
  struct reeve_demand wanted = {
      .size = sizeof wanted, .shape = {.cpu_millis = 1, .gpu_millis = 250, .custom = custom}, .count = 1,
      .inputs = (const char *[]){"set:a", NULL}, .image = "python:3", .driver = "docker", .allow_pending = true};
  CHECK(reeve_demand(s.r, &wanted, 1, NULL) == 0);
  Reeve__Api__V1__OpenSessionRequest *up = hear(&s, REQUEST(SET_DEMAND));
  Reeve__Api__V1__Demand *d = up->set_demand->demands[0];
  CHECK(d->gpus == 0.25 && d->n_custom_resources == 2 && d->custom_resources[0]->value == 2);
  CHECK(strcmp(d->custom_resources[1]->key, "licence") == 0 && d->n_inputs == 1 && strcmp(d->inputs[0], "set:a") == 0);
  CHECK(strcmp(d->image, "python:3") == 0 && strcmp(d->driver, "docker") == 0 && d->allow_pending);
  heard_free(up);
  say_text(
      &s, "offers { offers { offer_id: 1 resources { cpus: 1 } count: 1 ttl {} node: \"n1\" host: \"h1\" gpus: 0.25 "
          "custom_resources { key: \"port\" value: 2 } attributes { key: \"disk\" value: \"ssd\" } } }");
  expect(&s, "offer 1 for 0: 1 x 1000 on n1");
  expect(&s, "h1 has 250 gpu_millis");
  expect(&s, "2 port");
  expect(&s, "disk=ssd");
  story_end(&s);
}

static void a_task_leaves_the_sizes_that_it_omits_to_its_slice(void) {
  struct story s;
  story_begin(&s);
  story_subscribe(&s);
  struct reeve_task tasks[] = {task_named("a"), task_named("b")};
  tasks[0].resources = (struct reeve_resources){0};
  tasks[1].resources = (struct reeve_resources){.memory = REEVE_NONE, .gpu_millis = 500, .custom = custom};
  CHECK(reeve_accept(s.r, NULL, 0, "part-1", tasks, 2, NULL) == 0);
  Reeve__Api__V1__OpenSessionRequest *up = hear(&s, REQUEST(ACCEPT));
  Reeve__Api__V1__TaskSpec *a = up->accept->tasks[0], *b = up->accept->tasks[1];
  CHECK(!a->optional_cpus_case && !a->optional_memory_bytes_case && !a->optional_disk_bytes_case && !a->optional_gpus_case);
  CHECK(b->optional_memory_bytes_case && b->memory_bytes == 0 && b->gpus == 0.5 && b->n_custom_resources == 2);
  heard_free(up);
  story_end(&s);
}

static void files_are_located(void) {
  struct story s;
  story_begin(&s);
  story_subscribe(&s);
  const char *inputs[] = {"set:a", "set:b", NULL};
  CHECK(reeve_locate(s.r, inputs, 3, NULL) == REEVE_INVALID && reeve_locate(s.r, inputs, 2, NULL) == 0);
  Reeve__Api__V1__OpenSessionRequest *up = hear(&s, REQUEST(LOCATE));
  CHECK(up->serial == 1 && up->locate->n_inputs == 2 && strcmp(up->locate->inputs[1], "set:b") == 0);
  heard_free(up);
  say_text(
      &s, "reply { serial: 1 locations { input: \"set:a\" } "
          "locations { input: \"set:b\" size_bytes: 5 nodes: \"n1\" racks: \"west\" } }");
  expect(&s, "reply 1: 0 tasks");
  expect(&s, "set:a has 0 bytes");
  expect(&s, "set:b has 5 bytes");
  expect(&s, "on n1 in west");
  say_text(&s, "reply { locations { nodes: \"n1\" } }");
  expect_away_for(&s, "location 0 lacks a rack");
  story_end(&s);
}

static void inverse_offers_have_a_reason_and_may_have_a_deadline(void) {
  struct story s;
  story_begin(&s);
  story_subscribe(&s);
  say_text(
      &s, "inverse_offers { offers { node: \"n1\" task_ids: \"a\" reason: INVERSE_OFFER_REASON_DRAIN } "
          "offers { node: \"n2\" task_ids: \"b\" reason: INVERSE_OFFER_REASON_RECLAIM time_left { seconds: 2 } } }");
  expect(&s, "drain of a on n1 in 9223372036854775807");
  expect(&s, "reclaim of b on n2 in 2000000");
  story_end(&s);
}

static void hear_progress(struct story *s, int64_t total) {
  Reeve__Api__V1__OpenSessionRequest *up = hear(s, REQUEST(SET_PROGRESS));
  Reeve__Api__V1__JobProgress *p = up->set_progress;
  CHECK(strcmp(p->unit, "points") == 0 && p->total == total && p->running == 1 && p->completed == 2 && p->failed == 3);
  heard_free(up);
}

static void each_new_stream_names_the_job_and_has_the_latest_progress(void) {
  struct story s;
  story_begin(&s);
  story_subscribe(&s);
  CHECK(reeve_progress(s.r, &(struct reeve_work){"points", 8, 1, 2, 3}) == 0);
  hear_progress(&s, 8);
  for (int i = 0; i < 2; i++) {
    master_cut(&s.master);
    expect_away(&s);
    if (i == 0) CHECK(reeve_progress(s.r, &(struct reeve_work){"points", 9, 1, 2, 3}) == 0);
    master_answer(&s.master);
    Reeve__Api__V1__OpenSessionRequest *up = hear(&s, REQUEST(SUBSCRIBE));
    CHECK(strcmp(up->subscribe->framework_id, "sweep") == 0 && strcmp(up->subscribe->job_id, "42") == 0);
    heard_free(up);
    say_subscribed(&s, 60000000, true);
    expect(&s, "subscribed sweep again");
    hear_progress(&s, 9);
  }
  story_end(&s);
}

void run_offer_tests(void) {
  RUN(demands_and_offers_have_gpus_custom_resources_and_locality);
  RUN(a_task_leaves_the_sizes_that_it_omits_to_its_slice);
  RUN(files_are_located);
  RUN(inverse_offers_have_a_reason_and_may_have_a_deadline);
  RUN(each_new_stream_names_the_job_and_has_the_latest_progress);
}
