// The commands of a driver. Each function returns the exit code of the program, or doesn't return.
#pragma once

struct driver {
  const char *name;
  /// Names the program, socket or setting without which `check` must fail, and starts no process. NULL: none is missing.
  const char *(*missing)(void);
  /// Prints the version of the tool in the first line, and `images: no` in another if the driver takes no images.
  int (*check)(void);
  /// Brings an image to the node. The last line of the output is its digest, then optionally a space and its size in bytes.
  int (*fetch)(const char *image);
  /// Runs a task. `image` may be empty. `command` ends with NULL, and may have no other element.
  int (*run)(const char *image, char **command);
  /// Runs another command in the container of `run`, whose variables it gets too. NULL: not supported.
  int (*exec)(char **command);
  /// Removes all remains of an attempt. It succeeds if there are none.
  int (*clean)(const char *attempt);
  /// Prints the attempts of this node that have remains, one in each line. NULL: not supported.
  int (*list)(void);
  /// Prints the bytes on the node's disk that an attempt has written outside its mounts. NULL: it can't write there.
  int (*size)(const char *attempt);
  /// Removes an image. NULL: not supported.
  int (*remove)(const char *image);
  /// Runs before each command. NULL: not needed.
  void (*prepare)(void);
};

extern const struct driver apptainer_driver, bubblewrap_driver, charliecloud_driver;
