// Sources of credentials, their order, and servers that aren't the master.
#define _GNU_SOURCE
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "configuration.h"
#include "story.h"
#include "tests.h"

/// Returns a login for the story's master, for `free`.
static char *login_text(const struct story *s, const char *token) {
  char *text;
  CHECK(
      asprintf(
          &text, "# A login\naddresses=%s\nfingerprint=00\ntoken=reeve1.0123456789.%s\n%s", s->master.address, token,
          certificates()->authority.certificate) > 0);
  return text;
}

static void write_login(struct story *s, const char *name, const char *token) {
  char *text = login_text(s, token);
  write_file(s, name, text);
  free(text);
}

/// A login socket. Its tokens end with its name and the number of the request.
struct fake_socket {
  const struct story *story;
  const char *name;
  const char *answer;  // NULL: a login. Empty: nothing at first, and then a login
  int listener;
  pthread_t thread;
};

static void *answer_logins(void *context) {
  struct fake_socket *f = context;
  for (int line, count = 1; (line = accept(f->listener, NULL, NULL)) >= 0; count++) {
    char token[64];
    snprintf(token, sizeof token, "%s-%d", f->name, count);
    bool is_login = f->answer == NULL || (*f->answer == 0 && count > 1);
    char *text = !is_login ? strdup(f->answer) : login_text(f->story, token);
    CHECK(write(line, text, strlen(text)) == (ssize_t)strlen(text));
    close(line);
    free(text);
  }
  return NULL;
}

/// Listens on `name` in the current directory.
static void socket_start(struct fake_socket *f, const struct story *s, const char *name, const char *answer) {
  *f = (struct fake_socket){.story = s, .name = name, .answer = answer, .listener = socket(AF_UNIX, SOCK_STREAM, 0)};
  struct sockaddr_un address = {.sun_family = AF_UNIX};
  strcpy(address.sun_path, name);
  unlink(name);
  CHECK(bind(f->listener, (struct sockaddr *)&address, sizeof address) == 0 && listen(f->listener, 8) == 0);
  CHECK(pthread_create(&f->thread, NULL, answer_logins, f) == 0);
}

static void socket_stop(struct fake_socket *f) {
  shutdown(f->listener, SHUT_RDWR);
  pthread_join(f->thread, NULL);
  close(f->listener);
}

/// Begins a story whose options name no cluster. Its directory is the current one and the home directory.
static void begin(struct story *s) {
  story_begin(s);
  s->options.addresses = s->options.token_file = NULL;
  CHECK(chdir(s->directory) == 0);
  setenv("HOME", s->directory, 1);
}

static void end(struct story *s) {
  unsetenv("REEVE_ADDRESS");
  unsetenv("REEVE_DATA");
  unsetenv("REEVE_LOGIN_SOCKET");
  unsetenv("REEVE_TOKEN_FILE");
  CHECK(chdir("/") == 0);
  story_end(s);
}

static void expect_token(const struct story *s, const char *ending) {
  const char *header = s->master.authorization;
  if (strstr(header, ending) == NULL) fprintf(stderr, "expected \"%s\" in \"%s\"\n", ending, header);
  CHECK(strncmp(header, "Bearer ", 7) == 0 && strstr(header, ending) != NULL);
}

/// Opens the framework again, and checks its token.
static void expect_login(struct story *s, const char *ending) {
  if (s->r != NULL) {
    master_end(&s->master, GRPC_STATUS_ABORTED, "over");
    expect(s, "failed: over");
    reeve_close(s->r);
  }
  story_subscribe(s);
  expect_token(s, ending);
}

static void expect_no_login(struct story *s, int status, const char *words) {
  reeve *r;
  int result = reeve_open(&s->options, &r);
  if (strstr(reeve_error(r), words) == NULL) fprintf(stderr, "expected \"%s\" in \"%s\"\n", words, reeve_error(r));
  CHECK(result == status && strstr(reeve_error(r), words) != NULL);
  CHECK(strstr(reeve_error(r), "0123456789") == NULL);
  reeve_close(r);
}

