// PMI-1, the text protocol through which the ranks of MPICH and Intel MPI exchange their addresses.
#pragma once

#include "system.h"

struct pmi_result {
  enum { PMI_ANSWERED, PMI_INITIALIZED, PMI_FINALIZED, PMI_BARRIER, PMI_ABORTED, PMI_UNSUPPORTED } event;
  int exit_code;
  char *answer;  // the caller frees it. After a barrier, all ranks get it. NULL: none yet
};

/// Handles one line, without its line break.
struct pmi_result pmi_handle(const char *request);
