// Tests of a framework's requests and callbacks.
#define _GNU_SOURCE
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "session.h"
#include "story.h"
#include "tests.h"

static void a_framework_subscribes_with_what_it_was_opened_with(void) {
  struct story s;
  story_begin(&s);
  s.options.role = "science";
  s.options.failover_micros = 5000000;
  CHECK(reeve_open(&s.options, &s.r) == 0);
  master_answer(&s.master);
  CHECK(strcmp(s.master.authorization, "Bearer 0123456789abcdef") == 0);
  Reeve__Api__V1__OpenSessionRequest *up = hear(&s, REQUEST(SUBSCRIBE));
  CHECK(strcmp(up->subscribe->framework_id, "sweep") == 0);
  CHECK(strcmp(up->subscribe->role, "science") == 0);
  CHECK(up->subscribe->failover_timeout->seconds == 5);
  heard_free(up);
  say_subscribed(&s, 60000000, false);
  expect(&s, "subscribed sweep");
  story_end(&s);
}

static void an_accept_has_all_settings_of_its_tasks(void) {
  struct story s;
  story_begin(&s);
  story_subscribe(&s);
  say_offer(&s, 17, 7, 3);
  expect(&s, "offer 17 for 7: 3 x 1000 on west");
  const char *env[] = {"MODE=fast", "A=b=c", NULL}, *inputs[] = {"set:in", NULL}, *outputs[] = {"out", NULL};
  struct reeve_task tasks[] = {task_named("a"), task_named("b"), task_named("c")};
  tasks[1].argv = NULL;
  tasks[1].image = "python:3";
  tasks[1].driver = "docker";
  tasks[1].inputs = inputs;
  tasks[1].outputs = outputs;
  tasks[2].env = env;
  tasks[2].secrets = (const char *[]){"API_KEY", NULL};
  tasks[2].retries = 2;
  tasks[2].time_limit_micros = 9;
  tasks[2].grace_micros = -1;
  tasks[2].priority = -4;
  tasks[2].directory = "/tmp";
  tasks[2].on_node_loss = REEVE_WAIT;
  uint64_t offer = 17, serial;
  CHECK(reeve_accept(s.r, &offer, 1, "part-1", tasks, 3, &serial) == 0);

  Reeve__Api__V1__OpenSessionRequest *up = hear(&s, REQUEST(ACCEPT));
  CHECK(up->serial == serial && up->accept->n_offer_ids == 1 && up->accept->offer_ids[0] == 17);
  CHECK(strcmp(up->accept->request_id, "part-1") == 0 && up->accept->n_tasks == 3);
  Reeve__Api__V1__TaskSpec *a = up->accept->tasks[0], *b = up->accept->tasks[1], *c = up->accept->tasks[2];
  CHECK(strcmp(a->task_id, "a") == 0 && a->n_command == 2 && strcmp(a->command[1], "hello") == 0);
  CHECK(a->cpus == 1 && a->memory_bytes == 64 << 20 && !a->optional_directory_case && !a->optional_image_case);
  CHECK(a->grace_period == NULL && a->time_limit == NULL && a->retry == NULL);
  CHECK(b->n_command == 0 && strcmp(b->image, "python:3") == 0 && strcmp(b->driver, "docker") == 0);
  CHECK(b->n_inputs == 1 && strcmp(b->inputs[0], "set:in") == 0 && b->n_outputs == 1 && strcmp(b->outputs[0], "out") == 0);
  CHECK(c->retry->limit == 2 && c->time_limit->nanos == 9000 && c->grace_period->nanos == 0 && c->priority == -4);
  CHECK(strcmp(c->directory, "/tmp") == 0 && c->on_node_loss == REEVE__API__V1__NODE_LOSS_ACTION__NODE_LOSS_ACTION_WAIT);
  CHECK(a->n_secrets == 0 && c->n_secrets == 1 && strcmp(c->secrets[0], "API_KEY") == 0);
  // Only the first '=' separates a name from its value.
  CHECK(c->n_env == 2 && strcmp(c->env[1]->key, "A") == 0 && strcmp(c->env[1]->value, "b=c") == 0);
  heard_free(up);

  say_reply(&s, serial, NULL, 3);
  expect(&s, "reply 1: 3 tasks");
  expect_error(
      &s, reeve_accept(s.r, &offer, 1, NULL, tasks, 3, NULL), REEVE_INVALID,
      "offers[0]: 17 cannot be accepted; it was used, declined or rescinded, or never made");
  story_end(&s);
}

