# libreeve, the library for clients and frameworks in C.
#
#   make             libreeve.a and libreeve.so
#   make check       the tests, under the address and undefined-behaviour sanitizers
#   make bench       how many offers a second a framework answers
#   make fuzz        FUZZ_SECONDS (20) of libFuzzer over what a master may send
#   make install     PREFIX (/usr/local), DESTDIR
#
# Wants Debian's libgrpc-dev, libprotobuf-dev, libprotobuf-c-dev, libssl-dev, libyaml-dev and protobuf-c-compiler, or as much from
# elsewhere. The tests also need openssl and protobuf-compiler.

include ../../../Tests/Sanitizers/flags.mk
BUILD ?= ../../../.build/libreeve
PREFIX ?= /usr/local
VERSION = 0.2.0
MAJOR = 0

WARNINGS = -Wall -Wextra $(WERROR) -Wconversion -Wshadow -Wstrict-prototypes
CFLAGS ?= -O2 -g
HARDENING = -fstack-protector-strong -fstack-clash-protection -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2
COMMON = -std=c11 -fPIC -fvisibility=hidden -I. -I$(GENERATED) -MMD -MP
LIBRARIES = $(shell pkg-config --libs libprotobuf-c yaml-0.1) -lgrpc -lgpr -lcrypto -pthread

# Made from ../../../proto at each build: what protoc-c makes goes with the version of protobuf-c that it is compiled against,
# and refuses others.
GENERATED = $(BUILD)/generated
PROTO = ../../../proto
# The internal files have the protocol between a task and its node.
PROTOS = $(addprefix reeve/api/v1/,analysis channel common file_service framework_service http job job_service task task_service) \
  reeve/internal/v1/job reeve/internal/v1/task google/protobuf/duration google/protobuf/timestamp
PB_C = $(PROTOS:%=$(GENERATED)/%.pb-c.c)
PB_H = $(PB_C:.c=.h)

SOURCES = client cluster configuration connection file_calls incoming inside job_calls login masters messages method_calls news offers outbox requests session stream tasks unix_socket upload

all: $(BUILD)/libreeve.a $(BUILD)/libreeve.so

# objects(VARIANT, COMPILER, FLAGS): builds everything one way, into a folder of its own.
define objects
$(1)_OBJECTS = $(SOURCES:%=$(BUILD)/$(1)/%.o) $(PROTOS:%=$(BUILD)/$(1)/%.pb-c.o)
$(BUILD)/$(1)/%.pb-c.o: $(GENERATED)/%.pb-c.c
	@mkdir -p $$(@D)
	$(2) $(COMMON) $(3) -c -o $$@ $$<
$(BUILD)/$(1)/%.o: %.c $(PB_H)
	@mkdir -p $$(@D)
	$(2) $(COMMON) $(WARNINGS) $(3) -c -o $$@ $$<
-include $$($(1)_OBJECTS:.o=.d)
endef
$(eval $(call objects,release,$(CC),$(HARDENING) $(CFLAGS)))
# The tests must not find a service on this machine, so they use a socket in their own directory. It may answer slowly.
$(eval $(call objects,checked,$(CC),$(SANITIZE) -DSERVICE_SOCKET='"service.sock"' -DRENEWAL_SECONDS_MAX=30))

