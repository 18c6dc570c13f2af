// Tests of the requests that a task sends to its node. A fake node answers one request.
#define _GNU_SOURCE
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

#include "master.h"
#include "reeve.h"
#include "reeve/internal/v1/task.pb-c.h"
#include "tests.h"

static struct {
  char directory[32];
  struct sockaddr_un address;
  int listener;
  pthread_t thread;
  const uint8_t *reply;  // includes the length prefix
  size_t reply_bytes;
  bool restarts;  // the node drops the first request, as if its agent restarted
  Reeve__Internal__V1__TaskRequest *heard;
} node;

static void *serve(void *unused) {
  int line = accept(node.listener, NULL, NULL);
  CHECK(line >= 0);
  uint8_t bytes[1000];
  CHECK(recv(line, bytes, 4, MSG_WAITALL) == 4);
  size_t length = bytes[0] | (size_t)bytes[1] << 8;
  CHECK(length <= sizeof bytes && bytes[2] == 0 && bytes[3] == 0);
  CHECK(recv(line, bytes, length, MSG_WAITALL) == (ssize_t)length);
  node.heard = reeve__internal__v1__task_request__unpack(NULL, length, bytes);
  CHECK(node.heard != NULL);
  if (node.restarts) {
    node.restarts = false;
    nanosleep(&(struct timespec){.tv_nsec = 300000000}, NULL);
    close(line);
    reeve__internal__v1__task_request__free_unpacked(node.heard, NULL);
    return serve(unused);
  }
  CHECK(write(line, node.reply, node.reply_bytes) == (ssize_t)node.reply_bytes);
  close(line);
  return unused;
}

static void begin(const char *reply, size_t reply_bytes) {
  node.reply = (const uint8_t *)reply;
  node.reply_bytes = reply_bytes;
  strcpy(node.directory, "/tmp/reeve-inside-XXXXXX");
  CHECK(mkdtemp(node.directory) != NULL);
  node.address.sun_family = AF_UNIX;
  snprintf(node.address.sun_path, sizeof node.address.sun_path, "%s/s", node.directory);
  node.listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  CHECK(bind(node.listener, (struct sockaddr *)&node.address, sizeof node.address) == 0);
  CHECK(listen(node.listener, 1) == 0);
  setenv("REEVE_SOCKET", node.address.sun_path, 1);
  setenv("REEVE_ATTEMPT", "3.17", 1);
  CHECK(pthread_create(&node.thread, NULL, serve, NULL) == 0);
}

static void end(void) {
  CHECK(pthread_join(node.thread, NULL) == 0);
  reeve__internal__v1__task_request__free_unpacked(node.heard, NULL);
  close(node.listener);
  unlink(node.address.sun_path);
  rmdir(node.directory);
  unsetenv("REEVE_SOCKET");
}

static void progress_is_told(void) {
  begin("\0\0\0\0", 4);
  CHECK(reeve_task_progress(0.25, "a quarter") == REEVE_OK);
  CHECK(strcmp(node.heard->attempt, "3.17") == 0 && node.heard->progress != NULL);
  CHECK(node.heard->progress->fraction == 0.25 && strcmp(node.heard->progress->message, "a quarter") == 0);
  end();
}

static void values_and_files_are_handed_to_others(void) {
  begin("\0\0\0\0", 4);
  CHECK(reeve_task_output("rows", "1042") == REEVE_OK);
  CHECK(node.heard->outputs != NULL && node.heard->outputs->n_values == 1);
  CHECK(strcmp(node.heard->outputs->values[0]->name, "rows") == 0);
  CHECK(strcmp(node.heard->outputs->values[0]->value, "1042") == 0);
  end();
  begin("\0\0\0\0", 4);
  CHECK(reeve_task_publish("tile-1.png") == REEVE_OK);
  CHECK(node.heard->publish != NULL && node.heard->publish->n_paths == 1);
  CHECK(strcmp(node.heard->publish->paths[0], "tile-1.png") == 0);
  end();
}

static void what_the_node_refuses_is_invalid(void) {
  begin("\4\0\0\0\12\2no", 8);
  CHECK(reeve_task_checkpoint() == REEVE_INVALID);
  end();
}