static void an_accept_without_a_name_gets_one_of_its_own(void) {
  struct story s;
  story_begin(&s);
  story_subscribe(&s);
  char first[65] = "";
  for (uint64_t offer = 1; offer <= 2; offer++) {
    say_offer(&s, offer, 7, 1);
    expect(&s, offer == 1 ? "offer 1 for 7: 1 x 1000 on west" : "offer 2 for 7: 1 x 1000 on west");
    struct reeve_task task = task_named("a");
    CHECK(reeve_accept(s.r, &offer, 1, NULL, &task, 1, NULL) == 0);
    Reeve__Api__V1__OpenSessionRequest *up = hear(&s, REQUEST(ACCEPT));
    CHECK(strlen(up->accept->request_id) == 32);
    CHECK(strcmp(up->accept->request_id, first) != 0);
    strcpy(first, up->accept->request_id);
    heard_free(up);
  }
  story_end(&s);
}

/// Checks that a late answer reaches the master without naming an offer. The program doesn't get the error.
static void hear_late_answer(struct story *s) {
  Reeve__Api__V1__OpenSessionRequest *up = hear(s, REQUEST(DECLINE));
  CHECK(up->decline->offer_ids[0] == 0);
  say_reply(s, up->serial, "conflict", 0);
  heard_free(up);
  say_rescind(s, 99);
  expect(s, "rescinded 99: expired");
}

static void offers_can_be_declined_once_and_not_after_they_are_void(void) {
  struct story s;
  story_begin(&s);
  story_subscribe(&s);
  say_offer(&s, 1, 7, 1);
  say_offer(&s, 2, 7, 1);
  expect(&s, "offer 1 for 7: 1 x 1000 on west");
  expect(&s, "offer 2 for 7: 1 x 1000 on west");
  say_rescind(&s, 1);
  expect(&s, "rescinded 1: expired");
  uint64_t offers[] = {1, 2};
  struct reeve_task task = task_named("a");
  expect_error(
      &s, reeve_accept(s.r, offers, 1, NULL, &task, 1, NULL), REEVE_INVALID,
      "offers[0]: 1 cannot be accepted; it was used, declined or rescinded, or never made");
  hear_late_answer(&s);
  CHECK(reeve_decline(s.r, offers, 2) == 0);
  Reeve__Api__V1__OpenSessionRequest *up = hear(&s, REQUEST(DECLINE));
  CHECK(up->serial == 0 && up->decline->n_offer_ids == 1 && up->decline->offer_ids[0] == 2);
  heard_free(up);
  CHECK(reeve_decline(s.r, offers, 2) == 0);
  hear_late_answer(&s);
  story_end(&s);
}

static void the_offers_of_a_refused_accept_are_open_again(void) {
  struct story s;
  story_begin(&s);
  story_subscribe(&s);
  say_offer(&s, 17, 7, 1);
  expect(&s, "offer 17 for 7: 1 x 1000 on west");
  struct reeve_task task = task_named("a");
  uint64_t offers[] = {17, 17}, serial;
  expect_error(
      &s, reeve_accept(s.r, offers, 2, NULL, &task, 1, NULL), REEVE_INVALID, "offers[1]: 17 is named twice; name each once");
  CHECK(reeve_accept(s.r, offers, 1, "first", &task, 1, &serial) == 0);
  hear_and_forget(&s, REQUEST(ACCEPT));
  CHECK(reeve_accept(s.r, offers, 1, "second", &task, 1, NULL) == REEVE_INVALID);
  hear_late_answer(&s);
  say_reply(&s, serial, "duplicate", 0);
  expect(&s, "reply 1: duplicate field Not so.");
  CHECK(reeve_accept(s.r, offers, 1, "second", &task, 1, &serial) == 0);
  hear_and_forget(&s, REQUEST(ACCEPT));
  story_end(&s);
}

