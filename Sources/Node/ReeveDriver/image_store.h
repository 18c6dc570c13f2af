// Images as directories: paths of the node, and images of registries that are unpacked into the user's cache.
//
// CACHE/DRIVER/NAME/ has a directory for each digest of a name, and the link `current` to the newest one. A version is
// built as `partial` under a lock and then renamed, so that tasks never see half an image.
#pragma once

#include "text.h"

struct image_store {
  const char *driver;
  /// Whether a path may also be a file of the Singularity Image Format.
  bool takes_sif;
  /// Asks the registry for the digest of a name. NULL: only `pull` can find it.
  char *(*look_up)(const char *name);
  /// Unpacks the image into `directory`/rootfs, and returns its digest. `digest` is the result of `look_up`, or NULL.
  char *(*pull)(const char *name, const char *digest, const char *directory);
};

struct stored_image {
  /// A directory or a SIF file.
  const char *root;
  /// The image's variables as `NAME=value`, and its own command. Both may be empty.
  struct words variables, command;
  /// The working directory of that command. NULL: none.
  const char *directory;
};

/// The verb `fetch`.
int image_fetch(const struct image_store *store, const char *image);

/// The verb `remove`. It never removes a path of the node, and fails while a task uses the image.
int image_remove(const struct image_store *store, const char *image);

/// Finds the image of a task, and keeps it from being removed until this process ends.
struct stored_image image_open(const struct image_store *store, const char *image);

/// Adds the variables, the command and its directory that `pull` has stored in `directory`, if there are any.
void image_read_settings(const char *directory, struct stored_image *image);

/// Starts the image's own command in its working directory. Call it before the mounts are read.
void image_choose_directory(const struct stored_image *image, char *const *given_command);

/// The user's file with passwords for registries. NULL: the user has none.
char *image_passwords(void);

// A store that uses skopeo and umoci.

/// The kinds of images that such a store takes on this node, for the verb `check`.
const char *skopeo_image_kinds(void);
char *skopeo_look_up(const char *name);
char *skopeo_pull(const char *name, const char *digest, const char *directory);
