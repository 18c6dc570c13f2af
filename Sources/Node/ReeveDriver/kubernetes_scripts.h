// Shell scripts that give a pod the umask and the grace period of other tasks.
//
// A pod can't mount reeve-driver. The kubelet signals only its first command, and kills the rest when that one has ended.
#pragma once

#define KUBERNETES_SHELL "/bin/sh"
#define KUBERNETES_START_FAILURE "reeve cannot start "

/// Waits for the processes of the container, except the shell and `$main`. Other containers of the pod have another root.
#define KUBERNETES_AWAIT \
  "reeve_others() { for process in /proc/[0-9]*; do\n" \
  "  case ${process#/proc/} in $$ | \"$main\") ;; *) [ \"$process/root\" -ef / ] && return ;; esac\n" \
  "done; false; }\n" \
  "while reeve_others; do sleep 0.1 || sleep 1; done\n"

/// Runs a command after the umask in `$0`. After SIGTERM, it waits for all processes. Its own notes about signals are dropped.
#define KUBERNETES_WRAPPER \
  "umask \"$0\"; trap 'reeve_stops=1' TERM; exec 3>&2 2>/dev/null\n" \
  "reeve_fail() { echo \"" KUBERNETES_START_FAILURE "$2\" >/dev/termination-log; exit \"$1\"; }\n" \
  "case $1 in */*) [ -e \"$1\" ] ;; *) command -v \"$1\" >/dev/null ;; esac || reeve_fail 127 \"$1: not found\"\n" \
  "case $1 in */*) [ -f \"$1\" ] && [ -x \"$1\" ] || reeve_fail 126 \"$1: permission denied\" ;; esac\n" \
  "(exec \"$@\" 2>&3 3>&-); set -- $?\n" \
  "[ \"$reeve_stops\" ] || exit \"$1\"\n" \
  "main=; " KUBERNETES_AWAIT "exit \"$1\""

/// The hook before the kubelet's SIGTERM, for a pod with the wrapper.
#define KUBERNETES_STOP_ALL "kill -TERM -1"

/// The same for the image's own command, which is the process without a parent in the container.
///
/// If SIGTERM would kill it, it is paused until the other processes have ended. The pause must have begun before the
/// signal, because the kernel would deliver SIGTERM first.
#define KUBERNETES_STOP_OTHERS \
  "main=; for process in /proc/[0-9]*; do\n" \
  "  [ \"$process\" != /proc/$$ ] && [ \"$process/root\" -ef / ] || continue\n" \
  "  while read -r key value; do case $key in PPid:) parent=$value ;; SigCgt:) caught=$value ;; esac; done <\"$process/status\"\n" \
  "  [ \"$parent\" = 0 ] && [ -z \"$main\" ] && main=${process#/proc/} handles=$((0x${caught#????????} & 0x4000))\n" \
  "done\n" \
  "[ \"$handles\" = 0 ] || exit 0\n" \
  "while kill -STOP \"$main\" && read -r state <\"/proc/$main/stat\"; do case $state in *') T '*) break ;; esac; done\n" \
  "kill -TERM -1\n" \
  KUBERNETES_AWAIT "kill -CONT \"$main\""
