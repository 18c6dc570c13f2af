#define _GNU_SOURCE
#include "devices.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/bpf.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "files.h"

#define MINOR_BITS 20
// The lower bits of `access_type` have the type of the device.
#define ACCESS_SHIFT 16

bool devices_are_equal(const struct devices *first, const struct devices *second) {
  return first->count == second->count && memcmp(first->numbers, second->numbers, first->count * sizeof(uint32_t)) == 0;
}

// MARK: Version 1

static bool write_rules(const struct hierarchy *hierarchy, const char *group, const struct devices *denied) {
  for (uint32_t i = 0; i < denied->count; i++) {
    char rule[32];
    snprintf(rule, sizeof rule, "c %u:%u rw", denied->numbers[i] >> MINOR_BITS, denied->numbers[i] % (1u << MINOR_BITS));
    if (!hierarchy_write(hierarchy, group, "devices.deny", rule)) return false;
  }
  return true;
}

/// Other groups list the allowed devices. The kernel then accepts a rule against a part of an entry, but ignores it.
static bool allows_by_default(const struct hierarchy *hierarchy) {
  char list[16];
  read_file(hierarchy->place, "devices.list", list, sizeof list);
  errno = ENOTSUP;
  return list[0] == 'a';
}

// MARK: Version 2

enum { RESULT = BPF_REG_0, REQUEST, ACCESS, NUMBER, MINOR };

#define LOAD(to, field) {BPF_LDX | BPF_MEM | BPF_W, to, REQUEST, offsetof(struct bpf_cgroup_dev_ctx, field), 0}
#define RETURN(allows) {BPF_ALU | BPF_MOV | BPF_K, RESULT, 0, 0, allows}, {BPF_JMP | BPF_EXIT, 0, 0, 0, 0}
#define ALLOW_UNLESS(bits) {BPF_JMP | BPF_JSET | BPF_K, ACCESS, 0, 2, bits}, RETURN(true)

static const struct bpf_insn prologue[] = {
    LOAD(ACCESS, access_type),
    ALLOW_UNLESS(BPF_DEVCG_DEV_CHAR),
    ALLOW_UNLESS((BPF_DEVCG_ACC_READ | BPF_DEVCG_ACC_WRITE) << ACCESS_SHIFT),
    LOAD(NUMBER, major),
    LOAD(MINOR, minor),
    {BPF_ALU | BPF_LSH | BPF_K, NUMBER, 0, 0, MINOR_BITS},
    {BPF_ALU | BPF_OR | BPF_X, NUMBER, MINOR, 0, 0},
};
static const struct bpf_insn epilogue[] = {RETURN(true), RETURN(false)};

/// Returns the descriptor of a program that jumps to its last RETURN for each of the devices.
static int load_program(const struct devices *denied) {
  struct bpf_insn code[(sizeof prologue + sizeof epilogue) / sizeof *prologue + DEVICES_MAX];
  struct bpf_insn *end = mempcpy(code, prologue, sizeof prologue);
  for (uint32_t i = 0; i < denied->count; i++) {
    *end++ = (struct bpf_insn){BPF_JMP | BPF_JEQ | BPF_K, NUMBER, 0, (int16_t)(denied->count - i + 1), (int32_t)denied->numbers[i]};
  }
  end = mempcpy(end, epilogue, sizeof epilogue);
  union bpf_attr request;
  memset(&request, 0, sizeof request);
  request.prog_type = BPF_PROG_TYPE_CGROUP_DEVICE;
  request.insns = (uintptr_t)code;
  request.insn_cnt = (uint32_t)(end - code);
  request.license = (uintptr_t)"";
  // Before Linux 5.11, programs count as locked memory. Tasks must not inherit the higher limit.
  struct rlimit usual;
  bool is_raised = prlimit(0, RLIMIT_MEMLOCK, &(struct rlimit){RLIM_INFINITY, RLIM_INFINITY}, &usual) == 0;
  int program = (int)syscall(SYS_bpf, BPF_PROG_LOAD, &request, sizeof request);
  if (is_raised) setrlimit(RLIMIT_MEMLOCK, &usual);
  return program;
}

static bool attach_program(const struct hierarchy *hierarchy, const char *group, const struct devices *denied) {
  int program = load_program(denied);
  if (program < 0) return false;
  int directory = hierarchy_open(hierarchy, group, ".", O_RDONLY);
  union bpf_attr request;
  memset(&request, 0, sizeof request);
  request.target_fd = (uint32_t)directory;
  request.attach_bpf_fd = (uint32_t)program;
  request.attach_type = BPF_CGROUP_DEVICE;
  // A container in a subgroup can add its own program, but can't replace this one.
  request.attach_flags = BPF_F_ALLOW_MULTI;
  bool done = directory >= 0 && syscall(SYS_bpf, BPF_PROG_ATTACH, &request, sizeof request) == 0;
  if (directory >= 0) close(directory);
  close(program);
  return done;
}

// MARK: Both versions

static bool deny_in(const struct hierarchy *hierarchy, const char *group, const struct devices *denied) {
  return (hierarchy->is_unified ? attach_program : write_rules)(hierarchy, group, denied);
}

bool devices_probe(const struct hierarchy *hierarchy, const char *group) {
  return (hierarchy->is_unified || allows_by_default(hierarchy)) && deny_in(hierarchy, group, &(struct devices){1, {1}});
}

bool devices_deny(const char *group, const struct devices *denied) {
  if (denied->count == 0) return true;
  const struct hierarchy *hierarchy = hierarchy_of(CONTROL_DEVICES);
  errno = ENOTSUP;
  return hierarchy != NULL && deny_in(hierarchy, group, denied);
}
