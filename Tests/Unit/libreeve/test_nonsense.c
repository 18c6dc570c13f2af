// Tests of invalid data from a master.
#define _GNU_SOURCE
#include <netinet/in.h>
#include <openssl/ssl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "story.h"
#include "tests.h"

/// Checks that the framework closes the stream with this reason, and then subscribes again.
static void expect_left(struct story *s, const char *reason) {
  expect(s, reason);
  story_subscribe_again(s);
  hear_and_forget(s, REQUEST(RECONCILE));
}

static void bytes_that_are_no_message_end_the_stream(void) {
  struct story s;
  story_begin(&s);
  story_subscribe(&s);
  master_say_bytes(&s.master, "\x0a\xff\xff", 3);
  expect_left(&s, "away: the master has sent nonsense: it cannot be decoded: 3 bytes");
  // Two million offers in four million bytes.
  size_t length = 4000000;
  char *bytes = malloc(length + 5);
  memcpy(bytes, "\x12\x80\x92\xf4\x01", 5);
  for (size_t i = 0; i < length; i += 2) memcpy(bytes + 5 + i, "\x0a\x00", 2);
  master_say_bytes(&s.master, bytes, length + 5);
  free(bytes);
  expect_left(&s, "away: the master has sent nonsense: it is blown up: 4000005 bytes");
  // Batches are rejected before they are decoded, so that nested ones can't overflow the stack.
  master_say_bytes(&s.master, "\x32\0\x3a\0", 4);
  expect_left(&s, "away: the master has sent nonsense: it cannot be decoded: 4 bytes");
  // An empty message and a message of an unknown kind are ignored.
  master_say_bytes(&s.master, "", 0);
  master_say_bytes(&s.master, "\xa2\x06\x01x", 4);
  say_rescind(&s, 4);
  expect(&s, "rescinded 4: expired");
  story_end(&s);
}

static void updates_may_have_unknown_reasons_but_need_a_task_and_a_known_state(void) {
  struct story s;
  story_begin(&s);
  story_subscribe(&s);
  Reeve__Api__V1__TaskUpdate update;
  reeve__api__v1__task_update__init(&update);
  say_copies(&s, &update, 1);
  expect_left(&s, "away: the master has sent nonsense: updates: no task at 0");
  update.task_id = text("a");
  update.node = text("n1");
  update.attempt_id = text("1.7");
  update.state = REEVE__API__V1__TASK_STATE__TASK_STATE_FAILED;
  update.reason = REEVE__API__V1__FAILURE_REASON__FAILURE_REASON_OUT_OF_MEMORY;
  update.signal = 9;
  update.optional_signal_case = REEVE__API__V1__TASK_UPDATE__OPTIONAL_SIGNAL_SIGNAL;
  say_copies(&s, &update, 1);
  expect(&s, "a is 4 out-of-memory -1 9 on n1, attempt 1.7");
  update.reason = 999;
  update.optional_exit_code_case = REEVE__API__V1__TASK_UPDATE__OPTIONAL_EXIT_CODE_EXIT_CODE;
  say_copies(&s, &update, 1);
  expect(&s, "a is 4 unknown 0 9 on n1, attempt 1.7");
  update.state = 6;
  say_copies(&s, &update, 1);
  expect_left(&s, "away: the master has sent nonsense: updates: state 6 at 0; 0 to 5 are known");
  story_end(&s);
}

static void offers_of_nothing_end_the_stream(void) {
  struct story s;
  story_begin(&s);
  story_subscribe(&s);
  say_offer(&s, 17, 7, 0);
  expect_left(&s, "away: the master has sent nonsense: offer 17 is of nothing");
  // An offer that has only an ID.
  master_say_bytes(&s.master, "\x12\x04\x0a\x02\x08\x11", 6);
  expect_left(&s, "away: the master has sent nonsense: offer 17 has no shape");
  // One slice of infinitely many CPUs.
  master_say_bytes(&s.master, "\x12\x11\x0a\x0f\x1a\x09\x09\0\0\0\0\0\0\xf0\x7f\x20\x01\x3a\0", 19);
  expect_left(&s, "away: the master has sent nonsense: offer 0 has invalid cpus, gpus or ttl");
  story_end(&s);
}

static void a_stream_begins_with_one_answer_to_the_subscription(void) {
  struct story s;
  story_begin(&s);
  CHECK(reeve_open(&s.options, &s.r) == 0);
  master_answer(&s.master);
  say_updates(&s, 1, 1, REEVE_PHASE_RUNNING);
  expect(&s, "away: the master's first message is not the answer to the subscription");
  story_subscribe_again(&s);
  say_subscribed(&s, 60000000, true);
  expect(&s, "away: the master has answered the subscription twice");
  story_end(&s);
}

static void a_heartbeat_may_come_before_the_answer_to_the_subscription(void) {
  struct story s;
  story_begin(&s);
  CHECK(reeve_open(&s.options, &s.r) == 0);
  master_answer(&s.master);
  hear_and_forget(&s, REQUEST(SUBSCRIBE));
  say_text(&s, "heartbeat {}");
  say_subscribed(&s, 60000000, false);
  expect(&s, "subscribed sweep");
  story_end(&s);
}

static void replies_to_what_was_not_asked_change_nothing(void) {
  struct story s;
  story_begin(&s);
  story_subscribe(&s);
  say_reply(&s, 99, "gone", 5);
  say_reply(&s, 0, "invalid", 0);
  expect(&s, "reply 99: gone field Not so.");
  expect(&s, "reply 0: invalid field Not so.");
  CHECK(demand(&s, 2) == 1);
  hear_and_forget(&s, REQUEST(SET_DEMAND));
  story_end(&s);
}

