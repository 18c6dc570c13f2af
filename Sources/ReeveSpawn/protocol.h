// What the agent and its supervisor say to each other, over DIR/spawn.sock.
//
// A stream of frames in each direction, everything little-endian:
//   frame  = u32 length (of kind and body), u8 kind, body
//   string = u32 length, bytes (no terminator, no NUL inside unless it is a tag)
//   list   = u32 count, items
//
// Agent to supervisor
//   HELLO     u32 version. First on every connection.
//   SPAWN     u64 attempt, string slot, string directory (where to run; empty: the slot's own `work`), list of string argv,
//             list of string env ("A=B", the whole of it), string tag (opaque, given back with everything said of the attempt),
//             list of limits: u8 key, u64 value. One that cannot be had here is none; see `enum limit`, which also has whose
//             rights it gets. Then, or nothing: string file for standard output, string file for standard error (empty: the
//             slot's), u8 whether they keep what they have. They count from where it runs, and are opened with its rights;
//             directories that are missing are made.
//             An attempt that is already known is not started again: what is known of it is said again.
//   KILL      u64 attempt, u8 reason, u32 grace in ms. TERM to the process group now, KILL when the grace is
//             over. The first reason that is not 0 stays, is on disk before the signal, and comes with the end.
//   FORGET    list of u64 attempt. Their ends are acknowledged.
//   SIGNAL    u64 attempt, u8 number, for the whole process group. It is no order to end. STOP and CONT also reach all other
//             processes of its control group.
//   MEASURE   USAGE is wanted.
//   PING      PONG is wanted.
//   CHANGE    u64 attempt, string tag, list of limits as in SPAWN. What runs has this tag from now on, and those of its limits
//             of memory, cores, processes and pins that are there. What the kernel refuses, such as less memory than is in use,
//             stays as it was.
//   END_INPUT u64 attempt. Nothing more comes on its standard input, which was a pipe.
//   SHUTDOWN  u32 grace in ms. Every task is killed so (with REASON_SHUTDOWN), then the supervisor exits.
//
// Supervisor to agent
//   WELCOME   u32 version, u32 how many ENDED and FAILED frames follow at once (the unacknowledged ones),
//             list of running: u64 attempt, u32 pid, u64 started, u8 reason, string tag, string slot; u8 what
//             can be had here, as bits: by control groups, a limit of memory (1), shares of cores (2), counted cpu time (4), a
//             limit of processes (8); rights as in LIMIT_USER and on (16); that PING is answered (32); standard input as in
//             LIMIT_INPUT (64); and files for output (128).
//   STARTED   u64 attempt, u32 pid, u64 started. The process exists; FAILED may still follow if the kernel
//             refuses the program (a program that is not there is refused before).
//   ENDED     u64 attempt, i32 status as of wait(2), u8 reason (0: nobody ordered it), u64 started, u64 ended,
//             u64 cpu µs, u64 peak memory, u64 read, u64 written, u64 stdout size, u64 stderr size (bytes),
//             u8 whether the sandbox was touched, string tag, string slot, string name of a process that the kernel killed
//             for want of memory (empty: none, or not known).
//             Said when nothing of the attempt's process group and session is left.
//   FAILED    u64 attempt, i32 errno, u8 step, string tag, string slot. It never ran. Counts as an end.
//   USAGE     list of u64 attempt, and as many u64 each of: cpu µs, memory, peak memory, read, written (bytes), processes. Of
//             what runs.
//   PONG      u8 whether the supervisor shuts down. Also said when it begins to, to an agent that has sent a PING.
//
// A frame, and what it lists by keys, may have more at its end than is said here: a newer version's, which is passed over.
// Requests of unknown kinds below WELCOME are, too. So agents and supervisors of different versions get on.
//
// Times are wall-clock µs. ENDED and FAILED are said again to each new connection until forgotten.
// A slot is a directory holding work/, stdout and stderr; a relative one counts from DIR.
#pragma once

#define PROTOCOL_VERSION 1u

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

  FRAME_WELCOME = 65,
  FRAME_STARTED = 66,
  FRAME_ENDED = 67,
  FRAME_FAILED = 68,
  FRAME_USAGE = 69,
  FRAME_PONG = 70,
};

enum limit {
  LIMIT_MEMORY = 1,       // bytes that its processes may have together
  LIMIT_CPU = 2,          // thousandths of a core: its share where others want the rest
  LIMIT_CPU_MOST = 3,     // thousandths of a core, whoever wants them
  LIMIT_PROCESSES = 4,    // with their threads
  LIMIT_TIME = 5,         // ms after which a kill order comes by itself: there may be no agent then
  LIMIT_TIME_REASON = 6,  // of that order
  LIMIT_TIME_GRACE = 7,   // ms
  LIMIT_OUTPUT = 8,       // bytes that are kept of each stream: the first half of that and the last
  LIMIT_USER = 9,         // uid of who it runs as, with LIMIT_GROUP; else it is the supervisor's
  LIMIT_GROUP = 10,       // gid plus 1; once for each of the user's groups, the main one first
  LIMIT_OWN_TMP = 11,     // 1: /tmp is empty, in memory, its own, and gone with it
  LIMIT_INPUT = 12,       // its standard input is `input/ATTEMPT` in DIR; 1: a file, which is deleted then, 2: a pipe
  LIMIT_KEEP_RIGHTS = 13, // 1: only its slot, its directory and its files for output are those of LIMIT_USER
  LIMIT_PIN = 40,         // number of a processor plus 1; once for each on which it may run. None: on all
};

enum failed_step { STEP_SLOT = 1, STEP_DIRECTORY = 2, STEP_EXEC = 3, STEP_FORK = 4, STEP_OUTPUT = 5 };

// The reasons that are the supervisor's own; all others are the agent's business.
#define REASON_SHUTDOWN 255u
#define REASON_OUT_OF_MEMORY 254u  // the kernel killed a process, as they had reached their limit
#define REASON_UNKNOWN 253u        // its supervisor was killed, or the machine went down: nobody knows how it ended
#define REASON_MACHINE_FULL 252u   // the kernel killed a process, as the machine or its container had no memory left

// Linux refuses more than 2 MiB of arguments and environment by default, so that a longer frame is a mistake.
#define FRAME_MAX (4u << 20)
#define TAG_MAX (64u << 10)
#define PATH_BYTES_MAX 4000u
#define STRINGS_MAX 65536u
#define GROUPS_MAX 256u
#define CAN_GIVE_RIGHTS 16u
#define CAN_ANSWER 32u
#define CAN_GIVE_INPUT 64u
#define CAN_OPEN_OUTPUT 128u
