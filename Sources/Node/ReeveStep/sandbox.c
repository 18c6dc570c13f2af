#define _GNU_SOURCE
#include "sandbox.h"

#include <fnmatch.h>
#include <ftw.h>
#include <search.h>

#include "gang.h"

#define OPEN_DIRECTORIES_MAX 16

static char root[PATH_MAX];
static void *known_versions;
static struct words outputs;
static struct written_file written = {.path = ""};

static int compare_versions(const void *left, const void *right) { return strcmp(left, right); }

static char *version_of(const char *path, const struct stat *status) {
  return formatted("%ld %ld.%ld %s", (long)status->st_size, (long)status->st_mtim.tv_sec, status->st_mtim.tv_nsec, path + strlen(root));
}

static int remember_file(const char *path, const struct stat *status, int type, struct FTW *position) {
  (void)position;
  if (type == FTW_F) tsearch(version_of(path, status), &known_versions, compare_versions);
  return 0;
}

static int check_file(const char *path, const struct stat *status, int type, struct FTW *position) {
  if (type != FTW_F || !S_ISREG(status->st_mode) || position->level == 0) return 0;
  char *version = version_of(path, status);
  bool is_known = tfind(version, &known_versions, compare_versions) != NULL;
  free(version);
  if (is_known) return 0;
  path += strlen(root);
  for (int index = 0; index < outputs.count; index++) {
    written.is_output |= fnmatch(outputs.items[index], path + 1, FNM_PATHNAME | FNM_PERIOD) == 0;
  }
  bool is_cache = strstr(path, "/.") != NULL || strstr(path, "/__pycache__/") != NULL;
  if (written.is_output || (*written.path == 0 && !is_cache)) written.path = formatted("%s", path + 1);
  return written.is_output || (outputs.count == 0 && *written.path != 0);
}

void sandbox_remember(void) {
  if (realpath(gang.members[gang.rank].paths[PATH_SANDBOX], root) == NULL) *root = 0;
  nftw(root, remember_file, OPEN_DIRECTORIES_MAX, FTW_PHYS | FTW_MOUNT);
}

struct written_file sandbox_find_written(const char *patterns) {
  outputs = words_split(patterns, "\n");
  nftw(root, check_file, OPEN_DIRECTORIES_MAX, FTW_PHYS | FTW_MOUNT);
  return written;
}
