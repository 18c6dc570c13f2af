// DIR/exits: an append-only file for the state that must outlive the supervisor.
// Writes are not synced, because they only have to survive a process. After a power cut, the agent doubts the results.
//
//   header  "REEVEXIT", u32 version
//   record  u32 length (of kind and body), u32 crc32 (of kind and body), u8 kind, body
//
// Bodies:
//   RECORD_ENDED, RECORD_FAILED  as in the frames.
//   RECORD_ORDER         u64 attempt, u8 reason, u64 wall µs, u32 grace in ms.
//   RECORD_ACKNOWLEDGED  list of u64 attempt.
//   RECORD_STARTED       u64 attempt, u32 pid, u64 started (ms since boot).
//   RECORD_BOOT          the id of the boot that the following records belong to.
//   RECORD_TASK          u64 attempt, u64 started (wall µs), u64 started (ms since boot),
//                        time limit (u64 deadline in ms since boot, u32 grace in ms, u8 reason),
//                        u64 bytes of output to keep, u64 inode of the pipe for the standard output, string tag, string slot,
//                        control group: u64 number (0: none), then u32 user and eight u64 if there is one (see `group_put`).
//                        Written before the task's process exists, and again after each change.
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "buffer.h"

enum record_kind { RECORD_ORDER = 1, RECORD_ENDED = 2, RECORD_FAILED = 3, RECORD_ACKNOWLEDGED = 4, RECORD_STARTED = 5, RECORD_BOOT = 6, RECORD_TASK = 7 };

typedef void (*record_visitor)(uint8_t kind, const unsigned char *body, size_t length);

/// Opens or creates the file, passes every complete record to `visit`, and truncates a torn tail.
void exits_open(record_visitor visit);

#define EXITS_VERSION 4u

/// Buffers a record for the next flush.
void exits_append(uint8_t kind, const void *body, size_t length);

/// Writes the buffered records in one write. If that fails (disk full), they stay buffered for the next flush.
void exits_flush(void);

/// Whether buffered records are still unwritten.
bool exits_unwritten(void);

/// Whether the file has grown enough to be compacted.
bool exits_should_compact(void);

/// Replaces the file by one that holds only the records that `put_live` appends.
void exits_compact(void (*put_live)(void));
