// The first process in an engine's container. It is this program, mounted into the image.
//
// It talks to the driver over a mounted socket, and never through the engine. So a task writes output, gets signals and
// reports its end while the engine is down. There are two connections, in this order:
//
// 1. The first process receives signals (see relay.h), and sends an `entrypoint_end` after the command. It exits when the
//    driver closes the connection or is killed. The kernel then kills all other processes of the container.
// 2. Its child receives the standard streams and the command, and becomes the command. That closes the connection. If the child
//    can't enter the working directory or start the program, it sends a `report`.
#pragma once

#include <sys/resource.h>

#define ENTRYPOINT_DIRECTORY "/.reeve-driver"
#define ENTRYPOINT_PROGRAM ENTRYPOINT_DIRECTORY "/entrypoint"
#define ENTRYPOINT_SOCKET ENTRYPOINT_DIRECTORY "/socket"
#define ENTRYPOINT_OPTION "--entrypoint"

struct entrypoint_end {
  int status;          // the wait status of the command
  struct rusage used;  // by all its processes
};

/// The main function inside the container.
int entrypoint_main(void);
