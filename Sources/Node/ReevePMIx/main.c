// reeve-pmix DIRECTORY: serves PMIx to the ranks of one step on one node.
//
// Standard input is a socket to the runner. The program is separate, because libpmix has no static library.
#define _GNU_SOURCE
#include <pmix.h>
#include <pmix_server.h>
#include <pthread.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "../ReeveStep/frame.h"

/// The fences of this node, oldest first. Only the oldest has been sent, so that the client can't mix two.
static struct fence {
  struct fence *next;
  pmix_modex_cbfunc_t complete;
  void *context;
  size_t length;
  char bytes[];
} *fences;

// Guards the fences and the socket, because libpmix calls from its own thread.
static pthread_mutex_t lock = PTHREAD_RECURSIVE_MUTEX_INITIALIZER_NP;
static uint32_t step_size;

static void check(pmix_status_t status) {
  if (status != PMIX_SUCCESS && status != PMIX_OPERATION_SUCCEEDED) _exit(1);
}

// MARK: Frames

static void send_frame(enum frame_type type, int number, const char *bytes, size_t length) {
  static FILE *stream;
  struct frame_header header = {type, number, (uint32_t)length};
  pthread_mutex_lock(&lock);
  if (stream == NULL && (stream = fdopen(STDIN_FILENO, "w")) == NULL) _exit(1);
  fwrite(&header, sizeof header, 1, stream);
  fwrite(bytes, 1, length, stream);
  fflush(stream);
  pthread_mutex_unlock(&lock);
}

/// NULL: the runner has closed the socket.
static char *receive_frame(struct frame_header *header) {
  if (fread(header, sizeof *header, 1, stdin) != 1) return NULL;
  char *bytes = header->length > FRAME_BYTES_MAX ? NULL : calloc((size_t)header->length + 1, 1);
  if (bytes == NULL || fread(bytes, 1, header->length, stdin) != header->length) _exit(1);
  return bytes;
}

// MARK: Calls of libpmix

static pmix_status_t report_connection(const pmix_proc_t *process, void *object, pmix_op_cbfunc_t complete, void *context) {
  (void)object, (void)complete, (void)context;
  send_frame(FRAME_INITIALIZED, (int)process->rank, "", 0);
  return PMIX_OPERATION_SUCCEEDED;
}

static pmix_status_t report_finalization(const pmix_proc_t *process, void *object, pmix_op_cbfunc_t complete, void *context) {
  (void)object, (void)complete, (void)context;
  send_frame(FRAME_FINALIZED, (int)process->rank, "", 0);
  return PMIX_OPERATION_SUCCEEDED;
}

static pmix_status_t report_abort(const pmix_proc_t *process, void *object, int code, const char *message, pmix_proc_t *victims,
                                  size_t count, pmix_op_cbfunc_t complete, void *context) {
  (void)object, (void)message, (void)victims, (void)count;
  char text[16];
  send_frame(FRAME_ABORT, (int)process->rank, text, snprintf(text, sizeof text, "%d", code));
  if (complete != NULL) complete(PMIX_SUCCESS, context);
  return PMIX_SUCCESS;
}

/// libpmix only removes the files that ranks register if this call exists.
static pmix_status_t refuse_control(const pmix_proc_t *process, const pmix_proc_t *targets, size_t count, const pmix_info_t *options,
                                    size_t option_count, pmix_info_cbfunc_t complete, void *context) {
  (void)process, (void)targets, (void)count, (void)options, (void)option_count, (void)complete, (void)context;
  return PMIX_ERR_NOT_SUPPORTED;
}

static pmix_status_t begin_fence(const pmix_proc_t *processes, size_t count, const pmix_info_t *options, size_t option_count,
                                 char *bytes, size_t length, pmix_modex_cbfunc_t complete, void *context) {
  (void)options, (void)option_count;
  if (count > 0 && count < step_size && processes[0].rank != PMIX_RANK_WILDCARD) return PMIX_ERR_NOT_SUPPORTED;
  struct fence *fence = malloc(sizeof *fence + length), **last = &fences;
  if (fence == NULL) return PMIX_ERR_NOMEM;
  *fence = (struct fence){NULL, complete, context, length};
  if (length > 0) memcpy(fence->bytes, bytes, length);
  pthread_mutex_lock(&lock);
  while (*last != NULL) last = &(*last)->next;
  *last = fence;
  if (fences == fence) send_frame(FRAME_FENCE, 0, fence->bytes, length);
  pthread_mutex_unlock(&lock);
  return PMIX_SUCCESS;
}

static void complete_fence(char *bytes, size_t length) {
  pthread_mutex_lock(&lock);
  struct fence *fence = fences;
  if (fence == NULL) _exit(1);
  fences = fence->next;
  if (fences != NULL) send_frame(FRAME_FENCE, 0, fences->bytes, fences->length);
  pthread_mutex_unlock(&lock);
  fence->complete(PMIX_SUCCESS, bytes, length, fence->context, free, bytes);
  free(fence);
}

