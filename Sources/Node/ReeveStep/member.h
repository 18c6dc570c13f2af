// The main process of a task on one of its nodes. README.md describes its contract with the agent.
#pragma once

#include <stdnoreturn.h>

noreturn void member_main(char **command);
