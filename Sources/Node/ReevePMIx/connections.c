// Chooses the connections that libpmix gets, by replacing its `accept`.
//
// libpmix listens on a TCP port that all users of the node can reach. It believes the user ID that a client claims,
// and serves no rank while it waits for the first message of a connection.
// It offers no other way: version 4 has dropped Unix sockets, and never calls the `listener` of the server's module.
// Its check with MUNGE needs a daemon, and comes only after that wait.
#include <errno.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

// A rank sends at once. Each slower connection needs a thread.
#define FIRST_MESSAGE_MS 2

union endpoint {
  struct sockaddr_in6 v6;
  struct sockaddr_in v4;
  struct sockaddr any;
};

// MARK: The user of a connection

static void copy_address(uint32_t target[4], const union endpoint *endpoint) {
  if (endpoint->any.sa_family == AF_INET) target[0] = endpoint->v4.sin_addr.s_addr;
  else memcpy(target, &endpoint->v6.sin6_addr, sizeof endpoint->v6.sin6_addr);
}

/// Asks the kernel whether this user has a TCP socket with these ends and this state. See sock_diag(7).
static bool has_socket(union endpoint local, union endpoint remote, int state) {
  struct {
    struct nlmsghdr header;
    struct inet_diag_req_v2 body;
  } request = {{.nlmsg_len = sizeof request, .nlmsg_type = SOCK_DIAG_BY_FAMILY, .nlmsg_flags = NLM_F_REQUEST},
               {.sdiag_family = (uint8_t)local.any.sa_family, .sdiag_protocol = IPPROTO_TCP}};
  struct {
    struct nlmsghdr header;
    struct inet_diag_msg body;
  } reply;
  request.body.id = (struct inet_diag_sockid){
      .idiag_sport = local.v4.sin_port, .idiag_dport = remote.v4.sin_port, .idiag_cookie = {INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE}};
  copy_address(request.body.id.idiag_src, &local);
  copy_address(request.body.id.idiag_dst, &remote);
  static int kernel = -1;
  if (kernel < 0) kernel = socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
  return send(kernel, &request, sizeof request, 0) > 0 && recv(kernel, &reply, sizeof reply, MSG_DONTWAIT) == sizeof reply
         && reply.header.nlmsg_type == SOCK_DIAG_BY_FAMILY && reply.body.idiag_state == state && reply.body.idiag_uid == geteuid();
}

static bool is_of_this_user(int socket) {
  union endpoint server = {0}, client = {0};
  if (getsockname(socket, &server.any, &(socklen_t){sizeof server}) != 0) return false;
  if (getpeername(socket, &client.any, &(socklen_t){sizeof client}) != 0) return false;
  // A kernel without socket diagnostics doesn't even find the listener. Ranks must start there, too.
  static bool can_ask;
  can_ask = can_ask || has_socket(server, (union endpoint){0}, TCP_LISTEN);
  return !can_ask || has_socket(client, server, TCP_ESTABLISHED);
}

// MARK: Idle connections

/// Slow connections that have sent something by now.
static struct connection {
  struct connection *next;
  int socket;
} *ready;
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;

static bool await_input(int socket, int timeout_ms) { return poll(&(struct pollfd){socket, POLLIN, 0}, 1, timeout_ms) > 0; }

static void *await_first_message(void *pointer) {
  struct connection *connection = pointer;
  union endpoint server = {0};
  getsockname(connection->socket, &server.any, &(socklen_t){sizeof server});
  while (!await_input(connection->socket, -1)) continue;
  pthread_mutex_lock(&lock);
  connection->next = ready;
  ready = connection;
  pthread_mutex_unlock(&lock);
  // An empty connection makes libpmix call `accept` again.
  int empty = socket(server.any.sa_family, SOCK_STREAM, 0);
  connect(empty, &server.any, sizeof server);
  close(empty);
  return NULL;
}

static void postpone(int socket) {
  pthread_t thread;
  struct connection *connection = malloc(sizeof *connection);
  if (connection == NULL) _exit(1);
  connection->socket = socket;
  if (pthread_create(&thread, NULL, await_first_message, connection) != 0) _exit(1);
  pthread_detach(thread);
}

/// -1: no slow connection is ready.
static int take_ready(void) {
  pthread_mutex_lock(&lock);
  struct connection *connection = ready;
  if (connection != NULL) ready = connection->next;
  pthread_mutex_unlock(&lock);
  int socket = connection == NULL ? -1 : connection->socket;
  free(connection);
  return socket;
}

int accept(int listener, struct sockaddr *address, socklen_t *size) {
  int socket = take_ready();
  if (socket < 0) socket = (int)syscall(SYS_accept4, listener, NULL, NULL, SOCK_CLOEXEC);
  if (socket < 0) return -1;
  bool is_allowed = is_of_this_user(socket);
  if (is_allowed && !await_input(socket, FIRST_MESSAGE_MS)) postpone(socket);
  else if (is_allowed && recv(socket, &(char){0}, 1, MSG_PEEK) == 1 && getpeername(socket, address, size) == 0) return socket;
  else close(socket);
  errno = EAGAIN;
  return -1;
}