# All public files are generated, which checks that protoc-c accepts them.
$(PB_C) $(PB_H) &: $(wildcard $(PROTO)/reeve/api/v1/*.proto) $(addprefix $(PROTO)/reeve/internal/v1/,job.proto task.proto)
	@mkdir -p $(GENERATED)
	protoc-c -I $(PROTO) -I $(shell pkg-config --variable=includedir protobuf) --c_out=$(GENERATED) $^ \
	  $(addprefix google/protobuf/,descriptor.proto duration.proto timestamp.proto)

$(BUILD)/libreeve.a: $(release_OBJECTS)
	rm -f $@
	$(AR) rcs $@ $^

$(BUILD)/libreeve.so: $(release_OBJECTS)
	$(CC) -shared -Wl,-soname,libreeve.so.$(MAJOR) -Wl,-z,defs,-z,relro,-z,now,-z,noexecstack -o $@ $^ $(LIBRARIES)

# MARK: Tests

TESTS = ../../../Tests/Unit/libreeve
TEST_SOURCES = certificates main master story test_demands test_inside test_logins test_nonsense test_offers test_requests test_streams
TEST_OBJECTS = $(TEST_SOURCES:%=$(BUILD)/checked/tests/%.o)
-include $(TEST_OBJECTS:.o=.d)

$(BUILD)/checked/tests/%.o: $(TESTS)/%.c $(PB_H)
	@mkdir -p $(@D)
	$(CC) $(COMMON) $(WARNINGS) $(SANITIZE) -c -o $@ $<

$(BUILD)/check: $(TEST_OBJECTS) $(checked_OBJECTS)
	$(CC) $(SANITIZE) -o $@ $^ $(LIBRARIES) -lssl

check: $(BUILD)/check
	PROTO=$(abspath $(PROTO)) $<

# These need a cluster, so ClusterTests runs them.
$(BUILD)/check-client: $(TESTS)/client.c $(checked_OBJECTS)
	$(CC) $(COMMON) $(WARNINGS) $(SANITIZE) -o $@ $(filter %.c %.o,$^) $(LIBRARIES)

$(BUILD)/example-client: ../../../Examples/api/with_libreeve.c $(checked_OBJECTS)
	$(CC) $(COMMON) $(WARNINGS) $(SANITIZE) -o $@ $(filter %.c %.o,$^) $(LIBRARIES)

$(BUILD)/example-protobuf: ../../../Examples/api/with_protobuf_c.c $(checked_OBJECTS)
	$(CC) $(COMMON) $(WARNINGS) $(SANITIZE) -o $@ $(filter %.c %.o,$^) $(LIBRARIES)

clients: $(addprefix $(BUILD)/,check-client example-client example-protobuf)

$(BUILD)/bench: $(addprefix $(TESTS)/,bench.c certificates.c master.c story.c) $(TESTS)/story.h $(TESTS)/master.h $(BUILD)/libreeve.a
	$(CC) $(COMMON) $(WARNINGS) $(CFLAGS) -o $@ $(filter %.c %.a,$^) $(LIBRARIES)

bench: $(BUILD)/bench
	$<

FUZZED = $(TESTS)/fuzz.c incoming.c messages.c $(PB_C)

$(BUILD)/fuzz: $(FUZZED) incoming.h messages.h reeve.h
	$(CLANG) $(COMMON) $(SANITIZE) -fsanitize=fuzzer -fuse-ld=lld -o $@ $(FUZZED) $(LIBRARIES)

# One message of each kind; what is found beside them stays in the build folder.
SEEDS = $(patsubst $(TESTS)/seeds/%.txt,$(BUILD)/seeds/%,$(wildcard $(TESTS)/seeds/*.txt))
$(BUILD)/seeds/%: $(TESTS)/seeds/%.txt
	@mkdir -p $(@D) $(BUILD)/corpus
	protoc -I $(PROTO) --encode=reeve.api.v1.OpenSessionResponse reeve/api/v1/framework_service.proto <$< >$@

fuzz: $(BUILD)/fuzz $(SEEDS)
	$< $(FUZZ_OPTIONS) -rss_limit_mb=1024 -artifact_prefix=$(BUILD)/ \
	  $(BUILD)/corpus $(BUILD)/seeds

install: all
	install -D -m 644 -t $(DESTDIR)$(PREFIX)/include reeve.h reeve_client.h
	install -D -m 644 $(BUILD)/libreeve.a $(DESTDIR)$(PREFIX)/lib/libreeve.a
	install -D -m 755 $(BUILD)/libreeve.so $(DESTDIR)$(PREFIX)/lib/libreeve.so.$(VERSION)
	ln -sf libreeve.so.$(VERSION) $(DESTDIR)$(PREFIX)/lib/libreeve.so.$(MAJOR)
	ln -sf libreeve.so.$(MAJOR) $(DESTDIR)$(PREFIX)/lib/libreeve.so
	mkdir -p $(DESTDIR)$(PREFIX)/lib/pkgconfig
	sed 's|@VERSION@|$(VERSION)|' reeve.pc.in >$(DESTDIR)$(PREFIX)/lib/pkgconfig/reeve.pc

.PHONY: all bench check clients fuzz install
.SECONDARY:
