#define _GNU_SOURCE
#include "launch.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/futex.h>
#include <linux/keyctl.h>
#include <linux/mount.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "hierarchies.h"
#include "log.h"
#include "system.h"

#define STACK_SIZE (16u << 10)
#define BLOCK_SIZE (64u << 10)
#define LAUNCHING_MAX 64
// A child that needs longer waits for a file system, and no longer counts towards LAUNCHING_MAX.
#define LAUNCHING_MAX_MS 100
#define DEFAULT_PATH "/usr/local/bin:/usr/bin:/bin"

/// The memory that a child needs until execve: a stack and the arguments for execve.
/// The mapping is shared, so that the supervisor sees `error` after both clone and fork.
struct launch {
  struct launch *next;    // next in `under_way` or `spare`
  struct launch **owner;  // the task's pointer to this launch; NULL once the task is done with it
  size_t size;
  pid_t on_its_way;       // cleared by the kernel when the child has left this memory
  uint64_t started_ms;
  bool collected;         // it has been removed from `under_way`
  int error;
  uint8_t step;
  struct surroundings around;
  const char *search_path;  // NULL: the program is given by its path
  const char *work;       // absolute path of the slot's `work`
  const char *directory;  // path of the working directory; NULL: the slot's `work`
  char *output_file, *error_file;  // NULL: the slot's
  bool appends;
  uint32_t umask_plus_one;
  char **arguments, **environment;
  char *strings;
};

static struct launch *spare, *under_way;
static char node_directory[PATH_BYTES_MAX];
static int null_file;
static bool plainly;
static struct rlimit files_limit;

void launch_prepare(bool fork_plainly) {
  plainly = fork_plainly;
  if (getcwd(node_directory, sizeof node_directory) == NULL) die("cannot find the node's directory: %s", strerror(errno));
  null_file = open("/dev/null", O_RDONLY | O_CLOEXEC);
  if (null_file < 0) die("cannot open /dev/null: %s", strerror(errno));
  if (getrlimit(RLIMIT_NOFILE, &files_limit) != 0) die("getrlimit: %s", strerror(errno));
  struct rlimit raised = {files_limit.rlim_max, files_limit.rlim_max};
  if (setrlimit(RLIMIT_NOFILE, &raised) != 0) note("cannot raise the limit of open files: %s", strerror(errno));
}

static void block_return(struct launch *l) {
  if (l->size > BLOCK_SIZE) {
    munmap(l, l->size);
    return;
  }
  l->next = spare;
  spare = l;
}

static bool has_left(const struct launch *l) { return __atomic_load_n(&l->on_its_way, __ATOMIC_ACQUIRE) == 0; }

/// Reclaims the blocks that children no longer use. A block with an error stays with its task.
/// Returns the number of recent launches that are still under way.
static int collect(void) {
  uint64_t now = boot_ms();
  int launching = 0;
  struct launch **link = &under_way;
  while (*link != NULL) {
    struct launch *l = *link;
    if (!has_left(l)) {
      launching += now - l->started_ms < LAUNCHING_MAX_MS;
      link = &l->next;
      continue;
    }
    *link = l->next;
    l->collected = true;
    if (l->owner != NULL && l->error != 0) continue;
    if (l->owner != NULL) *l->owner = NULL;
    block_return(l);
  }
  return launching;
}

static struct launch *block_take(size_t size) {
  // Limit concurrent launches, because more of them gain nothing.
  while (collect() >= LAUNCHING_MAX) {
    struct timespec patience = {.tv_nsec = 5000000};
    pid_t seen = __atomic_load_n(&under_way->on_its_way, __ATOMIC_ACQUIRE);
    if (seen != 0) syscall(SYS_futex, &under_way->on_its_way, FUTEX_WAIT, seen, &patience, NULL, 0);
  }
  if (size <= BLOCK_SIZE && spare != NULL) {
    struct launch *l = spare;
    spare = l->next;
    memset(l, 0, sizeof *l);
    l->size = BLOCK_SIZE;
    return l;
  }
  size = size <= BLOCK_SIZE ? BLOCK_SIZE : (size + 4095) & ~(size_t)4095;
  struct launch *l = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  if (l == MAP_FAILED) return NULL;
  l->size = size;
  return l;
}

static char **copy_strings(struct launch *l, struct reader items, uint32_t count, char **array) {
  for (uint32_t i = 0; i < count; i++) {
    struct text text = take_name(&items, FRAME_MAX);
    array[i] = l->strings;
    memcpy(l->strings, text.bytes, text.length);
    l->strings[text.length] = 0;
    l->strings += text.length + 1;
  }
  array[count] = NULL;
  return array + count + 1;
}

