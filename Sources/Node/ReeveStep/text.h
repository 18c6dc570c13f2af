// Strings, lists of them, and byte buffers. Lack of memory is a failure.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define COUNT_OF(array) ((int)(sizeof(array) / sizeof *(array)))

/// A list of strings. Once it has an element, NULL follows the last one.
struct words {
  char **items;
  int count;
};

/// Once a buffer has memory, a zero follows its bytes.
struct buffer {
  char *bytes;
  size_t length, capacity;
};

void *zeroed(size_t count, size_t size);
void *resized(void *memory, size_t size);

char *formatted(const char *format, ...) __attribute__((format(printf, 1, 2)));
bool is_equal(const char *text, const char *other);
bool has_prefix(const char *text, const char *prefix);

/// Whether a list with spaces between its words has this word.
bool is_listed(const char *word, const char *list);

/// Appends `word` without copying it.
void words_add(struct words *words, const char *word);

/// Splits a copy of `text`, without empty parts.
struct words words_split(const char *text, const char *separators);

/// Copies strings that each end with a zero.
struct words words_unpack(const char *bytes, size_t length);

void buffer_add(struct buffer *buffer, const void *bytes, size_t length);
void buffer_drop(struct buffer *buffer, size_t length);

/// Appends a text. The separator comes first, unless the buffer is empty.
void buffer_join(struct buffer *buffer, const char *separator, const char *format, ...) __attribute__((format(printf, 3, 4)));

/// Appends a text and a zero, for `words_unpack`.
#define buffer_pack(buffer, ...) (buffer_join(buffer, "", __VA_ARGS__), buffer_add(buffer, "", 1))

struct words all_variables(void);

/// An empty variable counts as missing.
const char *variable(const char *name, const char *fallback);
int number_variable(const char *name, int fallback);
