#define _GNU_SOURCE
#include "text.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "failure.h"

void *resized(void *memory, size_t size) {
  void *result = realloc(memory, size > 0 ? size : 1);
  if (result == NULL) fail(REASON_DRIVER, "the driver is out of memory");
  return result;
}

char *formatted(const char *format, ...) {
  char *text;
  va_list arguments;
  va_start(arguments, format);
  int length = vasprintf(&text, format, arguments);
  va_end(arguments);
  if (length < 0) fail(REASON_DRIVER, "the driver is out of memory");
  return text;
}

bool has_prefix(const char *text, const char *prefix) { return strncmp(text, prefix, strlen(prefix)) == 0; }

void words_add(struct words *words, const char *word) {
  words->items = resized(words->items, (words->count + 2) * sizeof *words->items);
  words->items[words->count++] = (char *)word;
  words->items[words->count] = NULL;
}

void words_add_all(struct words *words, char *const *more) {
  for (; more != NULL && *more != NULL; more++) words_add(words, *more);
}

struct words words_split(const char *text, const char *separators) {
  struct words words = {0};
  char *rest = formatted("%s", text);
  for (char *word; (word = strsep(&rest, separators)) != NULL;) {
    if (*word != 0) words_add(&words, word);
  }
  return words;
}
