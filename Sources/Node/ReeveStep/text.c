#define _GNU_SOURCE
#include "text.h"

#include <stdarg.h>
#include <unistd.h>

#include "failure.h"

void *resized(void *memory, size_t size) {
  void *result = realloc(memory, MAX(size, 1));
  if (result == NULL) fail("out of memory; request more for the task");
  return result;
}

void *zeroed(size_t count, size_t size) { return memset(resized(NULL, count * size), 0, count * size); }

char *formatted(const char *format, ...) {
  char *text;
  va_list arguments;
  va_start(arguments, format);
  if (vasprintf(&text, format, arguments) < 0) fail("out of memory; request more for the task");
  va_end(arguments);
  return text;
}

bool is_equal(const char *text, const char *other) { return strcmp(text, other) == 0; }

bool has_prefix(const char *text, const char *prefix) { return strncmp(text, prefix, strlen(prefix)) == 0; }

bool is_listed(const char *word, const char *list) {
  for (size_t length; *list != 0; list += length + (list[length] != 0)) {
    length = strcspn(list, " ");
    if (length == strlen(word) && has_prefix(list, word)) return true;
  }
  return false;
}

void words_add(struct words *words, const char *word) {
  words->items = resized(words->items, (words->count + 2) * sizeof *words->items);
  words->items[words->count++] = (char *)word;
  words->items[words->count] = NULL;
}

struct words words_split(const char *text, const char *separators) {
  struct words words = {0};
  char *rest = formatted("%s", text);
  for (char *word; (word = strsep(&rest, separators)) != NULL;) {
    if (*word != 0) words_add(&words, word);
  }
  return words;
}

struct words words_unpack(const char *bytes, size_t length) {
  struct buffer copy = {0};
  struct words words = {0};
  buffer_add(&copy, bytes, length);
  for (size_t at = 0; at < length; at += strlen(copy.bytes + at) + 1) words_add(&words, copy.bytes + at);
  return words;
}

void buffer_add(struct buffer *buffer, const void *bytes, size_t length) {
  if (buffer->length + length >= buffer->capacity) {
    buffer->capacity = 2 * buffer->length + length + 1;
    buffer->bytes = resized(buffer->bytes, buffer->capacity);
  }
  if (length > 0) memcpy(buffer->bytes + buffer->length, bytes, length);
  buffer->length += length;
  buffer->bytes[buffer->length] = 0;
}

void buffer_drop(struct buffer *buffer, size_t length) {
  if (length == 0) return;
  buffer->length -= length;
  memmove(buffer->bytes, buffer->bytes + length, buffer->length + 1);
}

void buffer_join(struct buffer *buffer, const char *separator, const char *format, ...) {
  char *text;
  va_list arguments;
  va_start(arguments, format);
  if (vasprintf(&text, format, arguments) < 0) fail("out of memory; request more for the task");
  va_end(arguments);
  if (buffer->length > 0) buffer_add(buffer, separator, strlen(separator));
  buffer_add(buffer, text, strlen(text));
  free(text);
}

struct words all_variables(void) {
  struct words all = {0};
  for (char **each = environ; each != NULL && *each != NULL; each++) words_add(&all, *each);
  return all;
}

const char *variable(const char *name, const char *fallback) {
  const char *value = getenv(name);
  return value != NULL && *value != 0 ? value : fallback;
}

int number_variable(const char *name, int fallback) {
  int number = atoi(variable(name, "0"));
  return number > 0 ? number : fallback;
}
