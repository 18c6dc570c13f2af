// Certificates like those of a cluster (ECDSA P-256), made by the program openssl.
#pragma once

struct identity {
  char key[1024], certificate[2048];  // PEM
};

struct certificates {
  struct identity authority, master;
  struct identity node;            // from the same authority, without the name `reeve`
  struct identity foreign_master;  // from another authority
};

/// Makes the certificates on the first call.
const struct certificates *certificates(void);
/// Removes a directory with its contents.
void remove_directory(const char *path);