static char *copy_text(struct launch *l, struct text text) {
  if (text.length == 0) return NULL;
  char *copy = l->strings;
  memcpy(copy, text.bytes, text.length);
  copy[text.length] = 0;
  l->strings += text.length + 1;
  return copy;
}

static const char *copy_work_path(struct launch *l, struct text slot) {
  char *copy = l->strings;
  l->strings += sprintf(copy, "%s/%.*s/work", slot.bytes[0] == '/' ? "" : node_directory, (int)slot.length, slot.bytes) + 1;
  return copy;
}

static const char *path_of(char *const *environment) {
  for (; *environment != NULL; environment++) {
    if (strncmp(*environment, "PATH=", 5) == 0) return *environment + 5;
  }
  return DEFAULT_PATH;
}

static void child_fail(struct launch *l, long result, uint8_t step) {
  if (result >= 0) return;
  l->step = step;
  __atomic_store_n(&l->error, (int)-result, __ATOMIC_RELEASE);
  for (;;) bare_call(SYS_exit_group, 127, 0, 0, 0, 0);
}

/// Closes the supervisor's descriptors, and joins the control group in every hierarchy.
/// The CPU weight comes last. With a low one, the child may wait for seconds, and would keep other tasks' pipes open.
static void child_join(struct launch *l) {
  const int last_door = 3;
  bool has_weight = false;
  for (int i = 0; l->around.has_group && i < hierarchy_count; i++) {
    if (hierarchies[i].controls & CONTROL_CPU) {
      child_fail(l, bare_call(SYS_dup3, l->around.doors[i], last_door, O_CLOEXEC, 0, 0), STEP_FORK);
      has_weight = true;
    } else {
      child_fail(l, bare_call(SYS_write, l->around.doors[i], (long)"0", 1, 0, 0), STEP_FORK);
    }
  }
  bare_call(SYS_close_range, has_weight ? last_door + 1 : last_door, ~0u, 0, 0, 0);
  if (!has_weight) return;
  child_fail(l, bare_call(SYS_write, last_door, (long)"0", 1, 0, 0), STEP_FORK);
  bare_call(SYS_close, last_door, 0, 0, 0, 0);
}

/// Enters the slot's `work`. In another namespace, its descriptor would lead to a mount that the task can't reach.
static void child_enter_slot(struct launch *l) {
  if (l->around.namespace >= 0) child_fail(l, bare_call(SYS_setns, l->around.namespace, CLONE_NEWNS, 0, 0, 0), STEP_FORK);
  // A running task may have changed the mounts, so a guest follows paths only with the task's rights.
  if (l->around.is_guest) return;
  if (l->around.namespace < 0) child_fail(l, bare_call(SYS_fchdir, l->around.work, 0, 0, 0, 0), STEP_DIRECTORY);
  else child_fail(l, bare_call(SYS_chdir, (long)l->work, 0, 0, 0, 0), STEP_SLOT);
}

/// Mounts a private /tmp. The task still sees new mounts of the host, but its own mounts stay invisible to others.
static void child_hide_tmp(struct launch *l) {
  child_fail(l, bare_call(SYS_unshare, CLONE_NEWNS, 0, 0, 0, 0), STEP_FORK);
  child_fail(l, bare_call(SYS_mount, 0, (long)"/", 0, MS_REC | MS_SLAVE, 0), STEP_FORK);
  long flags = MS_NOSUID | MS_NODEV;
  child_fail(l, bare_call(SYS_mount, (long)"tmpfs", (long)"/tmp", (long)"tmpfs", flags, (long)"mode=1777"), STEP_FORK);
}

/// Switches to the task's user permanently. Setuid programs such as sudo can't raise its rights again.
static void child_become(struct launch *l, const struct account *who) {
  long group = who->groups[0], user = who->user;
  // Otherwise all users would share the supervisor's session keyring. The new one counts towards the quota of root.
  bool has_keyring = bare_call(SYS_keyctl, KEYCTL_JOIN_SESSION_KEYRING, 0, 0, 0, 0) >= 0;
  child_fail(l, bare_call(SYS_setgroups, who->group_count, (long)who->groups, 0, 0, 0), STEP_FORK);
  child_fail(l, bare_call(SYS_setresgid, group, group, group, 0, 0), STEP_FORK);
  child_fail(l, bare_call(SYS_setresuid, user, user, user, 0, 0), STEP_FORK);
  if (has_keyring) bare_call(SYS_keyctl, KEYCTL_LINK, KEY_SPEC_USER_KEYRING, KEY_SPEC_SESSION_KEYRING, 0, 0);
  child_fail(l, bare_call(SYS_prctl, PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0), STEP_FORK);
}

