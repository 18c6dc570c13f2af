// Plans the file system of a container whose image is a read-only directory.
//
// A mount needs a mount point, which the image may lack. The directory that should contain it is then replaced by a tmpfs,
// into which its entries are bound. Unlike an overlay, this works on old kernels, on NFS and with images of other users.
#pragma once

#include <stdbool.h>
#include <stddef.h>

enum layout_action { LAYOUT_DIRECTORY, LAYOUT_LINK, LAYOUT_TMPFS, LAYOUT_BIND, LAYOUT_BIND_READ_ONLY };

struct layout_step {
  enum layout_action action;
  /// A path of the node, or the content of a link. NULL for the other actions.
  const char *source;
  /// A path in the container. Missing parents must be created.
  const char *target;
};

/// Steps that start from an empty tmpfs.
struct root_layout {
  struct layout_step *steps;
  size_t count;
};

/// The image with a private /tmp and /dev/shm, the task's user, the node's files for name resolution, and the task's mounts.
///
/// /dev, /proc and /sys exist, but the engine must fill them. If `image` is `/`, the home directories and /run are empty.
struct root_layout root_layout_plan(const char *image);
