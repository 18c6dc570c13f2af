// The state of each point, and the journal from which a restarted sweep restores it.
//
// DIRECTORY/journal has a line for each step:
//   accept PART POINT…   written before the tasks are sent to the master
//   taken PART           the master has accepted the tasks
//   refused PART         the master has rejected the tasks
//   back POINT           an attempt has ended without success, such as on a lost node, so the point may run twice
//   done POINT           the point's task has succeeded
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct point {
  enum { UNPLACED, PLACED, DONE } state;
  char attempt[32];  // the attempt in the latest update
  bool came_back;
};

/// The points of one call of `reeve_accept`.
struct part {
  int *points;
  int count;
  uint64_t serial;  // the request's serial number
  uint64_t offer;   // the accepted offer; 0: unknown after a restart
  bool is_known;    // the master has accepted or rejected the part
};

struct points {
  struct point *all;
  int count, unplaced, done;
  struct part *parts;  // part i is called `part-i`
  int part_count;
  int journal;
};

/// Reads or creates the journal. Exits on an error.
void points_open(struct points *, const char *directory, int count);
/// Records a new part with the first `count` unplaced points. Returns the part's number.
int points_place(struct points *, int count);
/// Records whether the master has accepted the part.
void points_settle(struct points *, int part, bool is_taken);
/// Records that the point runs again.
void points_come_back(struct points *, int point);
/// Records that the points are done. The record is durable when the function returns.
void points_finish(struct points *, const int *done, int count);
