// The protocol between the agent and its supervisor, over DIR/spawn.sock.
//
// A stream of frames in each direction, everything little-endian:
//   frame  = u32 length (of kind and body), u8 kind, body
//   string = u32 length, bytes (no terminator, no NUL inside unless it is a tag)
//   list   = u32 count, items
//
// Agent to supervisor
//   HELLO     u32 version. The first frame on every connection.
//   SPAWN     u64 attempt, string slot, string directory (working directory; empty: the slot's `work`),
//             list of string argv, list of string env ("A=B", the complete environment),
//             string tag (opaque, returned in WELCOME, ENDED and FAILED), list of limits: u8 key, u64 value.
//             Limits that this host can't enforce are ignored. See `enum limit`, which also selects the task's user.
//             Then string file for standard output, string file for standard error (empty: the slot's),
//             u8 whether to append to them. Their paths are relative to the working directory.
//             The files are opened with the task's rights. Missing directories are created.
//             A known attempt is not started again. The supervisor repeats its STARTED, ENDED or FAILED instead.
//             If file descriptors are short, the attempt waits for the end of other tasks. See deferred.h.
//   KILL      u64 attempt, u8 reason, u32 grace in ms. Sends TERM to all processes now, and KILL after the grace.
//             The grace continues if the main process exits first.
//             The first nonzero reason is kept. It is written to disk before the signal and reported in ENDED.
//   FORGET    list of u64 attempt. Acknowledges their results.
//   SIGNAL    u64 attempt, u8 number. Signals the processes that handle the signal, but doesn't count as a kill command.
//             STOP, CONT and KILL reach all processes. An optional u8 `signal_target` chooses the processes instead.
//   MEASURE   Requests USAGE.
//   PING      Requests PONG.
//   CHANGE    u64 attempt, string tag, list of limits as in SPAWN. Replaces the tag of a running attempt.
//             Also applies the listed limits of memory, cores, processes, pins and time.
//             A limit stays unchanged if the kernel refuses the new value, such as less memory than is in use.
//   END_INPUT u64 attempt. Closes the pipe that is the attempt's standard input.
//   ENTER     u64 attempt, string name of a socket in DIR, list of string argv. Starts a guest: see guests.h.
//             The supervisor connects to the socket twice: for standard input and output, and then for standard error.
//             The first connection begins with an i32: the guest's pid, or an `enter_failure`.
//             The last line on the second one explains a failure.
//   BORROW    u64 ticket, list of limits as in SPAWN. Requests LENT. A shutdown waits until the group is returned.
//   RETURN    u64 ticket. Kills the processes of a lent group and removes it. So does the end of the connection.
//   SHUTDOWN  u32 longest grace in ms. Kills every task as KILL does, with its LIMIT_GRACE and REASON_SHUTDOWN.
//             Then the supervisor exits.
//
// Supervisor to agent
//   WELCOME   u32 version, u32 number of ENDED and FAILED frames that follow at once (the unacknowledged results),
//             list of running attempts: u64 attempt, u32 pid, u64 started, u8 reason, string tag, string slot;
//             u8 bits of its abilities: memory limit (1), CPU shares (2), CPU time accounting (4), process limit (8),
//             IPC namespaces (16), device filter (64); u32 SUPERVISOR_REVISION.
//   STARTED   u64 attempt, u32 pid, u64 started. The process exists. FAILED may still follow, because the process itself
//             looks for its directory and its program. Their file system may not answer.
//   GONE      u64 attempt. Its processes are gone, but ENDED waits because a shutdown may have caused their exit.
//   ENDED     u64 attempt, i32 status as of wait(2), u8 reason (0: it ended by itself), u64 started, u64 ended,
//             u64 cpu µs, u64 peak memory, u64 read, u64 written, u64 stdout size, u64 stderr size (bytes),
//             u8 bits: the sandbox was touched (1), the slot's `tmp` has files (2); string tag, string slot,
//             string name of a process that the OOM killer killed (empty: none, or unknown).
//             Sent when none of the attempt's processes is left, its output is in the slot, and its shared memory is freed.
//   FAILED    u64 attempt, i32 errno, u8 step, string tag, string slot. The program never ran. Counts as a result.
//   USAGE     list of u64 attempt (the running ones), then six columns with one u64 per attempt:
//             cpu µs, memory, peak memory, read, written (bytes), processes.
//   LENT      u64 ticket, list of string directory: a new control group in each hierarchy. Empty: there is none.
//   PONG      u8 whether the supervisor is shutting down. Also sent when a signal starts the shutdown, if the agent has
//             sent a PING before.
//
// A newer version may add fields at the end of a frame, and new keys to its lists. The receiver skips them.
// The supervisor also skips requests of unknown kinds below WELCOME, so that different versions stay compatible.
//
// Times are wall-clock µs. ENDED and FAILED are repeated on each new connection until FORGET acknowledges them.
// A slot is a directory holding work/, tmp/, stdout and stderr. A relative slot path starts at DIR.
#pragma once

