// Runs a part of a program on one input, as if in a new process.
//
// Static variables, descriptors and the environment are reset for each input. A run also ends when the program exits, or would
// wait in `poll`. Each file that the program opens has the input, and its signals reach no process.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/// Each fuzzer defines this function. It is called twice for each input: reads return all bytes at once, and then in pieces.
void fuzz(const uint8_t *bytes, size_t size);

/// The entry for libFuzzer and replay.c.
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

/// A socket that delivers the input, and then ends.
int input_socket(void);

/// The input as a string.
char *input_text(void);

/// Gives other content to the files that the program opens.
void input_replace(const uint8_t *bytes, size_t size);

/// Forbids access to the part of a buffer that `read` hasn't filled, after `spare` bytes. It must not be on the stack.
///
/// Otherwise a parser could run past its input unnoticed, because such buffers are large.
void guard_buffers(size_t spare);

/// These read all bytes of a result, so that the sanitizer checks them.
void use_bytes(const void *bytes, size_t size);
void use_text(const char *text);

/// Aborts unless the condition holds.
void require(bool condition);
