// The members of the task. A member stores them in its directory, where its clients read them.
#pragma once

#include "system.h"

/// The directories whose paths differ between members.
enum { PATH_SANDBOX, PATH_STEP, PATH_TEMPORARY, PATH_COUNT };

struct member {
  const char *host, *address;  // NULL: it hasn't joined yet
  const char *aliases, *all_addresses;
  const char *paths[PATH_COUNT];
  const char *name;  // of the node in Reeve
  int port, cpus;
};

extern struct gang {
  struct member *members;
  int count, rank;
} gang;

/// The path of a file in the directory of this member.
char *gang_file(const char *name);

/// Begins a gang of which only this member is known.
void gang_create(int rank, int count);

/// Reads the stored members. A task without a step server is a gang of one.
void gang_load(void);

/// Tells the clients of this member that the command has ended, before the other members kill their runners.
void gang_mark_end(void);

bool gang_has_ended(void);

void gang_pack(int rank, struct buffer *descriptions);

/// Adds the described members, and returns the rank of the last.
int gang_unpack(const char *bytes, size_t length);

bool member_has_name(int rank, const char *name);

/// The lowest rank on the host of a member.
int first_on_host(int rank);

/// Replaces the directories of another member in a text by those of this one.
char *translate_paths(const char *text, int origin);