#define PROTOCOL_VERSION 2u
// Rises with each release that changes the supervisor. An agent replaces an idle supervisor with a lower revision.
#define SUPERVISOR_REVISION 6u

enum frame_kind {
  FRAME_HELLO = 1,
  FRAME_SPAWN = 2,
  FRAME_KILL = 3,
  FRAME_FORGET = 4,
  FRAME_SHUTDOWN = 5,
  FRAME_SIGNAL = 6,
  FRAME_MEASURE = 7,
  FRAME_CHANGE = 8,
  FRAME_PING = 9,
  FRAME_END_INPUT = 10,
  FRAME_ENTER = 11,
  FRAME_BORROW = 20,
  FRAME_RETURN = 21,

  FRAME_WELCOME = 65,
  FRAME_STARTED = 66,
  FRAME_ENDED = 67,
  FRAME_FAILED = 68,
  FRAME_USAGE = 69,
  FRAME_PONG = 70,
  FRAME_GONE = 71,
  FRAME_LENT = 80,
};

enum limit {
  LIMIT_MEMORY = 1,       // bytes that the task's processes may use together
  LIMIT_CPU = 2,          // thousandths of a core: the task's share under contention
  LIMIT_CPU_MOST = 3,     // thousandths of a core: a hard cap, even without contention
  LIMIT_PROCESSES = 4,    // number of processes, including their threads
  LIMIT_TIME = 5,         // ms until the supervisor kills the task itself, because the agent may be gone then
  LIMIT_TIME_REASON = 6,  // reason for the kill after LIMIT_TIME
  LIMIT_GRACE = 7,        // grace in ms for the kill after LIMIT_TIME, and for a shutdown
  LIMIT_OUTPUT = 8,       // bytes kept of each stream: half from its start, half from its end
  LIMIT_USER = 9,         // uid of the task; needs LIMIT_GROUP, otherwise the task runs as the supervisor's user
  LIMIT_GROUP = 10,       // gid plus 1; once for each of the user's groups, the main one first
  LIMIT_OWN_TMP = 11,     // 1: the task gets a private, empty /tmp in memory, which disappears with the task
  LIMIT_INPUT = 12,       // standard input is DIR/input/ATTEMPT; 1: a file, deleted once opened, 2: a pipe
  LIMIT_KEEP_RIGHTS = 13, // 1: LIMIT_USER applies only to the slot, the working directory and the output files
  LIMIT_OWN_SHM = 14,     // 1: the task gets a private, empty /dev/shm if the supervisor can provide one
  LIMIT_PIN = 40,         // number of a processor plus 1; once for each allowed processor. None: all are allowed
  LIMIT_UMASK = 41,       // the task's umask plus 1. None: that of the supervisor
  LIMIT_DENIED_DEVICE = 42,   // major << 20 | minor; once for each character device. Without the filter, SPAWN fails
  LIMIT_USER_PROCESSES = 50,  // LIMIT_PROCESSES for all tasks of the user together. At this limit, SPAWN fails with EUSERS
};

// The other bits of WELCOME are `enum control`.
#define WELCOME_SEPARATES_IPC 16u

enum enter_failure { ENTER_REFUSED = 0, ENTER_TOO_EARLY = -1 };

enum failed_step { STEP_SLOT = 1, STEP_DIRECTORY = 2, STEP_EXEC = 3, STEP_FORK = 4, STEP_OUTPUT = 5 };

// The reasons that the supervisor sets itself. The agent defines all others.
#define REASON_SHUTDOWN 255u
#define REASON_OUT_OF_MEMORY 254u  // the kernel killed a process, because the task had reached its memory limit
#define REASON_UNKNOWN 253u        // the result is unknown, because the supervisor was killed or the machine went down
#define REASON_MACHINE_FULL 252u   // the kernel killed a process, because the machine or its container ran out of memory
#define REASON_OUTPUT_LOST 251u    // the last output couldn't be written to the slot
// The agent's reason for a member whose gang ends. An OOM kill replaces it, because that may have caused the end.
#define REASON_GANG_STOPPED 15u

// A longer frame is an error, because Linux by default refuses more than 2 MiB of arguments and environment.
#define FRAME_MAX (4u << 20)
#define TAG_MAX (64u << 10)
#define PATH_BYTES_MAX 4000u
#define SOCKET_NAME_MAX 64u
#define STRINGS_MAX 65536u
#define GROUPS_MAX 256u
// A GPU has up to three devices, and a machine up to 64 partitions of GPUs.
#define DEVICES_MAX 256u