/// Takes a user's rights for opening files, until `child_return`.
/// The switch is temporary, because a driver for a container engine needs root afterwards.
static void child_borrow(struct launch *l, const struct account *who) {
  child_fail(l, bare_call(SYS_setgroups, who->group_count, (long)who->groups, 0, 0, 0), STEP_FORK);
  child_fail(l, bare_call(SYS_setresgid, -1, who->groups[0], -1, 0, 0), STEP_FORK);
  child_fail(l, bare_call(SYS_setresuid, -1, who->user, -1, 0, 0), STEP_FORK);
}

static void child_return(struct launch *l) {
  child_fail(l, bare_call(SYS_setresuid, -1, bare_call(SYS_getuid, 0, 0, 0, 0, 0), -1, 0, 0), STEP_FORK);
  child_fail(l, bare_call(SYS_setresgid, -1, bare_call(SYS_getgid, 0, 0, 0, 0, 0), -1, 0, 0), STEP_FORK);
  child_fail(l, bare_call(SYS_setgroups, 0, 0, 0, 0, 0), STEP_FORK);
}

static long child_open(const struct launch *l, const char *path) {
  // O_NONBLOCK makes a pipe without a reader fail. Otherwise the call would block.
  int flags = O_WRONLY | O_CREAT | O_APPEND | O_NONBLOCK | O_CLOEXEC | (l->appends ? 0 : O_TRUNC);
  return bare_call(SYS_openat, AT_FDCWD, (long)path, flags, 0666, 0);
}

/// Redirects a stream to a file, and creates missing directories. Uses the task's rights and working directory.
static void child_redirect(struct launch *l, char *path, int stream) {
  if (path == NULL) return;
  long file = child_open(l, path);
  if (file == -ENOENT) {
    for (char *end = path + 1; *end != 0; end++) {
      if (*end != '/') continue;
      *end = 0;
      bare_call(SYS_mkdirat, AT_FDCWD, (long)path, 0777, 0, 0);
      *end = '/';
    }
    file = child_open(l, path);
  }
  child_fail(l, file, STEP_OUTPUT);
  child_fail(l, bare_call(SYS_fcntl, file, F_SETFL, O_APPEND, 0, 0), STEP_OUTPUT);
  child_fail(l, bare_call(SYS_dup3, file, stream, 0, 0, 0), STEP_OUTPUT);
}

/// Joins the first directory of a PATH and `name` into `path`. `path` is empty if the result would be too long.
/// Returns the rest of the PATH, or NULL after the last directory.
static const char *child_next_path(const char *entry, const char *name, volatile char *path) {
  size_t length = 0;
  for (; *entry != 0 && *entry != ':'; entry++) {
    if (length < PATH_BYTES_MAX - 2) path[length++] = *entry;
  }
  if (length > 0) path[length++] = '/';
  for (; *name != 0 && length < PATH_BYTES_MAX - 1; name++) path[length++] = *name;
  path[*name == 0 ? length : 0] = 0;
  return *entry == 0 ? NULL : entry + 1;
}

/// Looks the program up with the rights of the task's user, and executes it. Returns the error if that fails.
static long child_search(struct launch *l) {
  long error = -ENOENT;
  for (const char *entry = l->search_path; entry != NULL;) {
    entry = child_next_path(entry, l->arguments[0], l->strings);
    // Shells skip directories that the user can't enter, too.
    if (bare_call(SYS_faccessat, AT_FDCWD, (long)l->strings, F_OK, 0, 0) != 0) continue;
    error = bare_call(SYS_execve, (long)l->strings, (long)l->arguments, (long)l->environment, 0, 0);
    if (error != -EACCES) break;
  }
  return error;
}

