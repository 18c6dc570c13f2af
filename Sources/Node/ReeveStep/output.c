#define _GNU_SOURCE
#include "output.h"

#include "gang.h"
#include "layout.h"
#include "terminal.h"

// Longer lines are written in parts, which limits the memory of each rank.
#define LINE_BYTES_MAX (1 << 20)
// Slurm has the same limit for patterns such as %5t.
#define PATTERN_WIDTH_MAX 10

struct destination {
  const char *name;
  int file;
  const struct source *unfinished;  // the writer of the last line, if that has no line break yet
};

struct source {
  struct destination *destination;
  struct buffer pending;
};

static const struct step_options *options;
static struct source *sources;
static struct destination *destinations;
static int destination_count;

static struct source *source_of(int rank, int stream) { return &sources[2 * rank + (stream == STDERR_FILENO)]; }

// MARK: Files

static const char *pattern_value(char letter, int rank) {
  const char *job = variable("SLURM_JOB_ID", "");
  switch (letter) {
    case '%': return "%";
    case 't': return formatted("%d", rank);
    case 'n': return formatted("%d", layout.node_of_rank[rank]);
    case 's': return formatted("%d", layout.id);
    case 'j': return job;
    case 'J': return formatted("%s.%d", job, layout.id);
    case 'A': return variable("SLURM_ARRAY_JOB_ID", job);
    case 'a': return variable("SLURM_ARRAY_TASK_ID", "4294967294");
    case 'x': return variable("SLURM_JOB_NAME", "");
    case 'u': return variable("SLURM_JOB_USER", "");
    case 'N': return gang.members[layout.nodes[layout.node_of_rank[rank]].member].host;
    default: return NULL;
  }
}

/// Replaces Slurm's patterns in a file name. Others stay as they are.
static const char *expand_path(const char *pattern, int rank) {
  if (is_equal(pattern, "none")) return "/dev/null";
  struct buffer path = {0};
  buffer_add(&path, "", 0);
  for (; *pattern != 0; pattern++) {
    const char *letter = pattern + 1 + strspn(pattern + 1, "0123456789");
    const char *value = *pattern == '%' ? pattern_value(*letter, rank) : NULL;
    if (value == NULL) {
      buffer_add(&path, pattern, 1);
      continue;
    }
    int width = strchr("xuN%", *letter) != NULL ? 0 : MIN(atoi(pattern + 1), PATTERN_WIDTH_MAX);
    while (width-- > (int)strcspn(value, ".")) buffer_add(&path, "0", 1);
    buffer_add(&path, value, strlen(value));
    pattern = letter;
  }
  return path.bytes;
}

static struct destination *open_destination(const char *path) {
  for (int index = 0; index < destination_count; index++) {
    if (is_equal(destinations[index].name, path)) return &destinations[index];
  }
  int file = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC | (options->appends ? 0 : O_TRUNC), 0666);
  if (file < 0) fail("%s: %m", path);
  destinations[destination_count] = (struct destination){.name = path, .file = file};
  return &destinations[destination_count++];
}

void output_open(const struct step_options *given) {
  options = given;
  sources = zeroed(2 * layout.size, sizeof *sources);
  destinations = zeroed(2 * layout.size + 2, sizeof *destinations);
  destinations[destination_count++] = (struct destination){.name = "/dev/stdout", .file = STDOUT_FILENO};
  destinations[destination_count++] = (struct destination){.name = "/dev/stderr", .file = STDERR_FILENO};
  const char *patterns[] = {options->output, options->error != NULL ? options->error : options->output};
  for (int index = 0; index < 2 * layout.size; index++) {
    const char *pattern = patterns[index % 2];
    sources[index].destination = pattern == NULL ? &destinations[index % 2] : open_destination(expand_path(pattern, index / 2));
  }
}

int output_file(int rank, int stream) { return source_of(rank, stream)->destination->file; }

// MARK: Lines

static void write_pending(int rank, struct source *source, size_t length) {
  static struct buffer labelled;
  if (length == 0) return;
  struct destination *destination = source->destination;
  const char *bytes = source->pending.bytes;
  char label[16];
  int label_length = snprintf(label, sizeof label, "%d: ", rank);
  labelled.length = 0;
  for (size_t at = 0, count; options->has_labels && at < length; at += count) {
    const char *end = memchr(bytes + at, '\n', length - at);
    count = end != NULL ? (size_t)(end + 1 - bytes) - at : length - at;
    if (destination->unfinished != source && destination->unfinished != NULL) buffer_add(&labelled, "\n", 1);
    if (destination->unfinished != source) buffer_add(&labelled, label, label_length);
    buffer_add(&labelled, bytes + at, count);
    destination->unfinished = end != NULL ? NULL : source;
  }
  if (!write_all(destination->file, options->has_labels ? labelled.bytes : bytes, options->has_labels ? labelled.length : length)) {
    terminal_restore();
    if (errno == EPIPE) end_like(SIGPIPE);
    failure.file = NULL;
    fail("cannot write %s: %m", destination->name);
  }
  buffer_drop(&source->pending, length);
}

void output_write(int rank, int stream, const char *bytes, size_t length) {
  struct source *source = source_of(rank, stream);
  struct buffer *pending = &source->pending;
  buffer_add(pending, bytes, length);
  const char *last_break = memrchr(pending->bytes, '\n', pending->length);
  size_t whole = last_break != NULL ? (size_t)(last_break + 1 - pending->bytes) : 0, rest = pending->length - whole;
  // A progress bar has carriage returns instead of line breaks.
  bool is_due = rest >= LINE_BYTES_MAX || memchr(pending->bytes + whole, '\r', rest) != NULL;
  is_due |= options->is_unbuffered || (layout.size == 1 && !options->has_labels);
  write_pending(rank, source, is_due ? pending->length : whole);
}

void output_flush(int rank) {
  for (int stream = STDOUT_FILENO; stream <= STDERR_FILENO; stream++) {
    struct source *source = source_of(rank, stream);
    bool is_unfinished = source->pending.length > 0 || source->destination->unfinished == source;
    if (options->has_labels && is_unfinished) buffer_add(&source->pending, "\n", 1);
    write_pending(rank, source, source->pending.length);
  }
}
