// Runs a driver's command or a user's `tar` for the agent, and leaves none of its processes:
//
//   reeve-driver --call AGENT_PID agent|user PROGRAM [ARGUMENT...]
//
// Killing a process group isn't enough: `setsid` and `timeout` leave the group, and a killed agent kills nothing. So this
// process adopts all orphans of the program. It kills them when the program ends, or a second after SIGTERM. The end of the
// agent counts as SIGTERM. With `user`, the program gets the IDs of the task's user, and no way to new privileges.
#pragma once

#define CALL_OPTION "--call"

/// Takes the arguments after the option. Ends as the program ends.
int call_main(char **arguments);
