// Strings and lists of them. The program is short-lived, so callers needn't free the results. Lack of memory is a failure.
#pragma once

#include <stdbool.h>
#include <stddef.h>

/// A list of strings. Once it has an element, NULL follows the last one, as `execve` expects.
struct words {
  char **items;
  size_t count;
};

/// Like `realloc`.
void *resized(void *memory, size_t size);

/// Like `sprintf`, into new memory.
char *formatted(const char *format, ...) __attribute__((format(printf, 1, 2)));

bool has_prefix(const char *text, const char *prefix);

/// Appends `word` without copying it.
void words_add(struct words *words, const char *word);

/// Appends all elements of a list that ends with NULL. `more` may be NULL.
void words_add_all(struct words *words, char *const *more);

/// Splits a copy of `text` at each of the `separators`. Empty parts are left out.
struct words words_split(const char *text, const char *separators);
