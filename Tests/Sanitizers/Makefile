# The programs of a node in C, under the address and undefined-behaviour sanitizers.
#
#   make replay            passes the seeds, and damaged copies of them, through each parser
#   make fuzz              runs libFuzzer for FUZZ_SECONDS (20) on each parser
#   make fuzz-http         the same for one parser. To repeat a finding, give its file to $(BUILD)/fuzz/http
#   make programs INTO=DIR builds the programs. They write their reports into DIR/reports

include flags.mk
BUILD ?= ../../.build/sanitizers
NODE = ../../Sources/Node
# With strict arrays, the bounds of the last field in a struct are checked, too.
COMPILE = $(CLANG) $(SANITIZE) -fstrict-flex-arrays=3 -Wall -Wextra -Werror -MMD -MP \
  $(patsubst -I%,-isystem%,$(shell pkg-config --cflags pmix)) -c
LINK = $(CLANG) $(SANITIZE) -fuse-ld=lld -Wl,--as-needed
LIBRARIES = -ljansson -lmbedtls -lmbedx509 -lmbedcrypto $(shell pkg-config --libs pmix)

# MARK: Fuzzers

# The files of the product in each fuzzer, and the functions of other files that the fuzzer replaces with `__wrap_NAME`.
driver = $(addprefix ReeveDriver/,failure text settings tools $(1))
spawn = $(addprefix ReeveSpawn/,buffer log $(1))
step = $(addprefix ReeveStep/,failure link system text gang $(1))
accounts_FILES = $(call driver,accounts)
engine_FILES = $(call driver,engine_api http)
engine_WRAPS = http_connect nanosleep
http_FILES = $(call driver,http)
image_FILES = $(call driver,image_metadata engine_api http image_store)
image_WRAPS = mmap munmap
kubernetes_FILES = $(call driver,kubernetes_api kubernetes_log kubernetes_status http)
passwords_FILES = $(call driver,engine_passwords engine_api http user_rights)
relay_FILES = ReeveRelay/frames ReeveRelay/session
spawn_exits_FILES = $(call spawn,exits ledger recovery reports table)
spawn_frames_FILES = $(call spawn,agent deferred table)
spawn_frames_WRAPS = accept4 epoll_ctl
spawn_processes_FILES = $(call spawn,files process_look victims)
spawn_processes_WRAPS = openat lseek
step_client_FILES = $(call step,step_follow output pmi terminal)
step_handshake_FILES = $(call step)
step_handshake_WRAPS = read_file
step_member_FILES = $(call step,member rendezvous listener probes)
step_member_WRAPS = accept4 link_open link_port_choice write_file fork signals_open descendants_warn descendants_signal
step_runner_FILES = $(call step,runner runner_start environment input terminal)
step_runner_WRAPS = fork chdir umask mkdtemp mkostemp close_files_except signals_open
WRAPS = realloc free open read recv poll unlink kill setpgid exit _exit

FUZZERS = $(basename $(notdir $(wildcard fuzzers/*.c)))
replay: $(FUZZERS:%=replay-%)
fuzz: $(FUZZERS:%=fuzz-%)

FUZZED = $(COMPILE) -fsanitize=fuzzer-no-link -ffunction-sections
$(BUILD)/fuzzed/Reeve%.o: $(NODE)/Reeve%.c variables.h Makefile flags.mk
	@mkdir -p $(@D)
	$(FUZZED) -include variables.h -o $@ $<

$(BUILD)/fuzzed/fuzzers/%.o: fuzzers/%.c variables.h Makefile flags.mk
	@mkdir -p $(@D)
	$(FUZZED) -std=gnu23 -include variables.h -I. -I$(NODE) -o $@ $<

$(BUILD)/fuzzed/%.o: %.c Makefile flags.mk
	@mkdir -p $(@D)
	$(COMPILE) -std=gnu23 -o $@ $<

# Code that a fuzzer can't reach is dropped, so that it needs no further files.
LINK_FUZZER = $(LINK) -Wl,--gc-sections $(patsubst %,-Xlinker --wrap=%,$(WRAPS) $($*_WRAPS)) -o $@ $^ $(LIBRARIES) -lz
.SECONDEXPANSION:
FUZZER_OBJECTS = $$(addprefix $(BUILD)/fuzzed/,$$(addsuffix .o,harness fuzzers/$$* $$($$*_FILES)))

$(BUILD)/replay/%: $(FUZZER_OBJECTS) $(BUILD)/fuzzed/replay.o
	@mkdir -p $(@D)
	$(LINK_FUZZER)

$(BUILD)/fuzz/%: $(FUZZER_OBJECTS)
	@mkdir -p $(@D)
	$(LINK_FUZZER) -fsanitize=fuzzer

$(BUILD)/seeds: seeds.py
	rm -rf $@
	python3 $< $@

replay-%: $(BUILD)/replay/% $(BUILD)/seeds
	$< $(BUILD)/seeds/$*/*

# The programs free few of their strings. So each process of libFuzzer takes only some inputs.
fuzz-%: $(BUILD)/fuzz/% $(BUILD)/seeds
	@mkdir -p $(BUILD)/corpus/$*
	end=$$(($$(date +%s) + $(FUZZ_SECONDS))); while [ $$(date +%s) -lt $$end ]; do \
	  $< $(FUZZ_OPTIONS) -runs=10000 -detect_leaks=0 -close_fd_mask=3 -verbosity=0 -print_funcs=0 -artifact_prefix=$(BUILD)/$*- \
	    $(BUILD)/corpus/$* $(BUILD)/seeds/$* || exit; \
	done

# MARK: Programs

$(BUILD)/whole/%.o: $(NODE)/%.c Makefile flags.mk
	@mkdir -p $(@D)
	$(COMPILE) -o $@ $<

objects = $(patsubst $(NODE)/%.c,$(BUILD)/whole/%.o,$(wildcard $(NODE)/$(1)/*.c))
PROGRAMS = $(addprefix $(INTO)/reeve-,driver pmix relay spawn step)
$(INTO)/reeve-driver: $(call objects,ReeveDriver)
$(INTO)/reeve-pmix: $(call objects,ReevePMIx)
$(INTO)/reeve-relay: $(call objects,ReeveRelay)
$(INTO)/reeve-spawn: $(call objects,ReeveSpawn)
$(INTO)/reeve-step: $(call objects,ReeveStep)
$(PROGRAMS): reports.c
	$(LINK) -DREPORTS='"$(INTO)/reports"' -DSYMBOLIZER='"$(shell $(CLANG) -print-prog-name=llvm-symbolizer)"' \
	  -o $@ $^ $(LIBRARIES)

programs: $(PROGRAMS)

-include $(wildcard $(BUILD)/*/*.d $(BUILD)/*/*/*.d)
.PHONY: fuzz programs replay
.SECONDARY:
