// Shell scripts that give a pod the umask, the grace period and the filters of other tasks.
//
// A pod can't mount reeve-driver. The kubelet signals only its first command, and kills the rest when that one has ended.
#pragma once

#include "../ReeveSpawn/flush.h"

#define KUBERNETES_TEXT(value) #value
#define KUBERNETES_NUMBER(name) KUBERNETES_TEXT(name)
#define KUBERNETES_SHELL "/bin/sh"
#define KUBERNETES_START_FAILURE "reeve cannot start "

/// `reeve_list` sets `$others` to the processes of the container, except the shell and `$main`, and fails if there are none.
/// Other containers of the pod have another root. `reeve_read` sets `$state`, `$parent`, and `$handles` for SIGTERM.
#define KUBERNETES_FUNCTIONS \
  "reeve_list() { others=; for process in /proc/[0-9]*; do pid=${process#/proc/}\n" \
  "  case $pid in $$ | \"$main\") ;; *) [ \"$process/root\" -ef / ] && others=\"$others $pid\" ;; esac\n" \
  "done; [ \"$others\" ]; }\n" \
  "reeve_read() { while read -r key value; do case $key in\n" \
  "  State:) state=$value ;; PPid:) parent=$value ;; SigCgt:) handles=$((0x${value#????????} & 0x4000)) ;;\n" \
  "esac; done <\"/proc/$1/status\"; }\n" \
  "reeve_pause() { sleep 0.1 || sleep 1; }\n" \
  "main=\n"

#define KUBERNETES_AWAIT "while reeve_list; do reeve_pause; done\n"

/// Kills the orphans that aren't filters, and waits for the filters, as in flush.h. If their time is over, `$1` becomes a failure.
/// Other trees, such as that of `kubectl exec`, don't count.
#define KUBERNETES_FLUSH \
  "reeve_orphans() { reeve_list; orphans=; for pid in $others; do\n" \
  "  reeve_read $pid && [ $parent = 1 ] && orphans=\"$orphans $pid\"\n" \
  "done; [ \"$orphans\" ]; }\n" \
  "read -r began rest </proc/uptime\n" \
  "while reeve_orphans; do\n" \
  "  read -r now rest </proc/uptime; age=$(((${now%.*} - ${began%.*}) * 1000))\n" \
  "  if [ $age -gt " KUBERNETES_NUMBER(FLUSH_MAX_MS) " ]; then\n" \
  "    printf %s \"" FLUSH_KILLED_LINE "\" >&3; exit $(($1 == 0 ? 137 : $1))\n" \
  "  fi\n" \
  "  for pid in $orphans; do\n" \
  "    reeve_read $pid\n" \
  "    case $state in [RD]*) [ $age -gt " KUBERNETES_NUMBER(FLUSH_BUSY_MS) " ] || continue ;; esac\n" \
  "    [ -p /proc/$pid/fd/0 ] && ! [ /proc/$pid/fd/0 -ef /proc/$$/fd/0 ] || kill -KILL $pid\n" \
  "  done\n" \
  "  reeve_pause\n" \
  "done\n"

/// Runs a command after the umask in `$0`. After SIGTERM, it waits for all processes. Its own notes about signals are dropped.
#define KUBERNETES_WRAPPER \
  "umask \"$0\"; trap 'reeve_stops=1' TERM; exec 3>&2 2>/dev/null\n" \
  "reeve_fail() { echo \"" KUBERNETES_START_FAILURE "$2\" >/dev/termination-log; exit \"$1\"; }\n" \
  "case $1 in */*) [ -e \"$1\" ] ;; *) command -v \"$1\" >/dev/null ;; esac || reeve_fail 127 \"$1: not found\"\n" \
  "case $1 in */*) [ -f \"$1\" ] && [ -x \"$1\" ] || reeve_fail 126 \"$1: permission denied\" ;; esac\n" \
  "(exec \"$@\" 2>&3 3>&-); set -- $?\n" \
  KUBERNETES_FUNCTIONS \
  "if [ \"$reeve_stops\" ]; then " KUBERNETES_AWAIT "else " KUBERNETES_FLUSH "fi\n" \
  "exit \"$1\""

/// The hook before the kubelet's SIGTERM, for a pod with the wrapper. It spares the filters of processes with a handler.
#define KUBERNETES_STOP_ALL \
  KUBERNETES_FUNCTIONS \
  "reeve_list; writers= targets= spared=\n" \
  "for pid in $others; do reeve_read $pid && [ $handles != 0 ] && writers=\"$writers $pid\"; done\n" \
  "reeve_is_filter() { reeve_read $1 && [ $handles = 0 ] && [ -p /proc/$1/fd/0 ] && for writer in $writers $spared; do\n" \
  "  [ /proc/$1/fd/0 -ef /proc/$writer/fd/1 ] || [ /proc/$1/fd/0 -ef /proc/$writer/fd/2 ] && return\n" \
  "done; false; }\n" \
  "for pid in $others; do if reeve_is_filter $pid; then spared=\"$spared $pid\"; else targets=\"$targets $pid\"; fi; done\n" \
  "[ \"$spared\" ] || targets=-1\n" \
  "kill -TERM $targets; exit 0"

/// The same for the image's own command, which is the process without a parent in the container.
///
/// If SIGTERM would kill it, it is paused until the other processes have ended. The pause must have begun before the
/// signal, because the kernel would deliver SIGTERM first.
#define KUBERNETES_STOP_OTHERS \
  KUBERNETES_FUNCTIONS \
  "reeve_list; for pid in $others; do reeve_read $pid && [ $parent = 0 ] && main=$pid && break; done\n" \
  "[ \"$main\" ] && [ $handles = 0 ] || exit 0\n" \
  "while kill -STOP \"$main\" && read -r state <\"/proc/$main/stat\"; do case $state in *') T '*) break ;; esac; done\n" \
  "kill -TERM -1\n" \
  KUBERNETES_AWAIT "kill -CONT \"$main\""