static void a_warning_has_a_reason_and_a_time(void) {
  begin("\17\0\0\0\22\15\12\11preempted\20\5", 19);
  char reason[8];
  int64_t left;
  CHECK(reeve_task_warning(reason, sizeof reason, &left) == REEVE_OK);
  CHECK(strcmp(reason, "preempt") == 0 && left == 5);
  end();
}

static void a_socket_below_a_long_path_is_reached(void) {
  begin("\0\0\0\0", 4);
  // The same directory, under a name that is longer than a socket's address can be.
  char path[200];
  size_t length = (size_t)snprintf(path, sizeof path, "%s", node.directory);
  while (length < 150) length += (size_t)snprintf(path + length, sizeof path - length, "/.");
  snprintf(path + length, sizeof path - length, "/s");
  setenv("REEVE_SOCKET", path, 1);
  CHECK(reeve_task_progress(0.25, NULL) == REEVE_OK && node.heard->progress != NULL);
  end();
}

static char away[40];

static void *move_back(void *unused) {
  struct timespec pause = {.tv_nsec = 200000000};
  nanosleep(&pause, NULL);
  CHECK(rename(away, node.address.sun_path) == 0);
  return unused;
}

static void an_agent_that_restarts_is_waited_for(void) {
  setenv("REEVE_CONNECT_TIMEOUT", "1m", 1);
  begin("\0\0\0\0", 4);
  snprintf(away, sizeof away, "%s/away", node.directory);
  CHECK(rename(node.address.sun_path, away) == 0);
  pthread_t thread;
  CHECK(pthread_create(&thread, NULL, move_back, NULL) == 0);
  CHECK(reeve_task_progress(0.25, NULL) == REEVE_OK);
  CHECK(pthread_join(thread, NULL) == 0);
  end();
  unsetenv("REEVE_CONNECT_TIMEOUT");
}

static void a_long_wait_for_an_answer_uses_up_no_patience(void) {
  setenv("REEVE_CONNECT_TIMEOUT", "100ms", 1);
  node.restarts = true;
  begin("\0\0\0\0", 4);
  CHECK(reeve_task_checkpoint() == REEVE_OK);
  end();
  unsetenv("REEVE_CONNECT_TIMEOUT");
}

static void an_answer_that_is_cut_or_none_is_no_answer(void) {
  setenv("REEVE_CONNECT_TIMEOUT", "0", 1);
  static const char *const replies[] = {"\4\0\0\0\12\2n", "\1\0\0", "\377\377\377\377", "\3\0\0\0abc"};
  static const size_t counts[] = {7, 3, 4, 7};
  for (size_t i = 0; i < sizeof replies / sizeof *replies; i++) {
    begin(replies[i], counts[i]);
    CHECK(reeve_task_checkpoint() == REEVE_UNAVAILABLE);
    end();
  }
  setenv("REEVE_SOCKET", "/nowhere", 1);
  CHECK(reeve_task_checkpoint() == REEVE_UNAVAILABLE);
  setenv("REEVE_CONNECT_TIMEOUT", "0.1s50ms", 1);
  CHECK(reeve_task_checkpoint() == REEVE_UNAVAILABLE);
  unsetenv("REEVE_SOCKET");
  unsetenv("REEVE_CONNECT_TIMEOUT");
}

static void outside_of_a_task_nothing_happens(void) {
  char reason[8] = "x";
  int64_t left = 1;
  CHECK(reeve_task_progress(0.5, NULL) == REEVE_OK && reeve_task_checkpoint() == REEVE_OK);
  CHECK(reeve_task_warning(reason, sizeof reason, &left) == REEVE_OK && *reason == 0 && left == 0);
}

void run_inside_tests(void) {
  RUN(progress_is_told);
  RUN(values_and_files_are_handed_to_others);
  RUN(what_the_node_refuses_is_invalid);
  RUN(a_warning_has_a_reason_and_a_time);
  RUN(a_socket_below_a_long_path_is_reached);
  RUN(an_agent_that_restarts_is_waited_for);
  RUN(a_long_wait_for_an_answer_uses_up_no_patience);
  RUN(an_answer_that_is_cut_or_none_is_no_answer);
  RUN(outside_of_a_task_nothing_happens);
}
