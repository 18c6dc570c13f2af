// The index, manifest, configuration and stored settings of an image, a SIF file, and the messages of the tools for images.
#include <stdlib.h>
#include <unistd.h>

#include "ReeveDriver/image_metadata.h"
#include "ReeveDriver/image_store.h"
#include "ReeveDriver/tools.h"
#include "harness.h"
#include "in_process.h"

/// The sanitizer doesn't know the end of a mapping.
void *__wrap_mmap(void *, size_t size, int, int, int file, off_t offset) {
  void *bytes = malloc(size);
  require(pread(file, bytes, size, offset) == (ssize_t)size);
  return bytes;
}

int __wrap_munmap(void *bytes, size_t) {
  free(bytes);
  return 0;
}

void fuzz(const uint8_t *, size_t) {
  use_text(metadata_manifest_digest("index.json"));
  use_text(metadata_configuration_digest("manifest"));
  use_text(metadata_directory("configuration"));
  use_text(metadata_directory_of_sif("image.sif"));
  struct stored_image image = {.directory = ""};
  image_read_settings("image", &image);
  use_text(image.directory);
  use_text(last_line(input_text()));
}
