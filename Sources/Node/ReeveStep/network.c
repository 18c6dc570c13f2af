#define _GNU_SOURCE
#include "network.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/tcp.h>

union endpoint {
  struct sockaddr_in6 v6;
  struct sockaddr_in v4;
  struct sockaddr any;
};

int64_t network_timeout_ms(void) { return number_variable("REEVE_STEP_TIMEOUT", 60) * INT64_C(1000); }

static union endpoint endpoint_of(const char *address, int port) {
  union endpoint endpoint = {.v6 = {.sin6_family = AF_INET6, .sin6_port = htons(port)}};
  if (inet_pton(AF_INET6, address, &endpoint.v6.sin6_addr) == 1) return endpoint;
  endpoint.v4 = (struct sockaddr_in){.sin_family = AF_INET, .sin_port = htons(port)};
  if (inet_pton(AF_INET, address, &endpoint.v4.sin_addr) == 1) return endpoint;
  fail("\"%s\" isn't an IP address; check the address of the agent", address);
}

static void set_option(int socket, int level, int name, int value) { setsockopt(socket, level, name, &value, sizeof value); }

static int open_socket(union endpoint endpoint) {
  int file = socket(endpoint.any.sa_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  if (file < 0) fail("cannot open a socket: %m");
  set_option(file, IPPROTO_TCP, TCP_NODELAY, 1);
  // Firewalls forget idle connections.
  set_option(file, SOL_SOCKET, SO_KEEPALIVE, 1);
  set_option(file, IPPROTO_TCP, TCP_KEEPIDLE, 60);
  return file;
}

static int discard(int socket, int error) {
  close(socket);
  errno = error;
  return -1;
}

int network_listen(const char *address, int port) {
  union endpoint endpoint = endpoint_of(address, port);
  int socket = open_socket(endpoint);
  int result = bind(socket, &endpoint.any, sizeof endpoint);
  if (result != 0 && errno == EADDRNOTAVAIL) {
    // Behind NAT, no interface has the address of the agent.
    endpoint = endpoint_of(endpoint.any.sa_family == AF_INET ? "0.0.0.0" : "::", port);
    result = bind(socket, &endpoint.any, sizeof endpoint);
  }
  return result == 0 && listen(socket, SOMAXCONN) == 0 ? socket : discard(socket, errno);
}

int network_begin_connect(const char *address, int port) {
  union endpoint endpoint = endpoint_of(address, port);
  int socket = open_socket(endpoint);
  return connect(socket, &endpoint.any, sizeof endpoint) == 0 || errno == EINPROGRESS ? socket : discard(socket, errno);
}

int network_error_of(int socket) {
  int error;
  return getsockopt(socket, SOL_SOCKET, SO_ERROR, &error, &(socklen_t){sizeof error}) == 0 ? error : errno;
}

int network_connect(const char *address, int port, int64_t deadline) {
  int socket = network_begin_connect(address, port);
  if (socket < 0) return -1;
  watch(socket, POLLOUT);
  await_events(deadline);
  int error = is_ready(socket) ? network_error_of(socket) : ETIMEDOUT;
  return error == 0 ? socket : discard(socket, error);
}

int network_port_of(int socket) {
  union endpoint endpoint = {0};
  getsockname(socket, &endpoint.any, &(socklen_t){sizeof endpoint});
  return ntohs(endpoint.v4.sin_port);
}

void network_detect_silence(int socket) {
  int interval = (int)MAX(1, network_timeout_ms() / 12000);
  set_option(socket, IPPROTO_TCP, TCP_KEEPIDLE, interval);
  set_option(socket, IPPROTO_TCP, TCP_KEEPINTVL, interval);
  set_option(socket, IPPROTO_TCP, TCP_USER_TIMEOUT, (int)network_timeout_ms());
}

struct interfaces network_interfaces(const char *address) {
  struct interfaces found = {.addresses = ""};
  union endpoint wanted = endpoint_of(address, 0);
  struct ifaddrs *all;
  if (getifaddrs(&all) != 0) return found;
  for (struct ifaddrs *each = all; each != NULL; each = each->ifa_next) {
    const union endpoint *actual = (union endpoint *)each->ifa_addr;
    if (actual == NULL || !(each->ifa_flags & IFF_UP)) continue;
    bool has_family = actual->any.sa_family == wanted.any.sa_family;
    if (actual->any.sa_family == AF_INET6 && has_family && IN6_ARE_ADDR_EQUAL(&actual->v6.sin6_addr, &wanted.v6.sin6_addr)) {
      found.name = formatted("%s", each->ifa_name);
    }
    if (actual->any.sa_family != AF_INET) continue;
    if (!(each->ifa_flags & IFF_LOOPBACK)) found.addresses = formatted("%s %s", inet_ntoa(actual->v4.sin_addr), found.addresses);
    if (!has_family || actual->v4.sin_addr.s_addr != wanted.v4.sin_addr.s_addr) continue;
    in_addr_t mask = ((struct sockaddr_in *)each->ifa_netmask)->sin_addr.s_addr;
    found.name = formatted("%s", each->ifa_name);
    found.subnet = formatted("%s/%d", inet_ntoa((struct in_addr){wanted.v4.sin_addr.s_addr & mask}), __builtin_popcount(mask));
  }
  freeifaddrs(all);
  return found;
}
