// TCP sockets and the interfaces of this host. Addresses are numeric, because a static program can't use all name services.
#pragma once

#include "system.h"

/// The time after which a silent host is unreachable.
int64_t network_timeout_ms(void);

/// These return -1 and set `errno` if they fail. Port 0 is any free one.
int network_listen(const char *address, int port);
int network_connect(const char *address, int port, int64_t deadline);
int network_begin_connect(const char *address, int port);

/// The result of `network_begin_connect`, once the socket is writable. 0: it is connected.
int network_error_of(int socket);

int network_port_of(int socket);

/// Has the kernel close a connection to a silent host. A process that is only slow or suspended keeps it.
void network_detect_silence(int socket);

struct interfaces {
  const char *name, *subnet;  // the interface with the given address. NULL: none, or no IPv4
  const char *addresses;      // all IPv4 addresses but loopback, with spaces between them
};

struct interfaces network_interfaces(const char *address);
