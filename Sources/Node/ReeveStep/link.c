#define _GNU_SOURCE
#include "link.h"

#include <mbedtls/md.h>
#include <mbedtls/ssl.h>
#include <mbedtls/version.h>
#include <sys/random.h>

#include "gang.h"

#define KEY_BYTES_MIN 16
#define SECRET_BYTES 32
// One read takes a whole TLS record. Otherwise the rest would wait where `poll` doesn't see it.
#define RECORD_BYTES_MAX 16384
// A busy link must leave time for the others.
#define READS_PER_TURN 16

// MARK: TLS

static void derive_secret(const char *purpose, unsigned char secret[SECRET_BYTES]) {
  static struct buffer key;
  if (key.length == 0) key = read_file(gang_file("key"));
  if (key.length < KEY_BYTES_MIN) fail("%s has fewer than %d bytes; retry the task", gang_file("key"), KEY_BYTES_MIN);
  int error = mbedtls_md_hmac(mbedtls_md_info_from_type(MBEDTLS_MD_SHA256), (unsigned char *)key.bytes, key.length,
                              (const unsigned char *)purpose, strlen(purpose), secret);
  if (error != 0) fail("cannot derive a key: error %d", error);
}

int link_port_choice(int index) {
  unsigned char secret[SECRET_BYTES];
  derive_secret("ports", secret);
  return PORT_FIRST + (secret[2 * index] << 8 | secret[2 * index + 1]) % PORT_COUNT;
}

/// A generator in this process would repeat its numbers after a fork.
static int fill_randomly(void *unused, unsigned char *bytes, size_t length) {
  (void)unused;
  return getrandom(bytes, length, 0) == (ssize_t)length ? 0 : MBEDTLS_ERR_SSL_INTERNAL_ERROR;
}

static const mbedtls_ssl_config *configuration_for(enum link_role role) {
  static const int suites[] = {MBEDTLS_TLS_PSK_WITH_AES_128_GCM_SHA256, 0};
  static mbedtls_ssl_config *configurations[LINK_SERVER + 1];
  if (configurations[role] != NULL) return configurations[role];
  mbedtls_ssl_config *made = configurations[role] = zeroed(1, sizeof *made);
  unsigned char secret[SECRET_BYTES];
  derive_secret("tls", secret);
  mbedtls_ssl_config_init(made);
  int side = role == LINK_SERVER ? MBEDTLS_SSL_IS_SERVER : MBEDTLS_SSL_IS_CLIENT;
  int error = mbedtls_ssl_config_defaults(made, side, MBEDTLS_SSL_TRANSPORT_STREAM, MBEDTLS_SSL_PRESET_DEFAULT);
  if (error == 0) error = mbedtls_ssl_conf_psk(made, secret, sizeof secret, (const unsigned char *)"reeve", 5);
  if (error != 0) fail("cannot set up TLS: error %d", error);
  mbedtls_ssl_conf_rng(made, fill_randomly, NULL);
  mbedtls_ssl_conf_ciphersuites(made, suites);
#if MBEDTLS_VERSION_NUMBER >= 0x03020000
  mbedtls_ssl_conf_max_tls_version(made, MBEDTLS_SSL_VERSION_TLS1_2);
#endif
  return made;
}

static int queue_bytes(void *link, const unsigned char *bytes, size_t length) {
  buffer_add(&((struct link *)link)->unsent, bytes, length);
  return (int)length;
}

static int receive_bytes(void *link, unsigned char *bytes, size_t length) {
  ssize_t count = recv(((struct link *)link)->socket, bytes, length, MSG_DONTWAIT);
  if (count > 0) return (int)count;
  return count < 0 && errno == EAGAIN ? MBEDTLS_ERR_SSL_WANT_READ : MBEDTLS_ERR_SSL_CONN_EOF;
}

// MARK: Frames

struct link *link_open(int socket, enum link_role role) {
  struct link *link = zeroed(1, sizeof *link);
  link->socket = socket;
  link->is_established = role == LINK_LOCAL;
  if (role == LINK_LOCAL) return link;
  link->tls = zeroed(1, sizeof *link->tls);
  mbedtls_ssl_init(link->tls);
  if (mbedtls_ssl_setup(link->tls, configuration_for(role)) != 0) fail("out of memory; request more for the task");
  mbedtls_ssl_set_bio(link->tls, link, queue_bytes, receive_bytes, NULL);
  link_receive(link);
  return link;
}