static void updates_are_acknowledged_after_they_were_taken_in(void) {
  struct story s;
  story_begin(&s);
  story_subscribe(&s);
  s.updates_result = -1;
  say_updates(&s, 10, 1, REEVE_PHASE_RUNNING);
  expect(&s, "t0 is 2  -1 0 on , attempt ");
  s.updates_result = 0;
  say_updates(&s, 20, 2, REEVE_PHASE_COMPLETED);
  expect(&s, "t0 is 3  -1 0 on , attempt ");
  expect(&s, "t1 is 3  -1 0 on , attempt ");
  Reeve__Api__V1__OpenSessionRequest *up = hear(&s, REQUEST(ACKNOWLEDGE));
  CHECK(up->serial == 0 && up->acknowledge->n_update_ids == 2);
  CHECK(up->acknowledge->update_ids[0] == 20 && up->acknowledge->update_ids[1] == 21);
  heard_free(up);
  say_updates(&s, 0, 1, REEVE_PHASE_UNKNOWN);
  expect(&s, "t0 is 0  -1 0 on , attempt ");
  CHECK(reeve_reconcile(s.r, NULL, 0, NULL) == 0);
  hear_and_forget(&s, REQUEST(RECONCILE));
  story_end(&s);
}

static void tasks_are_killed_written_to_and_asked_about(void) {
  struct story s;
  story_begin(&s);
  story_subscribe(&s);
  const char *tasks[] = {"a", "b"};
  uint64_t serial;
  CHECK(reeve_kill(s.r, tasks, 2, &serial) == 0);
  Reeve__Api__V1__OpenSessionRequest *up = hear(&s, REQUEST(KILL));
  CHECK(up->serial == serial && up->kill->n_task_ids == 2 && strcmp(up->kill->task_ids[1], "b") == 0);
  heard_free(up);
  CHECK(reeve_message(s.r, "a", "x\0y", 3, &serial) == 0);
  up = hear(&s, REQUEST(SEND_MESSAGE));
  CHECK(up->serial == serial && up->send_message->line.len == 3 && up->send_message->line.data[2] == 'y');
  heard_free(up);
  CHECK(reeve_reconcile(s.r, tasks, 2, &serial) == 0);
  up = hear(&s, REQUEST(RECONCILE));
  CHECK(up->serial == serial && up->reconcile->n_task_ids == 2);
  heard_free(up);
  say_reply(&s, serial, "invalid", 0);
  expect(&s, "reply 3: invalid field Not so.");
  story_end(&s);
}

static bool is_over(struct connection *connection) {
  pthread_mutex_lock(&connection->lock);
  bool result = connection->phase == OVER;
  pthread_mutex_unlock(&connection->lock);
  return result;
}

static void a_framework_that_was_torn_down_is_done(void) {
  struct story s;
  story_begin(&s);
  story_subscribe(&s);
  uint64_t serial;
  CHECK(reeve_tear_down(s.r, REEVE_PHASE_RUNNING, NULL) == REEVE_INVALID);
  CHECK(reeve_tear_down(s.r, REEVE_PHASE_FAILED, &serial) == 0);
  Reeve__Api__V1__OpenSessionRequest *up = hear(&s, REQUEST(TEAR_DOWN));
  CHECK(up->tear_down->state == REEVE__API__V1__JOB_STATE__JOB_STATE_FAILED);
  heard_free(up);
  say_reply(&s, serial, NULL, 0);
  master_end(&s.master, GRPC_STATUS_ABORTED, "gone");
  // The program may still answer earlier events when the stream has ended. That is no error before it has seen the reply.
  while (!is_over(&s.r->connection)) usleep(1000);
  const char *task = "a";
  CHECK(reeve_kill(s.r, &task, 1, NULL) == 0);
  expect(&s, "reply 1: 0 tasks");
  CHECK(reeve_kill(s.r, &task, 1, NULL) == REEVE_ENDED);
  CHECK(strcmp(reeve_error(s.r), "the session is over: the framework was torn down") == 0);
  story_end(&s);
}

