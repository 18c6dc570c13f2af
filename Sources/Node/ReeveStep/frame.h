// The messages between members, clients, runners and reeve-pmix. All supported machines have the same byte order.
#pragma once

#include <stdint.h>

#define PROTOCOL_VERSION 2
// A fence carries the addresses of all ranks.
#define FRAME_BYTES_MAX (256 << 20)
#define ALL_RANKS (-1)

/// Each comment names the number of the frame, and then its bytes. Each word of a list ends with a zero.
enum frame_type {
  // The first frame of a connection.
  FRAME_JOIN,  // version; the member's description
  FRAME_STEP,  // version

  // Between the first member and each other one.
  FRAME_MEMBERS,  // the port for PyTorch; all descriptions
  FRAME_WARN,     // signal
  FRAME_STOP,     // A runner sends it to its client, too.
  FRAME_END,      // none; patterns of outputs. The other member confirms with the two parts of a `written_file`

  // From a client to a runner.
  FRAME_COMMAND,    // step flags; directory and words
  FRAME_VARIABLES,  // the client's member; variables
  FRAME_LIMITS,     // umask; soft limits
  FRAME_PMIX,       // position of the node; name of the step, then host and ranks of each node
  FRAME_RANK,       // rank; more variables. reeve-pmix sends it, too
  FRAME_START,      // the rank that gets input
  FRAME_INPUT,      // none; input, or nothing at its end. The runner asks for more with the same frame
  FRAME_SIGNAL,     // signal

  // From a runner to its client.
  FRAME_OUTPUT,       // rank; output
  FRAME_ERROR,        // rank; output
  FRAME_PMI,          // rank; requests. The client answers with the same frame
  FRAME_FENCE,        // none; data of the node. The client answers with the data of all nodes
  FRAME_INITIALIZED,  // rank
  FRAME_FINALIZED,    // rank
  FRAME_ABORT,        // rank; exit code in decimal
  FRAME_EXIT,         // rank; wait status in decimal
  FRAME_FAILED,       // the error number of a program that can't start, or 0; message
  FRAME_DONE,

  // From a client to the runner of rank 0, before the start and after each change.
  FRAME_TERMINAL,  // none; `struct winsize`
};

enum step_flag {
  STEP_OFFERS_PMI = 1,
  STEP_OFFERS_PMIX = 2,
  STEP_NEEDS_PMIX = 4,
  STEP_IS_REMOTE_SHELL = 8,  // As with ssh, daemons outlive the command, and the directory may be missing.
};

struct frame_header {
  uint32_t type;
  int32_t number;
  uint32_t length;
};