// MARK: The step

struct step {
  char *name, *hosts, *ranks, *local_host, *local_ranks;
};

static int count_ranks(const char *list) {
  int count = 1;
  for (; *list != 0; list++) count += *list == ',';
  return count;
}

static struct step receive_step(void) {
  struct frame_header header;
  struct step step = {.name = receive_frame(&header)};
  size_t lengths[2];
  FILE *hosts = open_memstream(&step.hosts, &lengths[0]), *ranks = open_memstream(&step.ranks, &lengths[1]);
  if (step.name == NULL || header.length == 0 || step.name[header.length - 1] != 0 || hosts == NULL || ranks == NULL) _exit(1);
  char *host = strchr(step.name, 0) + 1;
  for (int node = 0; host < step.name + header.length; node++) {
    char *list = strchr(host, 0) + 1;
    fprintf(hosts, "%s%s", node > 0 ? "," : "", host);
    fprintf(ranks, "%s%s", node > 0 ? ";" : "", list);
    step_size += count_ranks(list);
    if (node == header.number) step.local_host = host, step.local_ranks = list;
    host = strchr(list, 0) + 1;
  }
  if (fclose(hosts) != 0 || fclose(ranks) != 0 || step.local_host == NULL) _exit(1);
  return step;
}

static void start_server(const struct step *step, const char *directory) {
  static pmix_server_module_t module = {.client_connected = report_connection,
                                        .client_finalized = report_finalization,
                                        .abort = report_abort,
                                        .fence_nb = begin_fence,
                                        .job_control = refuse_control};
  // The other stores need the same version of libpmix in the ranks.
  setenv("PMIX_MCA_gds", "hash", true);
  static pmix_info_t options[2];
  PMIX_INFO_LOAD(&options[0], PMIX_SERVER_TMPDIR, directory, PMIX_STRING);
  PMIX_INFO_LOAD(&options[1], PMIX_HOSTNAME, step->local_host, PMIX_STRING);
  check(PMIx_server_init(&module, options, 2));
}

static void register_step(const struct step *step, const pmix_proc_t *process, const char *directory) {
  char *hosts, *ranks;
  uint32_t application = 0;
  check(PMIx_generate_regex(step->hosts, &hosts));
  check(PMIx_generate_ppn(step->ranks, &ranks));
  static pmix_info_t facts[8];
  PMIX_INFO_LOAD(&facts[0], PMIX_UNIV_SIZE, &step_size, PMIX_UINT32);
  PMIX_INFO_LOAD(&facts[1], PMIX_JOB_SIZE, &step_size, PMIX_UINT32);
  PMIX_INFO_LOAD(&facts[2], PMIX_MAX_PROCS, &step_size, PMIX_UINT32);
  PMIX_INFO_LOAD(&facts[3], PMIX_NODE_MAP, hosts, PMIX_REGEX);
  PMIX_INFO_LOAD(&facts[4], PMIX_PROC_MAP, ranks, PMIX_REGEX);
  PMIX_INFO_LOAD(&facts[5], PMIX_APPNUM, &application, PMIX_UINT32);
  PMIX_INFO_LOAD(&facts[6], PMIX_TMPDIR, directory, PMIX_STRING);
  PMIX_INFO_LOAD(&facts[7], PMIX_NSDIR, directory, PMIX_STRING);
  check(PMIx_server_register_nspace(process->nspace, count_ranks(step->local_ranks), facts, 8, NULL, NULL));
}

static void register_rank(const pmix_proc_t *process) {
  char **variables = NULL, *bytes;
  size_t length;
  check(PMIx_server_register_client(process, geteuid(), getegid(), NULL, NULL, NULL));
  check(PMIx_server_setup_fork(process, &variables));
  FILE *packed = open_memstream(&bytes, &length);
  if (packed == NULL) _exit(1);
  for (; *variables != NULL; variables++) fwrite(*variables, 1, strlen(*variables) + 1, packed);
  fclose(packed);
  send_frame(FRAME_RANK, (int)process->rank, bytes, length);
  free(bytes);
}

int main(int count, char **arguments) {
  if (count != 2 || arguments[1][0] == '-') {
    fputs("usage: reeve-pmix DIRECTORY\nreeve-step starts this program for the ranks of Open MPI.\n", stderr);
    return 2;
  }
  // The supervisor knows by this name that the process saves no checkpoint.
  prctl(PR_SET_NAME, "reeve-step");
  struct step step = receive_step();
  pmix_proc_t process = {0};
  snprintf(process.nspace, sizeof process.nspace, "%s", step.name);
  start_server(&step, arguments[1]);
  register_step(&step, &process, arguments[1]);
  for (char *rank; (rank = strsep(&step.local_ranks, ",")) != NULL;) {
    process.rank = atoi(rank);
    register_rank(&process);
  }
  struct frame_header header;
  for (char *bytes; (bytes = receive_frame(&header)) != NULL;) complete_fence(bytes, header.length);
  PMIx_server_finalize();
  return 0;
}
