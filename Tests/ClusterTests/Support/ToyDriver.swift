import Glibc
import Testing

/// A driver for tests, which runs commands on the node. Files in the directory `toy` make it misbehave.
///
/// While `hang-VERB` exists, that command waits, and so does a process that it has detached. If `fail-VERB`
/// exists, it prints the file and exits with 1. All calls except `check` are appended to `calls`.
enum ToyDriver {
  /// Writes the program.
  /// - Returns: its path.
  static func install(in cluster: TemporaryCluster) throws -> String {
    let toy = "\(cluster.directory)/toy"
    mkdir(toy, 0o777)
    let path = try cluster.write("#!/bin/bash\nTOY=\(toy)\n\(script)", to: "toy-driver")
    _ = try cluster.write("", to: "toy/calls")
    for (file, mode) in [(cluster.directory, 0o755), (toy, 0o777), (path, 0o755), ("\(toy)/calls", 0o666)] {
      chmod(file, mode_t(mode))
    }
    return path
  }

  private static let script = #"""
    verb=$1; shift
    [ $verb = check ] || echo "$verb${1:+ $1}" >> $TOY/calls
    if [ -e $TOY/hang-$verb ]; then
      if [ $verb != run ]; then
        (setsid sh -c "trap '' TERM; while [ -e $TOY ]; do sleep 1; done" & echo $! > $TOY/detached-$verb)
      fi
      echo $$ > $TOY/new-$verb; mv $TOY/new-$verb $TOY/pid-$verb
      while [ -e $TOY/hang-$verb ]; do sleep 0.05; done
    fi
    if [ -e $TOY/fail-$verb ]; then cat $TOY/fail-$verb >&2; exit 1; fi
    case $verb in
    check) echo toy 1.0 ;;
    fetch)
      echo "$(id -un) $REEVE_DRIVER_PULL" >> $TOY/calls
      [ -e "$REEVE_DRIVER_CACHE/$1" ] || new=new
      touch "$REEVE_DRIVER_CACHE/$1" && echo "sha256:$1$(cat $TOY/version 2>/dev/null) 1000 $new" ;;
    remove) rm "$REEVE_DRIVER_CACHE/$1" ;;
    list) ls $TOY | sed -n 's/^container-//p' ;;
    clean) rm -f $TOY/container-$1 ;;
    run)
      env > $TOY/container-$REEVE_DRIVER_ATTEMPT
      case $1 in
      broken) exit 125 ;;
      gone) echo "image-missing it was deleted" > $REEVE_DRIVER_ERROR; exit 125 ;;
      esac
      shift
      [ $# != 0 ] || { echo "could-not-start the image has no command" > $REEVE_DRIVER_ERROR; exit 127; }
      for name in $REEVE_DRIVER_VARIABLES; do value=REEVE_DRIVER_SET_$name; all+=("$name=${!value}"); done
      # Nothing is mounted, so the command finds reeve at the source of its mount.
      programs=$(echo "$REEVE_DRIVER_MOUNTS" | cut -f1 | sed -n 's|/reeve$||p')
      exec env -i "PATH=$PATH:$programs" "${all[@]}" "$@" ;;
    esac
    """#
}

extension TemporaryCluster {
  /// Runs a script that uses `ToyDriver`, and compares its output. `await COMMAND` waits for a condition.
  func expectToy(_ script: String, prints expected: String, sourceLocation: SourceLocation = #_sourceLocation)
    async throws
  {
    let prelude = #"""
      TOY=\#(directory)/toy; : > $TOY/calls
      await() { until eval "$1" >/dev/null 2>&1; do sleep 0.1; done; }
      task() { reeve ps $1 -o jsonl | cut -d'"' -f4; }
      field() { reeve show $(task $1) --json | python3 -c "import json, sys; t = json.load(sys.stdin); print($2)"; }
      result() { reeve wait $1 >/dev/null 2>&1; field $1 "t['state'], t['reason'], t['message']"; }
      submit() { reeve submit -q --allow-pending --id "$@" >/dev/null; }

      """#
    let ended = try await shell(prelude + script)
    #expect(ended.stdout == expected + "\n", "\(ended.stderr)", sourceLocation: sourceLocation)
  }
}