void link_free(struct link *link) {
  close_file(&link->socket);
  mbedtls_ssl_free(link->tls);
  free(link->tls);
  free(link->received.bytes);
  free(link->unsent.bytes);
  free(link->payload.bytes);
  free(link);
}

static void encode(struct link *link, const unsigned char *bytes, size_t length) {
  for (size_t at = 0; at < length && link->socket >= 0 && !link->is_broken;) {
    int count = link->tls == NULL ? queue_bytes(link, bytes, length) : mbedtls_ssl_write(link->tls, bytes + at, length - at);
    if (count <= 0) fail("cannot encrypt a message: error %d", count);
    at += count;
  }
}

void link_send(struct link *link, enum frame_type type, int number, const void *bytes, size_t length) {
  struct frame_header header = {type, number, (uint32_t)length};
  encode(link, (unsigned char *)&header, sizeof header);
  encode(link, bytes, length);
}

void link_send_words(struct link *link, enum frame_type type, int number, char *const *words) {
  struct buffer packed = {0};
  for (; words != NULL && *words != NULL; words++) buffer_pack(&packed, "%s", *words);
  link_send(link, type, number, packed.bytes, packed.length);
  free(packed.bytes);
}

static void send_queued(struct link *link) {
  if (link->unsent.length == 0) return;
  ssize_t count = send(link->socket, link->unsent.bytes, link->unsent.length, MSG_DONTWAIT | MSG_NOSIGNAL);
  if (count >= 0) buffer_drop(&link->unsent, count);
  if (count >= 0 || errno == EAGAIN) return;
  // The socket stays open, because it may have the peer's last frames.
  shutdown(link->socket, SHUT_RDWR);
  link->is_broken = true;
  link->unsent.length = 0;
}

void link_watch(struct link *link) {
  send_queued(link);
  watch(link->socket, POLLIN | (link->unsent.length > 0 ? POLLOUT : 0));
}

void link_receive(struct link *link) {
  if (link->socket < 0) return;
  buffer_drop(&link->received, link->consumed);
  link->consumed = 0;
  int count = link->is_established ? 0 : mbedtls_ssl_handshake(link->tls);
  link->is_established = count == 0;
  for (int turn = 0; link->is_established && turn < READS_PER_TURN; turn++) {
    unsigned char bytes[RECORD_BYTES_MAX];
    count = link->tls == NULL ? receive_bytes(link, bytes, sizeof bytes) : mbedtls_ssl_read(link->tls, bytes, sizeof bytes);
    if (count <= 0) break;
    buffer_add(&link->received, bytes, count);
  }
  if (count <= 0 && count != MBEDTLS_ERR_SSL_WANT_READ) close_file(&link->socket);
}

bool link_next(struct link *link, struct frame *frame) {
  struct frame_header header;
  size_t available = link->received.length - link->consumed;
  if (available < sizeof header) return false;
  const char *start = link->received.bytes + link->consumed;
  memcpy(&header, start, sizeof header);
  if (header.length > FRAME_BYTES_MAX) close_file(&link->socket);
  if (available - sizeof header < header.length) return false;
  link->payload.length = 0;
  buffer_add(&link->payload, start + sizeof header, header.length);
  link->consumed += sizeof header + header.length;
  *frame = (struct frame){header.type, header.number, link->payload.bytes, header.length};
  return true;
}

// MARK: Blocking

static bool advance(struct link *link, int64_t deadline) {
  if (link->socket < 0 || now_ms() >= deadline) return false;
  link_watch(link);
  await_events(deadline);
  link_receive(link);
  return true;
}

bool link_establish(struct link *link, int64_t deadline) {
  while (!link->is_established && advance(link, deadline)) continue;
  return link->is_established;
}

bool link_await(struct link *link, struct frame *frame, int64_t deadline) {
  while (!link_next(link, frame)) {
    if (!advance(link, deadline)) return false;
  }
  return true;
}

void link_flush(struct link *link, int64_t deadline) {
  for (send_queued(link); link->unsent.length > 0 && now_ms() < deadline; send_queued(link)) {
    watch(link->socket, POLLOUT);
    await_events(deadline);
  }
}
