#define _GNU_SOURCE
#include "system.h"

#include <sys/random.h>
#include <sys/resource.h>
#include <time.h>

#include "../ReeveSpawn/flush.h"

// A process that hangs in the kernel is left to the supervisor after this time.
#define KILL_WAIT_MS 5000

// MARK: Ending

int exit_code_of(int status) { return WIFSIGNALED(status) ? EXIT_SIGNAL_BASE + WTERMSIG(status) : WEXITSTATUS(status); }

noreturn void end_like(int status) {
  if (WIFSIGNALED(status)) {
    // A core file of this program would replace that of the command.
    prctl(PR_SET_DUMPABLE, 0);
    sigset_t others;
    sigfillset(&others);
    sigdelset(&others, WTERMSIG(status));
    signal(WTERMSIG(status), SIG_DFL);
    sigprocmask(SIG_SETMASK, &others, NULL);
    raise(WTERMSIG(status));
  }
  _exit(exit_code_of(status));
}

// MARK: Waiting

int64_t now_ms(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return time.tv_sec * 1000 + time.tv_nsec / 1000000;
}

uint32_t random_number(void) {
  uint32_t number;
  if (getrandom(&number, sizeof number, 0) != sizeof number) fail("cannot get a random number: %m");
  return number;
}

static struct buffer watched, ready;

void watch(int file, short events) {
  if (file >= 0) buffer_add(&watched, &(struct pollfd){file, events, 0}, sizeof(struct pollfd));
}

void await_events(int64_t deadline) {
  struct pollfd *files = (struct pollfd *)watched.bytes;
  size_t count = watched.length / sizeof *files;
  int64_t remaining = deadline - now_ms();
  poll(files, count, (int)MAX(0, MIN(remaining, INT_MAX)));
  watched.length = ready.length = 0;
  for (size_t index = 0; index < count; index++) {
    if (files[index].revents == 0) continue;
    while (ready.length <= (size_t)files[index].fd) buffer_add(&ready, "", 1);
    ready.bytes[files[index].fd] = true;
  }
}

bool is_ready(int file) { return file >= 0 && (size_t)file < ready.length && ready.bytes[file]; }

// MARK: Files

char *own_program(void) {
  static char path[PATH_MAX];
  if (*path != 0) return path;
  if (readlink("/proc/self/exe", path, sizeof path - 1) < 0) fail("cannot read /proc/self/exe: %m; mount /proc");
  // An upgrade replaces the file.
  char *suffix = strstr(path, " (deleted)");
  if (suffix != NULL) *suffix = 0;
  return path;
}

bool write_all(int file, const char *bytes, size_t length) {
  for (size_t at = 0; at < length;) {
    ssize_t count = write(file, bytes + at, length - at);
    if (count >= 0) at += count;
    else if (errno == EAGAIN) poll(&(struct pollfd){file, POLLOUT, 0}, 1, -1);
    else if (errno != EINTR) return false;
  }
  return true;
}

struct buffer read_file(const char *path) {
  struct buffer content = {0};
  char bytes[4096];
  int file = open(path, O_RDONLY | O_CLOEXEC);
  ssize_t count = -1;
  while (file >= 0 && (count = read(file, bytes, sizeof bytes)) > 0) buffer_add(&content, bytes, count);
  if (count < 0) fail("cannot read %s: %m", path);
  close(file);
  return content;
}

void write_file(const char *path, struct buffer content) {
  const char *draft = formatted("%s.new", path);
  int file = open(draft, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
  if (file < 0 || !write_all(file, content.bytes, content.length) || close(file) != 0 || rename(draft, path) != 0) {
    fail("cannot write %s: %m", path);
  }
}

void close_file(int *file) {
  if (*file >= 0) close(*file);
  *file = -1;
}

void close_files_except(int kept) {
  DIR *all = opendir("/proc/self/fd");
  if (all == NULL) fail("cannot read /proc/self/fd: %m; mount /proc");
  for (struct dirent *entry; (entry = readdir(all)) != NULL;) {
    int file = atoi(entry->d_name);
    if (file > STDERR_FILENO && file != kept && file != dirfd(all)) close(file);
  }
  closedir(all);
  int nothing = open("/dev/null", O_RDWR);
  for (int stream = STDIN_FILENO; stream <= STDERR_FILENO; stream++) dup2(nothing, stream);
  close(nothing);
}

static struct rlimit file_limit;

void raise_file_limit(void) {
  if (file_limit.rlim_max == 0) getrlimit(RLIMIT_NOFILE, &file_limit);
  setrlimit(RLIMIT_NOFILE, &(struct rlimit){file_limit.rlim_max, file_limit.rlim_max});
}

void restore_file_limit(void) {
  if (file_limit.rlim_max != 0) setrlimit(RLIMIT_NOFILE, &file_limit);
}

// MARK: Processes

int signals_open(void) {
  sigset_t all;
  sigfillset(&all);
  sigprocmask(SIG_SETMASK, &all, NULL);
  signal(SIGCHLD, SIG_DFL);
  int file = signalfd(-1, &all, SFD_CLOEXEC | SFD_NONBLOCK);
  if (file < 0) fail("cannot receive signals: %m");
  return file;
}

void signals_reset(void) {
  for (int number = 1; number < NSIG; number++) signal(number, SIG_DFL);
  sigset_t none;
  sigemptyset(&none);
  sigprocmask(SIG_SETMASK, &none, NULL);
}

pid_t fork_or_fail(void) {
  pid_t pid = fork();
  if (pid < 0) fail("cannot start a process: %m");
  return pid;
}

void execute_rank(char **command) {
  struct rlimit locks;
  if (getenv("SLURM_STEP_ID") != NULL && getrlimit(RLIMIT_LOCKS, &locks) == 0) {
    locks.rlim_cur = RANK_MARK((unsigned)getpid());
    setrlimit(RLIMIT_LOCKS, &locks);
  }
  execvp(command[0], command);
  if (errno == ENOENT && getenv("SLURM_STEP_ID") != NULL) execv(command[0], command);
}

bool is_sent_by_reeve(const struct signalfd_siginfo *received) {
  // The kernel sends the signals of a terminal.
  if (received->ssi_code > 0) return false;
  if (received->ssi_pid == 0 || received->ssi_uid != getuid()) return true;
  char name[32];
  process_read((pid_t)received->ssi_pid, "comm", name, sizeof name);
  return is_listed(name, "reeve-spawn\n reeve-inside\n " STEP_MEMBER_NAME "\n");
}

static struct process_tree *select_descendants(void) {
  static struct process_tree tree;
  tree_read(&tree);
  pid_t self = getpid();
  TREE_EACH(process, &tree) process->is_selected = process->parent == self;
  tree_select_descendants(&tree);
  return &tree;
}

void descendants_warn(int number) { tree_warn(select_descendants(), number); }

void descendants_signal(int number) {
  struct process_tree *tree = select_descendants();
  if (number == SIGTERM) flush_stop_writers(tree, 0);
  else tree_signal_groups(tree, number, 0);
}

bool has_descendants_except(pid_t ignored) {
  struct process_tree *tree = select_descendants();
  TREE_EACH(process, tree) {
    if (process->is_selected && process->pid != ignored) return true;
  }
  return false;
}

void descendants_kill(void) {
  int64_t deadline = now_ms() + KILL_WAIT_MS;
  for (pid_t pid; (pid = waitpid(-1, NULL, WNOHANG)) >= 0 && now_ms() < deadline;) {
    if (pid > 0) continue;
    descendants_signal(SIGKILL);
    usleep(5000);
  }
}