static void each_source_of_credentials_takes_precedence_over_the_later_ones(void) {
  struct story s;
  begin(&s);
  CHECK(system("mkdir -p .config/reeve .local/state && ln -s ../.. .local/state/reeve") == 0);
  struct fake_socket service, data, task;
  socket_start(&service, &s, "service.sock", NULL);
  socket_start(&data, &s, "login.sock", NULL);
  socket_start(&task, &s, "task.sock", NULL);
  // Without `address`, the token in the data directory is stale.
  expect_login(&s, "service.sock-1");
  write_file(&s, "address", s.master.address);
  expect_login(&s, "0123456789abcdef");
  CHECK(unlink("token") == 0);
  expect_login(&s, "login.sock-1");
  write_login(&s, ".config/reeve/login", "installed");
  expect_login(&s, "installed");
  CHECK(unlink("address") == 0);
  setenv("REEVE_DATA", s.directory, 1);
  expect_login(&s, "login.sock-2");
  setenv("REEVE_LOGIN_SOCKET", "task.sock", 1);
  expect_login(&s, "task.sock-1");
  write_login(&s, "named", "named");
  setenv("REEVE_TOKEN_FILE", "named", 1);
  expect_login(&s, "named");
  socket_stop(&service);
  socket_stop(&data);
  socket_stop(&task);
  end(&s);
}

static void the_configuration_file_names_clusters(void) {
  struct story s;
  begin(&s);
  CHECK(system("mkdir -p .config/reeve && ln -s clusters/lab .config/reeve/login") == 0);
  write_login(&s, "lab.login", "of-lab");
  write_file(&s, "address", s.master.address);
  write_file(
      &s, ".config/reeve/config.yaml",
      "# Mine\nclusters:\n  lab:\n    tokenFile: '~/lab.login' # new\n\n  test:\n    data: ~/\n  typo:\n    adress: a:1\n");
  expect_login(&s, "of-lab");
  setenv("REEVE_CLUSTER", "test", 1);
  expect_login(&s, "0123456789abcdef");
  setenv("REEVE_CLUSTER", "typo", 1);
  expect_no_login(&s, REEVE_INVALID, "line 9");
  setenv("REEVE_CLUSTER", "data", 1);
  expect_no_login(&s, REEVE_UNAVAILABLE, "not found");
  unsetenv("REEVE_CLUSTER");
  end(&s);
}

static void the_configuration_file_can_have_any_style_and_mistakes_are_named(void) {
  // A file, and the data directory of its cluster `a` or a part of the error.
  static const char *const cases[][2] = {
      {"{\"clusters\": {\"a\": {\"data\": \"\\u002fa #b\"}}}", "/a #b"},
      {"---\nclusters:\n  b: &shared\n    data: >-\n      ~/a\n      b\n  'a': *shared\n...\n", "/home/a b"},
      {"clusters: {a: &self {<<: [*self, {data: /first}, {data: /second}]}}", "/first"},
      {"clusters: {a: {<<: {data: /merged}, data: /own}}", "/own"},
      {"", "not found"},
      {"clusters:\n  a: {data: /a]", "line 2: invalid YAML"},
      {"clusters: {a: {data: /a}}\n---\nclusters:", "line 2: second document"},
      {"default: a", "unknown key \"default\""},
      {"clusters: [a]", "invalid settings;"},
      {"clusters: {a: {data: /a}, a: {data: /b}}", "repeated key \"a\""},
      {"clusters: {a: {data: /a, address: null}}", "invalid address \"null\""},
      {"clusters: {a: {data: here}}", "invalid path \"here\""},
  };
  struct story s;
  begin(&s);
  write_login(&s, "login", "named");
  s.options.token_file = "login";
  story_subscribe(&s);
  for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
    write_file(&s, "config.yaml", cases[i][0]);
    struct configured_cluster found;
    char why[512] = "";
    int status = configuration_find(&found, "config.yaml", "a", "/home", why, sizeof why);
    check(status == 0 ? strcmp(found.data, cases[i][1]) == 0 : *cases[i][1] != '/' && strstr(why, cases[i][1]) != NULL,
          cases[i][0], __FILE__, __LINE__);
    configuration_free(&found);
  }
  end(&s);
}