static void messages_up_to_64_MiB_are_taken(void) {
  struct story s;
  story_begin(&s);
  story_subscribe(&s);
  size_t length = (64 << 20) + 1;
  char *bytes = calloc(1, length);
  // One unknown bytes field fills the whole message.
  memcpy(bytes, "\xa2\x06\xf9\xff\xff\x1f", 6);
  master_say_bytes(&s.master, bytes, length - 2);
  say_rescind(&s, 4);
  expect(&s, "rescinded 4: expired");
  master_say_bytes(&s.master, bytes, length);
  free(bytes);
  expect_left(&s, "away: Received message larger than max (67108865 vs. 67108864)");
  story_end(&s);
}

static int choose_http2(SSL *tls, const uint8_t **chosen, uint8_t *length, const uint8_t *offered, unsigned count, void *context) {
  (void)tls, (void)offered, (void)count, (void)context;
  *chosen = (const uint8_t *)"h2";
  *length = 2;
  return SSL_TLSEXT_ERR_OK;
}

/// Makes the TLS handshake as the master.
static SSL *accept_tls(int connection) {
  SSL_CTX *context = SSL_CTX_new(TLS_server_method());
  SSL_CTX_set_alpn_select_cb(context, choose_http2, NULL);
  SSL *tls = SSL_new(context);
  SSL_CTX_free(context);
  BIO *text = BIO_new(BIO_s_mem());
  BIO_puts(text, certificates()->master.certificate);
  BIO_puts(text, certificates()->master.key);
  X509 *certificate = PEM_read_bio_X509(text, NULL, NULL, NULL);
  EVP_PKEY *key = PEM_read_bio_PrivateKey(text, NULL, NULL, NULL);
  CHECK(SSL_use_cert_and_key(tls, certificate, key, NULL, 1) == 1);
  X509_free(certificate);
  EVP_PKEY_free(key);
  BIO_free(text);
  CHECK(SSL_set_fd(tls, connection) == 1 && SSL_accept(tls) == 1);
  return tls;
}

/// Accepts one connection, reads some bytes, sends `bytes`, and closes the connection.
static void half_answer(int listener, const void *bytes, size_t length) {
  signal(SIGPIPE, SIG_IGN);
  int connection = accept(listener, NULL, NULL);
  CHECK(connection >= 0);
  SSL *tls = accept_tls(connection);
  char heard[4096];
  CHECK(SSL_read(tls, heard, sizeof heard) > 0);
  CHECK(SSL_write(tls, bytes, (int)length) == (int)length);
  usleep(100000);
  SSL_free(tls);
  close(connection);
  signal(SIGPIPE, SIG_DFL);
}

/// Checks that the framework tries the next address after the first one has sent `answer`.
static void answer_and_expect_away(const void *answer, size_t answer_length) {
  struct story s;
  story_begin(&s);
  struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
  socklen_t length = sizeof address;
  int listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  CHECK(bind(listener, (struct sockaddr *)&address, length) == 0 && listen(listener, 5) == 0);
  CHECK(getsockname(listener, (struct sockaddr *)&address, &length) == 0);
  char addresses[64];
  snprintf(addresses, sizeof addresses, "127.0.0.1:%d,%s", ntohs(address.sin_port), s.master.address);
  s.options.addresses = addresses;
  CHECK(reeve_open(&s.options, &s.r) == 0);
  half_answer(listener, answer, answer_length);
  close(listener);
  master_answer(&s.master);
  hear_and_forget(&s, REQUEST(SUBSCRIBE));
  say_subscribed(&s, 60000000, false);
  expect_away(&s);
  expect(&s, "subscribed sweep");
  story_end(&s);
}

// SETTINGS and their acknowledgement; then HEADERS of stream 1 (:status 200, content-type application/grpc …).
#define SETTINGS "\0\0\0\4\0\0\0\0\0" "\0\0\0\4\1\0\0\0\0"
#define RESPONSE "\x88\x0f\x10\x10" "application/grpc"

static void half_a_message_is_no_message(void) {
  // DATA: a message of 100 bytes, of which only 3 arrive.
  static const char answer[] =
      SETTINGS "\0\0\x14\1\4\0\0\0\1" RESPONSE "\0\0\x08\0\0\0\0\0\1" "\0\0\0\0\x64\x0a\x02\x08";
  answer_and_expect_away(answer, sizeof answer - 1);
}

static void compressed_messages_are_not_taken(void) {
  // HEADERS with grpc-encoding gzip; then DATA: a message that is flagged as compressed.
  static const char answer[] =
      SETTINGS "\0\0\x28\1\4\0\0\0\1" RESPONSE "\0\x0d" "grpc-encoding" "\4" "gzip"
      "\0\0\x0a\0\0\0\0\0\1" "\1\0\0\0\x05" "hello";
  answer_and_expect_away(answer, sizeof answer - 1);
}

static void what_is_no_HTTP_is_no_master(void) {
  static const char answer[] = "SSH-2.0-OpenSSH_9.2\r\n";
  answer_and_expect_away(answer, sizeof answer - 1);
}

void run_nonsense_tests(void) {
  RUN(bytes_that_are_no_message_end_the_stream);
  RUN(updates_may_have_unknown_reasons_but_need_a_task_and_a_known_state);
  RUN(offers_of_nothing_end_the_stream);
  RUN(a_stream_begins_with_one_answer_to_the_subscription);
  RUN(a_heartbeat_may_come_before_the_answer_to_the_subscription);
  RUN(replies_to_what_was_not_asked_change_nothing);
  RUN(messages_up_to_64_MiB_are_taken);
  RUN(half_a_message_is_no_message);
  RUN(compressed_messages_are_not_taken);
  RUN(what_is_no_HTTP_is_no_master);
}
