#define _GNU_SOURCE
#include "harness.h"

#include <poll.h>
#include <sanitizer/asan_interface.h>
#include <setjmp.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <unistd.h>

// A piece is shorter than most headers. Long inputs have longer pieces, because each read takes time.
#define PIECE_BYTES 7
#define PIECES_MAX 16

struct span {
  const uint8_t *bytes;
  size_t size;
};

/// libFuzzer also calls the wrapped functions, but only between runs.
static struct {
  bool is_active, guards_buffers;
  size_t piece_bytes, spare_bytes;
  struct span input, guarded;
} run;
static jmp_buf end_of_run;

const char *__asan_default_options(void) { return "detect_leaks=0:handle_abort=1:quarantine_size_mb=16"; }
const char *__ubsan_default_options(void) { return "print_stacktrace=1"; }

// MARK: For fuzzers

void require(bool condition) {
  if (!condition) abort();
}

int input_socket(void) {
  int ends[2];
  require(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends) == 0);
  require(write(ends[1], run.input.bytes, run.input.size) == (ssize_t)run.input.size && shutdown(ends[1], SHUT_WR) == 0);
  return ends[0];
}

char *input_text(void) { return strndup((const char *)run.input.bytes, run.input.size); }

void input_replace(const uint8_t *bytes, size_t size) { run.input = (struct span){bytes, size}; }

void guard_buffers(size_t spare) {
  run.guards_buffers = true;
  run.spare_bytes = spare;
}

void use_bytes(const void *bytes, size_t size) {
  for (size_t i = 0; i < size; i++) (void)((const volatile char *)bytes)[i];
}

void use_text(const char *text) { use_bytes(text, strlen(text) + 1); }

// MARK: The system

int __real_open(const char *path, int flags, int mode);
ssize_t __real_read(int file, void *bytes, size_t size);
ssize_t __real_recv(int file, void *bytes, size_t size, int flags);
int __real_poll(struct pollfd *files, nfds_t count, int timeout);
int __real_unlink(const char *path);
_Noreturn void __real_exit(int code);
_Noreturn void __real__exit(int code);

int __wrap_open(const char *path, int flags, int mode) {
  if (!run.is_active) return __real_open(path, flags, mode);
  int file = memfd_create("input", 0);
  require(pwrite(file, run.input.bytes, run.input.size, 0) == (ssize_t)run.input.size);
  return file;
}

static void lift_guard(void) {
  ASAN_UNPOISON_MEMORY_REGION(run.guarded.bytes, run.guarded.size);
  run.guarded.size = 0;
}

/// The sanitizer itself only checks the part of the buffer that a read fills.
ssize_t __wrap_read(int file, void *bytes, size_t size) {
  if (!run.is_active) return __real_read(file, bytes, size);
  lift_guard();
  if (__asan_region_is_poisoned(bytes, size) != NULL) use_bytes(bytes, size);
  ssize_t count = __real_read(file, bytes, MIN(size, run.piece_bytes));
  size_t used = (size_t)MAX(count, 0) + run.spare_bytes;
  if (run.guards_buffers && used < size) run.guarded = (struct span){(uint8_t *)bytes + used, size - used};
  ASAN_POISON_MEMORY_REGION(run.guarded.bytes, run.guarded.size);
  return count;
}

ssize_t __wrap_recv(int file, void *bytes, size_t size, int flags) {
  if (__asan_region_is_poisoned(bytes, size) != NULL) use_bytes(bytes, size);
  return __real_recv(file, bytes, MIN(size, run.piece_bytes), flags);
}

int __wrap_poll(struct pollfd *files, nfds_t count, int timeout) {
  if (!run.is_active) return __real_poll(files, count, timeout);
  int ready = __real_poll(files, count, 0);
  if (ready == 0) longjmp(end_of_run, 1);
  return ready;
}

int __wrap_unlink(const char *path) { return run.is_active ? 0 : __real_unlink(path); }
int __wrap_kill(pid_t, int) { return 0; }
int __wrap_setpgid(pid_t, pid_t) { return 0; }

void __wrap_exit(int code) {
  if (run.is_active) longjmp(end_of_run, 1);
  __real_exit(code);
}

void __wrap__exit(int code) {
  if (run.is_active) longjmp(end_of_run, 1);
  __real__exit(code);
}

// MARK: Memory

void *__real_realloc(void *memory, size_t size);
void __real_free(void *memory);

/// The results of `realloc` in this run. They include all large buffers, which the programs keep until their end.
static struct {
  void **items;
  size_t count;
} buffers;

static void forget_buffer(const void *memory) {
  for (size_t i = buffers.count; run.is_active && i > 0; i--) {
    if (buffers.items[i - 1] != memory) continue;
    buffers.items[i - 1] = buffers.items[--buffers.count];
    return;
  }
}

void *__wrap_realloc(void *memory, size_t size) {
  forget_buffer(memory);
  void *result = __real_realloc(memory, size);
  if (!run.is_active) return result;
  buffers.items = __real_realloc(buffers.items, (buffers.count + 1) * sizeof *buffers.items);
  return buffers.items[buffers.count++] = result;
}

void __wrap_free(void *memory) {
  forget_buffer(memory);
  __real_free(memory);
}

// MARK: Runs

// The linker defines these for the sections of variables.h, unless a section is empty.
__attribute__((weak)) extern char __start_fuzzed_data[], __stop_fuzzed_data[], __start_fuzzed_bss[], __stop_fuzzed_bss[];

/// The sections include the sanitizer's zones between the variables, so its own `memcpy` would report them.
__attribute__((no_sanitize("address", "undefined"), no_builtin)) static void reset_variables(void) {
  static char *initial;
  size_t size = (size_t)(__stop_fuzzed_data - __start_fuzzed_data);
  if (initial == NULL) {
    initial = malloc(size);
    for (size_t i = 0; i < size; i++) initial[i] = __start_fuzzed_data[i];
  }
  for (size_t i = 0; i < size; i++) __start_fuzzed_data[i] = initial[i];
  for (char *byte = __start_fuzzed_bss; byte < __stop_fuzzed_bss; byte++) *byte = 0;
}

static void run_once(struct span input, size_t piece_bytes) {
  int first_free = dup(STDERR_FILENO);
  close(first_free);
  reset_variables();
  clearenv();
  signal(SIGPIPE, SIG_IGN);
  run = (typeof(run)){.is_active = true, .piece_bytes = piece_bytes, .input = input};
  if (setjmp(end_of_run) == 0) fuzz(input.bytes, input.size);
  run.is_active = false;
  lift_guard();
  while (buffers.count > 0) free(buffers.items[--buffers.count]);
  closefrom(first_free);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size) {
  run_once((struct span){bytes, size}, SIZE_MAX);
  run_once((struct span){bytes, size}, MAX(PIECE_BYTES, size / PIECES_MAX));
  return 0;
}