static void the_address_variable_replaces_the_addresses_of_a_login(void) {
  struct story s;
  begin(&s);
  write_login(&s, "login", "named");
  master_stop(&s.master);
  master_start(&s.master, 0);
  s.options.token_file = "login";
  setenv("REEVE_ADDRESS", s.master.address, 1);
  CHECK(reeve_open(&s.options, &s.r) == 0);
  master_answer(&s.master);
  hear_and_forget(&s, REQUEST(SUBSCRIBE));
  end(&s);
}

static void each_connection_gets_a_new_token_from_a_socket_with_a_long_path(void) {
  struct story s;
  begin(&s);
  char path[256];
  snprintf(path, sizeof path, "%s/%0120d", s.directory, 0);
  CHECK(mkdir(path, 0700) == 0 && chdir(path) == 0);
  struct fake_socket task;
  socket_start(&task, &s, "task.sock", NULL);
  setenv("REEVE_LOGIN_SOCKET", strcat(path, "/task.sock"), 1);
  expect_login(&s, "task.sock-1");
  master_end(&s.master, GRPC_STATUS_UNAUTHENTICATED, "The token has expired.");
  expect(&s, "away: The token has expired.");
  story_subscribe_again(&s);
  expect_token(&s, "task.sock-2");
  socket_stop(&task);
  end(&s);
}

static void a_session_outlasts_a_login_socket_that_is_away(void) {
  struct story s;
  begin(&s);
  struct fake_socket service;
  socket_start(&service, &s, "service.sock", NULL);
  expect_login(&s, "service.sock-1");
  socket_stop(&service);
  master_cut(&s.master);
  expect_away(&s);
  master_answer(&s.master);
  expect_token(&s, "service.sock-1");
  socket_start(&service, &s, "service.sock", NULL);
  master_end(&s.master, GRPC_STATUS_UNAUTHENTICATED, "The token has expired.");
  // A new token that is rejected ends the session.
  master_answer(&s.master);
  master_end(&s.master, GRPC_STATUS_UNAUTHENTICATED, "The token is from another cluster.");
  expect(&s, "failed: The token is from another cluster.");
  socket_stop(&service);
  end(&s);
}

static void a_login_socket_that_says_nothing_is_asked_again(void) {
  struct story s;
  begin(&s);
  struct fake_socket service;
  socket_start(&service, &s, "service.sock", "");
  expect_login(&s, "service.sock-2");
  socket_stop(&service);
  end(&s);
}

static void a_revoked_login_ends_the_session_with_the_message_of_the_master(void) {
  struct story s;
  begin(&s);
  write_login(&s, "login", "named");
  s.options.token_file = "login";
  expect_login(&s, "named");
  master_end(&s.master, GRPC_STATUS_UNAUTHENTICATED, "Token 7 was revoked. Ask an operator for a new one.");
  expect(&s, "failed: Token 7 was revoked. Ask an operator for a new one.");
  end(&s);
}

static void the_certificate_is_next_to_the_token_after_resolving_links(void) {
  struct story s;
  begin(&s);
  CHECK(mkdir("other", 0700) == 0 && symlink("../token", "other/token") == 0);
  s.options.addresses = s.master.address;
  s.options.token_file = "other/token";
  expect_login(&s, "0123456789abcdef");
  write_file(&s, "ca.pem", "");
  expect_no_login(&s, REEVE_DENIED, "ca.pem\" cannot be read (it holds no complete certificate). Copy `ca.pem` from");
  CHECK(unlink("ca.pem") == 0);
  expect_no_login(&s, REEVE_DENIED, "ca.pem\" cannot be read (No such file or directory). Copy `ca.pem` from");
  end(&s);
}