/// The child's code until execve. It must not call the C library: see system.h.
static int child_run(void *pointer) {
  struct launch *l = pointer;
  unsigned long no_signals = 0, term = 1ul << (SIGTERM - 1);
  child_fail(l, bare_call(SYS_setsid, 0, 0, 0, 0, 0), STEP_FORK);
  child_fail(l, bare_call(SYS_dup3, l->around.input < 0 ? null_file : l->around.input, 0, 0, 0, 0), STEP_EXEC);
  child_fail(l, bare_call(SYS_dup3, l->around.output, 1, 0, 0, 0), STEP_EXEC);
  child_fail(l, bare_call(SYS_dup3, l->around.error, 2, 0, 0, 0), STEP_EXEC);
  if (l->around.ipc >= 0) child_fail(l, bare_call(SYS_setns, l->around.ipc, CLONE_NEWIPC, 0, 0, 0), STEP_FORK);
  child_enter_slot(l);
  // The next steps may wait for a file system. The child must not keep other tasks' pipes open, or ignore a kill command.
  child_join(l);
  bare_call(SYS_rt_sigprocmask, SIG_UNBLOCK, (long)&term, 0, sizeof term, 0);
  const struct pins *pins = &l->around.pins;
  // Errors are ignored. If these processors are gone, the task runs unpinned, which is slower but correct.
  if (pins->any) bare_call(SYS_sched_setaffinity, 0, sizeof pins->mask, (long)pins->mask, 0, 0);
  if (l->around.own_tmp) child_hide_tmp(l);
  const struct account *who = &l->around.account;
  if (who->group_count > 0 && who->is_for_files) child_borrow(l, who);
  if (who->group_count > 0 && !who->is_for_files) child_become(l, who);
  bool starts_in_slot = l->directory == NULL || *l->directory != '/';
  if (l->around.is_guest && starts_in_slot) child_fail(l, bare_call(SYS_chdir, (long)l->work, 0, 0, 0, 0), STEP_DIRECTORY);
  if (l->directory != NULL) child_fail(l, bare_call(SYS_chdir, (long)l->directory, 0, 0, 0, 0), STEP_DIRECTORY);
  if (l->umask_plus_one != 0) bare_call(SYS_umask, l->umask_plus_one - 1, 0, 0, 0, 0);
  child_redirect(l, l->output_file, 1);
  child_redirect(l, l->error_file, 2);
  if (who->group_count > 0 && who->is_for_files) child_return(l);
  // This comes last, because old kernels close the supervisor's descriptors only at execve.
  bare_call(SYS_prlimit64, 0, RLIMIT_NOFILE, (long)&files_limit, 0, 0);
  bare_call(SYS_rt_sigprocmask, SIG_SETMASK, (long)&no_signals, 0, sizeof no_signals, 0);
  if (l->search_path != NULL) child_fail(l, child_search(l), STEP_EXEC);
  child_fail(l, bare_call(SYS_execve, (long)l->arguments[0], (long)l->arguments, (long)l->environment, 0, 0), STEP_EXEC);
  return 127;
}

static pid_t child_make(struct launch *l) {
  // A guest joins a control group that may be full. The OOM killer would kill all processes that share its memory.
  if (plainly || l->around.is_guest) {
    pid_t pid = fork();
    if (pid == 0) *l->around.birth = getpid();
    if (pid == 0) child_run(l);
    if (pid > 0) __atomic_store_n(&l->on_its_way, pid, __ATOMIC_RELEASE);
    return pid;
  }
  int flags = CLONE_VM | CLONE_PARENT_SETTID | CLONE_CHILD_CLEARTID | SIGCHLD;
  l->on_its_way = -1;
  return clone(child_run, (char *)l + l->size, flags, l, l->around.birth, NULL, &l->on_its_way);
}

static struct launch_result failed(int error, uint8_t step, struct launch *l) {
  if (l != NULL) block_return(l);
  return (struct launch_result){.error = error, .step = step};
}

struct launch_result launch(const struct command *command, const struct surroundings *around, struct launch **owner) {
  size_t pointers = ((size_t)command->argument_count + command->environment_count + 2) * sizeof(char *);
  size_t size = sizeof(struct launch) + pointers + command->bytes + 4 * PATH_BYTES_MAX + 16 + STACK_SIZE;
  struct launch *l = block_take(size);
  if (l == NULL) return failed(errno, STEP_FORK, NULL);
  l->around = *around;
  l->arguments = (char **)(l + 1);
  l->strings = (char *)l->arguments + pointers;
  l->environment = copy_strings(l, command->arguments, command->argument_count, l->arguments);
  copy_strings(l, command->environment, command->environment_count, l->environment);
  l->directory = copy_text(l, command->directory);
  l->output_file = copy_text(l, command->output_file);
  l->error_file = copy_text(l, command->error_file);
  l->appends = command->appends;
  l->umask_plus_one = command->umask_plus_one;
  l->work = copy_work_path(l, command->slot);
  if (*l->arguments[0] != 0 && strchr(l->arguments[0], '/') == NULL) l->search_path = path_of(l->environment);
  pid_t pid = child_make(l);
  if (pid < 0) return failed(errno, STEP_FORK, l);
  l->owner = owner;
  *owner = l;
  l->next = under_way;
  under_way = l;
  l->started_ms = boot_ms();
  return (struct launch_result){.pid = pid};
}

bool launch_has_left(const struct launch *l) { return l == NULL || plainly || has_left(l); }

bool launch_has_failed(const struct launch *l) { return l != NULL && l->error != 0; }

int launch_finish(struct launch *l, uint8_t *step) {
  int error = l->error;
  *step = l->step;
  l->owner = NULL;
  // A reaped child no longer uses this block, even if the kernel had no address to clear.
  __atomic_store_n(&l->on_its_way, 0, __ATOMIC_RELEASE);
  if (l->collected) block_return(l);
  return error;
}
