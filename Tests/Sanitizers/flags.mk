# The options for all sanitized builds and fuzzers, including those of libreeve.

# Swift's toolchain brings a clang with libFuzzer and C23. Debian's compilers lack one of them.
CLANG ?= $(shell dirname "$$(readlink -f "$$(command -v swift)")")/clang
SANITIZE = -O1 -g -fno-omit-frame-pointer -fsanitize=address,undefined -fno-sanitize-recover=all
FUZZ_SECONDS ?= 20
FUZZ_OPTIONS = -max_total_time=$(FUZZ_SECONDS) -max_len=4096 -timeout=60