static void wrong_arguments_are_refused_in_words(void) {
  struct story s;
  story_begin(&s);
  story_subscribe(&s);
  struct reeve_task tasks[] = {task_named("a"), task_named("")};
  const char *env[] = {"=x", NULL}, *empty[] = {NULL};
  expect_error(
      &s, reeve_accept(s.r, NULL, 0, NULL, tasks, 1, NULL), REEVE_INVALID,
      "offers: there is none; accept at least one, or name an earlier accept by its request_id");
  expect_error(
      &s, reeve_accept(s.r, NULL, 0, "x", NULL, 0, NULL), REEVE_INVALID,
      "tasks: there is none; accept with at least one, or decline the offers");
  expect_error(
      &s, reeve_accept(s.r, NULL, 0, "x", tasks, 2, NULL), REEVE_INVALID,
      "tasks[1].id: it is empty; use 1 to 256 printable characters, such as \"point-7\"");
  tasks[0].env = env;
  expect_error(
      &s, reeve_accept(s.r, NULL, 0, "x", tasks, 1, NULL), REEVE_INVALID, "tasks[0].env[0]: \"=x\" is not NAME=value");
  tasks[0].on_node_loss = 3;
  CHECK(reeve_accept(s.r, NULL, 0, "x", tasks, 1, NULL) == REEVE_INVALID && strstr(reeve_error(s.r), "on_node_loss") != NULL);
  tasks[0].argv = empty;
  expect_error(
      &s, reeve_accept(s.r, NULL, 0, "x", tasks, 1, NULL), REEVE_INVALID,
      "tasks[0].argv: the command is empty; give a program and its arguments, then NULL");
  tasks[0].size = 3;
  expect_error(
      &s, reeve_accept(s.r, NULL, 0, "x", tasks, 1, NULL), REEVE_INVALID,
      "tasks[0].size: 3; set it to sizeof (struct reeve_task)");
  struct reeve_demand demand = {.size = sizeof demand};
  expect_error(
      &s, reeve_demand(s.r, &demand, 1, NULL), REEVE_INVALID,
      "demand[0].shape: it has neither cpu_millis nor memory above 0; say what a task needs");
  demand = demand_for(7, UINT32_MAX);
  CHECK(reeve_demand(s.r, &demand, 1, NULL) == REEVE_INVALID && strstr(reeve_error(s.r), "count: 4294967295") != NULL);
  static char big[65 << 20];
  expect_error(
      &s, reeve_message(s.r, "a", big, sizeof big, NULL), REEVE_INVALID,
      "the message has 68157455 bytes; at most 67108864 are taken: send it in parts");
  story_end(&s);
}

static void too_much_that_waits_for_the_master_is_refused(void) {
  struct story s;
  story_begin(&s);
  story_subscribe(&s);
  static char big[40 << 20];
  CHECK(reeve_message(s.r, "a", big, sizeof big, NULL) == 0);
  CHECK(reeve_message(s.r, "a", big, sizeof big, NULL) == 0);
  expect_error(
      &s, reeve_message(s.r, "a", big, 1, NULL), REEVE_FULL,
      "67108864 bytes or more wait for the master; dispatch, and try again when replies have come");
  hear_and_forget(&s, REQUEST(SEND_MESSAGE));
  say_reply(&s, 1, NULL, 0);
  expect(&s, "reply 1: 0 tasks");
  CHECK(reeve_message(s.r, "a", big, 1, NULL) == 0);
  story_end(&s);
}

static void expect_no_open(struct story *s, int status, const char *sentence) {
  reeve *r;
  CHECK(reeve_open(&s->options, &r) == status);
  if (strcmp(reeve_error(r), sentence) != 0) fprintf(stderr, "expected \"%s\"\n     got \"%s\"\n", sentence, reeve_error(r));
  CHECK(strcmp(reeve_error(r), sentence) == 0);
  CHECK(reeve_fd(r) == -1);
  CHECK(reeve_dispatch(r) == REEVE_INVALID);
  CHECK(reeve_tear_down(r, REEVE_PHASE_ANY, NULL) == REEVE_INVALID);
  reeve_close(r);
}