static void unusable_logins_are_explained(void) {
  struct story s;
  begin(&s);
  write_login(&s, "login", "named");
  s.options.token_file = "login";
  expect_login(&s, "named");
  CHECK(chmod("login", 0640) == 0);
  expect_no_login(&s, REEVE_DENIED, "Run: chmod 600 login");
  char *text = login_text(&s, "named");
  for (size_t length = strlen(text) - 2; length > 0; length--) {
    text[length] = 0;
    write_file(&s, "login", text);
    expect_no_login(&s, REEVE_DENIED, "The login \"login\" is truncated: it has no ");
  }
  free(text);
  s.options.token_file = NULL;
  struct fake_socket service;
  socket_start(&service, &s, "service.sock", "error=User 1234 has no name.\n");
  expect_no_login(&s, REEVE_DENIED, "The login at \"service.sock\" failed: User 1234 has no name.");
  socket_stop(&service);
  expect_no_login(&s, REEVE_UNAVAILABLE, "\"service.sock\" doesn't answer (Connection refused). Check that");
  socket_start(&service, &s, "service.sock", "addresses=");
  expect_no_login(&s, REEVE_UNAVAILABLE, "(the answer is truncated)");
  socket_stop(&service);
  end(&s);
}

static void expect_distrust(const struct identity *identity) {
  struct story s;
  story_begin(&s);
  int port = s.master.port;
  master_stop(&s.master);
  master_start_as(&s.master, port, identity);
  CHECK(reeve_open(&s.options, &s.r) == 0);
  expect_away_for(&s, "has no valid certificate of a master of this cluster. Check that");
  master_stop(&s.master);
  master_start(&s.master, port);
  story_subscribe_again(&s);
  story_end(&s);
}

static void a_master_of_another_cluster_gets_no_token(void) { expect_distrust(&certificates()->foreign_master); }

static void a_node_on_the_port_of_the_master_gets_no_token(void) { expect_distrust(&certificates()->node); }

static void a_replaced_master_is_found_now_and_by_the_next_program(void) {
  struct story s;
  begin(&s);
  struct master successor;
  master_start(&successor, 0);
  char given[32], announced[64];
  strcpy(given, s.master.address);
  snprintf(announced, sizeof announced, "%s,%s", given, successor.address);
  s.master.announced = announced;
  s.options.addresses = given;
  s.options.token_file = s.token_file;
  story_subscribe(&s);
  master_stop(&s.master);
  s.master = successor;
  expect_away(&s);
  story_subscribe_again(&s);
  master_end(&s.master, GRPC_STATUS_ABORTED, "over");
  expect(&s, "failed: over");
  reeve_close(s.r);
  CHECK(reeve_open(&s.options, &s.r) == 0);
  expect_away(&s);
  master_answer(&s.master);
  end(&s);
}

void run_login_tests(void) {
  RUN(each_source_of_credentials_takes_precedence_over_the_later_ones);
  RUN(the_configuration_file_names_clusters);
  RUN(the_configuration_file_can_have_any_style_and_mistakes_are_named);
  RUN(the_address_variable_replaces_the_addresses_of_a_login);
  RUN(each_connection_gets_a_new_token_from_a_socket_with_a_long_path);
  RUN(a_session_outlasts_a_login_socket_that_is_away);
  RUN(a_login_socket_that_says_nothing_is_asked_again);
  RUN(a_revoked_login_ends_the_session_with_the_message_of_the_master);
  RUN(the_certificate_is_next_to_the_token_after_resolving_links);
  RUN(a_replaced_master_is_found_now_and_by_the_next_program);
  RUN(unusable_logins_are_explained);
  RUN(a_master_of_another_cluster_gets_no_token);
  RUN(a_node_on_the_port_of_the_master_gets_no_token);
}
