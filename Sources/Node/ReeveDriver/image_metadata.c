#define _GNU_SOURCE
#include "image_metadata.h"

#include <fcntl.h>
#include <jansson.h>
#include <stdint.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "engine_api.h"
#include "unprivileged.h"

// Offsets in the header of a SIF file, and in each of its descriptors.
enum { SIF_COUNT = 88, SIF_DESCRIPTORS = 96, SIF_HEADER_BYTES = 104, SIF_OFFSET = 17, SIF_NAME = 73, SIF_DESCRIPTOR_BYTES = 585 };

struct mapped_file {
  char *bytes;
  size_t size;
};

/// The file is mapped, because a SIF file has gigabytes.
static const char *parse_file(unprivileged_parser *parse, const char *path) {
  int file = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
  if (file < 0) return "";
  struct stat status;
  struct mapped_file mapped = {.size = fstat(file, &status) == 0 ? (size_t)status.st_size : 0};
  mapped.bytes = mmap(NULL, mapped.size, PROT_READ, MAP_PRIVATE, file, 0);
  close(file);
  if (mapped.bytes == MAP_FAILED) return "";
  const char *answer = parse_unprivileged(parse, &mapped, path);
  munmap(mapped.bytes, mapped.size);
  return answer;
}

/// NULL: no JSON value starts there.
static json_t *value_at(const struct mapped_file *file, uint64_t offset) {
  return offset < file->size ? json_loadb(file->bytes + offset, file->size - offset, JSON_DISABLE_EOF_CHECK, NULL) : NULL;
}

static uint64_t number_at(const struct mapped_file *file, uint64_t offset) {
  uint64_t number;
  memcpy(&number, file->bytes + offset, sizeof number);
  return number;
}

static const char *manifest_digest(const void *index) {
  return engine_text(json_array_get(json_object_get(value_at(index, 0), "manifests"), 0), "digest");
}

static const char *configuration_digest(const void *manifest) {
  return engine_text(json_object_get(value_at(manifest, 0), "config"), "digest");
}

static const char *directory_of_configuration(const void *configuration) {
  return engine_text(json_object_get(value_at(configuration, 0), "config"), "WorkingDir");
}

static const char *directory_of_sif(const void *input) {
  static const char name[] = "oci-config.json";
  const struct mapped_file *sif = input;
  if (sif->size < SIF_HEADER_BYTES) return "";
  uint64_t count = number_at(sif, SIF_COUNT), start = number_at(sif, SIF_DESCRIPTORS);
  for (; count > 0 && start < sif->size && sif->size - start >= SIF_DESCRIPTOR_BYTES; count--, start += SIF_DESCRIPTOR_BYTES) {
    if (memcmp(sif->bytes + start + SIF_NAME, name, sizeof name) != 0) continue;
    return engine_text(value_at(sif, number_at(sif, start + SIF_OFFSET)), "WorkingDir");
  }
  return "";
}

const char *metadata_manifest_digest(const char *index_path) { return parse_file(manifest_digest, index_path); }
const char *metadata_configuration_digest(const char *manifest_path) { return parse_file(configuration_digest, manifest_path); }
const char *metadata_directory(const char *configuration_path) { return parse_file(directory_of_configuration, configuration_path); }
const char *metadata_directory_of_sif(const char *path) { return parse_file(directory_of_sif, path); }