static void what_cannot_be_opened_says_why(void) {
  struct story s;
  story_begin(&s);
  story_subscribe(&s);
  s.options.framework = "a/b";
  expect_no_open(
      &s, REEVE_INVALID, "framework: \"a/b\" is no id; use 1 to 64 letters, digits, '-', '_' or '.', such as \"sweep-1\"");
  s.options.framework = "sweep";
  s.options.addresses = "127.0.0.1:1, nowhere";
  expect_no_open(&s, REEVE_INVALID, "addresses: \"nowhere\" is not HOST:PORT, such as 127.0.0.1:7070.");
  s.options.addresses = " , ";
  expect_no_open(&s, REEVE_INVALID, "addresses: no address in it: write HOST:PORT, or several with commas.");
  s.options.addresses = NULL;
  setenv("REEVE_DATA", "/nowhere", 1);
  unsetenv("REEVE_ADDRESS");
  expect_no_open(
      &s, REEVE_UNAVAILABLE,
      "No cluster was found: REEVE_ADDRESS is not set, and there is no \"/nowhere/address\". Start one with `reeve up`, or "
      "set REEVE_ADDRESS and REEVE_TOKEN_FILE.");
  setenv("REEVE_ADDRESS", s.master.address, 1);
  CHECK(chmod(s.token_file, 0644) == 0);
  char sentence[512];
  snprintf(
      sentence, sizeof sentence, "The token file \"%s\" can be read by others. Run: chmod 600 %s", s.token_file, s.token_file);
  expect_no_open(&s, REEVE_DENIED, sentence);
  CHECK(chmod(s.token_file, 0600) == 0);
  FILE *file = fopen(s.token_file, "w");
  CHECK(file != NULL && fputs("0123456789abcde\xc3\xa9", file) >= 0 && fclose(file) == 0);
  snprintf(sentence, sizeof sentence, "The token file \"%s\" holds no token.", s.token_file);
  expect_no_open(&s, REEVE_DENIED, sentence);
  s.options.token_file = NULL;
  setenv("REEVE_TOKEN_FILE", "/nowhere/token", 1);
  expect_no_open(
      &s, REEVE_DENIED,
      "The token file \"/nowhere/token\" cannot be read (No such file or directory). Set REEVE_TOKEN_FILE to a login from "
      "`reeve token create`, or to the file `token` in the data directory of the cluster.");
  s.options.size = 0;
  expect_no_open(&s, REEVE_INVALID, "size: 0 is no size of options; set it to sizeof (struct reeve_options)");
  unsetenv("REEVE_DATA");
  unsetenv("REEVE_ADDRESS");
  unsetenv("REEVE_TOKEN_FILE");
  story_end(&s);
}

static void a_cluster_of_this_machine_is_found_by_its_data_directory(void) {
  struct story s;
  story_begin(&s);
  char path[96];
  snprintf(path, sizeof path, "%s/address", s.directory);
  FILE *file = fopen(path, "w");
  CHECK(file != NULL && fprintf(file, "%s\n", s.master.address) > 0 && fclose(file) == 0);
  setenv("REEVE_DATA", s.directory, 1);
  s.options.addresses = s.options.token_file = NULL;
  story_subscribe(&s);
  CHECK(strcmp(s.master.authorization, "Bearer 0123456789abcdef") == 0);
  unsetenv("REEVE_DATA");
  remove(path);
  story_end(&s);
}

void run_request_tests(void) {
  RUN(a_framework_subscribes_with_what_it_was_opened_with);
  RUN(an_accept_has_all_settings_of_its_tasks);
  RUN(an_accept_without_a_name_gets_one_of_its_own);
  RUN(offers_can_be_declined_once_and_not_after_they_are_void);
  RUN(the_offers_of_a_refused_accept_are_open_again);
  RUN(updates_are_acknowledged_after_they_were_taken_in);
  RUN(tasks_are_killed_written_to_and_asked_about);
  RUN(a_framework_that_was_torn_down_is_done);
  RUN(wrong_arguments_are_refused_in_words);
  RUN(too_much_that_waits_for_the_master_is_refused);
  RUN(what_cannot_be_opened_says_why);
  RUN(a_cluster_of_this_machine_is_found_by_its_data_directory);
}
