import Foundation
import Testing

extension ClusterTests.ParallelTests {
  @Suite("Standard streams", .timeLimit(.minutes(3))) struct StandardStreamTests {
    @Test func `closed streams change neither output nor exit code`() async throws {
      try await TemporaryCluster.run { cluster in
        let ended = try await cluster.shell(
          """
          reeve run -- echo a <&-
          reeve run -- sh -c 'echo lost; exit 3' >&-; echo $?
          reeve run -- sh -c 'echo lost >&2; echo b; exit 4' 2>&-; echo $?
          reeve run -- sh -c 'cat; exit 5' <&- >&- 2>&-; echo $?
          reeve submit --id quiet --wait -- true <&- >&- 2>&-; echo $?
          reeve ps quiet -o name <&- 2>&-
          """
        )
        #expect(ended.stdout == "a\n3\nb\n4\n5\n0\nquiet/true\n", "\(ended)")
      }
    }

    @Test func `a cluster that starts with closed streams writes to no other file`() async throws {
      try await TemporaryCluster.prepare { cluster in
        let ended = try await cluster.shell(
          """
          export REEVE_DATA='\(cluster.data)'
          reeve up --nodes 1 --masters 2 <&- >&- 2>&- & up=$!
          until reeve nodes -o csv 2>/dev/null | grep -q ,up,; do sleep 0.1; done
          reeve run -- echo on
          for p in $up $(pgrep -P $up); do
            for fd in 0 1 2; do readlink /proc/$p/fd/$fd; done
          done | sed 's|.*/log/.*|log|' | sort | uniq -c | awk '{print $2}'
          kill $up; wait $up; echo $?
          """
        )
        #expect(ended.stdout == "on\n/dev/null\nlog\n0\n", "\(ended)")
      }
    }

    /// One call of each verb that prints something.
    private static let verbs = [
      "ps", "ps --queue", "ps done", "nodes", "racks", "masters", "policy", "roles", "offers", "frameworks",
      "top --once",
      "show done", "show done/echo", "logs done", "explain done/echo", "ui --print", "wait --json done",
      "schema",
      "completions bash", "submit -- true", "submit --dry-run -- true", "run -- echo a", "hold done",
      "cancel --json done",
      "simulate --jobs 1", "store check --data '$DATA'", "--version", "--help", "ps --help",
    ]

    @Test func `output that can't be written causes an error, whatever the verb`() async throws {
      try await TemporaryCluster.run { cluster in
        let lines = Self.verbs.map { verb in
          "reeve \(verb.replacing("$DATA", with: cluster.data)) >/dev/full 2>err; echo \"$? $(tail -n 1 err)\""
        }
        let ended = try await cluster.shell(
          (["reeve run --id done -- echo a"] + lines).joined(separator: "\n")
        )
        let said = ended.stdout.split(separator: "\n").dropFirst()
        #expect(said.count == Self.verbs.count)
        for (verb, said) in zip(Self.verbs, said) {
          #expect(said == "125 reeve: can't write standard output: No space left on device", "\(verb)")
        }
        let errors = try await cluster.shell(
          "reeve run -- sh -c 'echo a >&2' 2>/dev/full; echo $?; reeve-spawn --help >/dev/full; echo $?"
        )
        #expect(errors.stdout == "125\n1\n", "\(errors)")
      }
    }

    @Test func `a cluster that can't print its address ends`() async throws {
      try await TemporaryCluster.prepare { cluster in
        let ended = try await cluster.shell("reeve up --data '\(cluster.data)' >/dev/full; echo $?")
        #expect(ended.stdout == "125\n" && ended.stderr.contains("No space left"), "\(ended)")
      }
    }
  }
}
