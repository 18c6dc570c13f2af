#define _GNU_SOURCE
#include "masters.h"

#include <grpc/support/alloc.h>
#include <grpc/support/string_util.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

// Former masters are kept up to this number of addresses, because they may only be down for a while.
#define LEARNED_MAX 8

static bool is_loopback(const char *address) { return strncmp(address, "127.", 4) == 0 || strncmp(address, "[::1]", 5) == 0; }

static bool has_address(const struct cluster *cluster, const char *address) {
  for (size_t i = 0; i < cluster->address_count; i++) {
    if (strcmp(cluster->addresses[i], address) == 0) return true;
  }
  return false;
}

/// Appends the new addresses of a comma-separated list, up to a total of `limit`.
static void add_addresses(struct cluster *cluster, const char *list, size_t limit) {
  char *copy = gpr_strdup(list), *rest = copy;
  for (char *address; cluster->address_count < limit && (address = strsep(&rest, ",")) != NULL;) {
    if (*address == 0 || has_address(cluster, address)) continue;
    cluster->addresses = gpr_realloc(cluster->addresses, (cluster->address_count + 1) * sizeof *cluster->addresses);
    cluster->addresses[cluster->address_count++] = gpr_strdup(address);
  }
  gpr_free(copy);
}

/// Creates directories only inside this user's own, because `sudo` may keep another user's home.
static bool make_parent(const char *path) {
  char *parent = gpr_strdup(path), *slash = strrchr(parent, '/');
  bool is_own = false;
  if (slash != NULL) {
    *slash = 0;
    struct stat status;
    is_own = stat(parent, &status) == 0 ? status.st_uid == geteuid() : make_parent(parent) && mkdir(parent, 0700) == 0;
  }
  gpr_free(parent);
  return is_own;
}

/// If the file can't be written, the next process starts with the given addresses.
static void store(const char *path, const char *list) {
  if (!make_parent(path)) return;
  char *temporary;
  gpr_asprintf(&temporary, "%s.%d", path, (int)gettid());
  FILE *file = fopen(temporary, "we");
  if (file != NULL) {
    bool is_written = fprintf(file, "%s\n", list) > 0;
    if (fclose(file) != 0 || !is_written || rename(temporary, path) != 0) unlink(temporary);
  }
  gpr_free(temporary);
}

static void add_reachable(struct cluster *learned, const struct cluster *known, const char *announced) {
  struct cluster masters = {0};
  add_addresses(&masters, announced, SIZE_MAX);
  // Behind a tunnel or on another machine, a master's loopback address leads to the wrong place.
  bool is_local = false;
  for (size_t i = 0; i < masters.address_count; i++) {
    is_local |= is_loopback(masters.addresses[i]) && has_address(known, masters.addresses[i]);
  }
  for (size_t i = 0; i < masters.address_count; i++) {
    if (is_local || !is_loopback(masters.addresses[i])) add_addresses(learned, masters.addresses[i], LEARNED_MAX);
  }
  cluster_free(&masters);
}

bool masters_learn(struct cluster *cluster, const char *current, const char *announced) {
  if (announced == NULL || (cluster->announced != NULL && strcmp(announced, cluster->announced) == 0)) return false;
  gpr_free(cluster->announced);
  cluster->announced = gpr_strdup(announced);
  char *before = cluster_list_addresses(cluster);
  struct cluster learned = {0};
  add_addresses(&learned, current, LEARNED_MAX);
  add_reachable(&learned, cluster, announced);
  add_addresses(&learned, before, LEARNED_MAX);
  add_addresses(&learned, cluster->given, SIZE_MAX);
  cluster_take_addresses(cluster, &learned);
  char *after = cluster_list_addresses(cluster);
  if (cluster->learned_file != NULL && strcmp(before, after) != 0) store(cluster->learned_file, after);
  gpr_free(before);
  gpr_free(after);
  return true;
}
