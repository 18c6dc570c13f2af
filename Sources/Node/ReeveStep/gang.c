#define _GNU_SOURCE
#include "gang.h"

#include <ctype.h>

#define DESCRIPTION_WORDS (8 + PATH_COUNT)

struct gang gang;

char *gang_file(const char *name) { return formatted("%s/%s", variable("REEVE_STEP_DIRECTORY", ""), name); }

void gang_create(int rank, int count) {
  if (rank >= count) fail("REEVE_NODE_RANK=%d is invalid for %d nodes; leave this variable unchanged", rank, count);
  gang = (struct gang){zeroed(count, sizeof *gang.members), count, rank};
  char name[HOST_NAME_MAX + 1] = "";
  gethostname(name, HOST_NAME_MAX);
  struct member *self = &gang.members[rank];
  self->address = variable("REEVE_STEP_ADDRESS", "127.0.0.1");
  self->host = variable("REEVE_STEP_HOST", count == 1 ? variable("SLURMD_NODENAME", self->address) : self->address);
  // Launchers tell nodes apart by their hosts, and all loopback addresses reach this machine.
  if (rank > 0 && is_equal(self->address, "127.0.0.1")) self->host = formatted("127.0.%d.%d", (rank + 1) / 256, (rank + 1) % 256);
  self->name = variable("REEVE_NODE", self->host);
  self->aliases = formatted("%s %.*s %s", name, (int)strcspn(name, "."), name, variable("REEVE_NODE", ""));
  self->all_addresses = "";
  self->cpus = number_variable("SLURM_CPUS_ON_NODE", number_variable("REEVE_CPUS", 0));
  self->paths[PATH_SANDBOX] = variable("REEVE_SANDBOX", "");
  self->paths[PATH_STEP] = variable("REEVE_STEP_DIRECTORY", "");
  self->paths[PATH_TEMPORARY] = variable("TMPDIR", "");
}

void gang_load(void) {
  if (variable("REEVE_STEP_DIRECTORY", NULL) == NULL) {
    int count = number_variable("SLURM_JOB_NUM_NODES", 1);
    if (count > 1) fail("the job has %d nodes, but REEVE_STEP_DIRECTORY isn't set; keep the variables of Reeve", count);
    gang_create(0, 1);
    return;
  }
  gang_create(number_variable("REEVE_NODE_RANK", 0), number_variable("REEVE_NODE_COUNT", 1));
  struct buffer stored = read_file(gang_file("members"));
  if (gang_unpack(stored.bytes, stored.length) != gang.count - 1) fail("REEVE_NODE_COUNT is wrong; leave it unchanged");
}

void gang_mark_end(void) {
  int file = open(gang_file("ended"), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
  close_file(&file);
}

bool gang_has_ended(void) { return gang.count > 1 && access(gang_file("ended"), F_OK) == 0; }

void gang_pack(int rank, struct buffer *descriptions) {
  const struct member *member = &gang.members[rank];
  int numbers[] = {rank, member->port, member->cpus};
  const char *texts[] = {member->host, member->address, member->aliases, member->all_addresses};
  for (int index = 0; index < COUNT_OF(numbers); index++) buffer_pack(descriptions, "%d", numbers[index]);
  for (int index = 0; index < COUNT_OF(texts); index++) buffer_pack(descriptions, "%s", texts[index]);
  for (int index = 0; index < PATH_COUNT; index++) buffer_pack(descriptions, "%s", member->paths[index]);
  buffer_pack(descriptions, "%s", member->name);
}

int gang_unpack(const char *bytes, size_t length) {
  struct words words = words_unpack(bytes, length);
  if (words.count == 0 || words.count % DESCRIPTION_WORDS != 0) fail("the list of nodes is damaged; retry the task");
  int rank = 0;
  for (char **word = words.items; *word != NULL; word += DESCRIPTION_WORDS) {
    rank = atoi(word[0]);
    if (rank < 0 || rank >= gang.count) fail("REEVE_NODE_COUNT is wrong; leave it unchanged");
    gang.members[rank] =
        (struct member){word[3], word[4], word[5], word[6], {word[7], word[8], word[9]}, word[10], atoi(word[1]), atoi(word[2])};
  }
  return rank;
}

bool member_has_name(int rank, const char *name) {
  const struct member *member = &gang.members[rank];
  // On one machine, the host of the first member is also an address or alias of the others.
  if (is_equal(name, gang.members[0].host)) return is_equal(name, member->host);
  // Open MPI leaves out the domain.
  bool is_short_name = isalpha((unsigned char)*name) && has_prefix(member->host, name) && member->host[strlen(name)] == '.';
  return is_equal(name, member->host) || is_equal(name, member->address) || is_short_name || is_listed(name, member->aliases);
}

int first_on_host(int rank) {
  int first = 0;
  while (!is_equal(gang.members[first].host, gang.members[rank].host)) first++;
  return first;
}

char *translate_paths(const char *text, int origin) {
  struct buffer result = {0};
  buffer_add(&result, "", 0);
  while (*text != 0) {
    const char *replacement = NULL;
    size_t longest = 1;
    for (int kind = 0; kind < PATH_COUNT && *text == '/'; kind++) {
      const char *path = gang.members[origin].paths[kind];
      size_t length = strlen(path);
      if (length <= longest || !has_prefix(text, path) || isalnum((unsigned char)text[length])) continue;
      replacement = gang.members[gang.rank].paths[kind];
      longest = length;
    }
    buffer_add(&result, replacement != NULL ? replacement : text, replacement != NULL ? strlen(replacement) : 1);
    text += longest;
  }
  return result.bytes;
}
