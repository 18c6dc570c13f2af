#define _GNU_SOURCE
#include "certificates.h"

#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>

#include "master.h"

static int remove_entry(const char *path, const struct stat *status, int kind, struct FTW *position) {
  (void)status;
  (void)kind;
  (void)position;
  return remove(path);
}

void remove_directory(const char *path) { CHECK(nftw(path, remove_entry, 8, FTW_DEPTH | FTW_PHYS) == 0); }

static void read_file(const char *directory, const char *name, const char *ending, char *text, size_t size) {
  char path[128];
  snprintf(path, sizeof path, "%s/%s.%s", directory, name, ending);
  FILE *file = fopen(path, "r");
  CHECK(file != NULL && fread(text, 1, size - 1, file) > 0 && fclose(file) == 0);
}

/// Makes an authority if `issuer` is NULL, and otherwise a certificate for the DNS name `host`.
static void make(struct identity *identity, const char *directory, const char *name, const char *issuer, const char *host) {
  char options[256] = "-addext basicConstraints=critical,CA:TRUE", command[640];
  if (issuer != NULL) {
    snprintf(options, sizeof options, "-CA %s.pem -CAkey %s.key -addext subjectAltName=DNS:%s", issuer, issuer, host);
  }
  snprintf(
      command, sizeof command,
      "cd %s && openssl req -config /dev/null -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 2 "
      "-subj /CN=%s -keyout %s.key -out %s.pem %s 2>/dev/null",
      directory, name, name, name, options);
  CHECK(system(command) == 0);
  read_file(directory, name, "key", identity->key, sizeof identity->key);
  read_file(directory, name, "pem", identity->certificate, sizeof identity->certificate);
}

const struct certificates *certificates(void) {
  static struct certificates all;
  if (*all.authority.key != 0) return &all;
  char directory[] = "/tmp/libreeve-test-XXXXXX";
  CHECK(mkdtemp(directory) != NULL);
  struct identity foreign_authority = {0};
  make(&all.authority, directory, "authority", NULL, NULL);
  make(&all.master, directory, "master", "authority", "reeve");
  make(&all.node, directory, "node", "authority", "node");
  make(&foreign_authority, directory, "foreign-authority", NULL, NULL);
  make(&all.foreign_master, directory, "foreign-master", "foreign-authority", "reeve");
  remove_directory(directory);
  return &all;
}
