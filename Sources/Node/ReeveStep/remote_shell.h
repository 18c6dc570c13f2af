// The program `reeve-rsh`, with which mpirun starts its daemons on other members.
#pragma once

int remote_shell_main(char **arguments);
