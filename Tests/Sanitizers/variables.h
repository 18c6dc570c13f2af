// Gathers the static variables of the fuzzed code, so that the harness can reset them. The Makefile includes this file.
#pragma clang section data = "fuzzed_data" bss = "fuzzed_bss"
