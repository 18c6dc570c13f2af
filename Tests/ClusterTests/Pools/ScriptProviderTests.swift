import ReeveTestSupport
import Foundation
import ReeveMaster
import ReeveModel
import Testing

extension ClusterTests.ParallelTests {
  @Suite("Scripts as providers", .timeLimit(.minutes(5))) struct ScriptProviderTests {
    /// Runs a test with a provider that consists of `script`. The script finds its directory in `$folder`.
    private func with(
      _ script: String,
      timeout: Duration = .seconds(120),
      _ body: (ScriptProvider, TemporaryCluster) async throws -> Void
    ) async throws {
      try await TemporaryCluster.prepare { files in
        let path = try files.write(script: "export folder=\(files.directory)\n\(script)", to: "provider")
        let size = Resources(cpuMillis: 1_500, memory: 4_096, disk: 0)
        var pool = MachinePool(name: "mine", provider: path, resources: size)
        pool.options = #"{"zone":"a"}"#
        try await body(ScriptProvider(pool, tag: "c0ffee00", timeout: timeout), files)
      }
    }

    @Test func `a script gets its arguments, its pool, and user data of any size`() async throws {
      let script = """
        echo "$* $REEVE_POOL $REEVE_POOL_TAG $REEVE_POOL_CPUS $REEVE_POOL_MEMORY $REEVE_POOL_OPTIONS" >>$folder/calls
        case $3 in 3) cat >$folder/input; echo '{"started": 2}' ;; esac
        """
      try await with(script) { provider, files in
        let userData = String(repeating: "a line\n", count: 100_000)
        #expect(try await provider.start(count: 3, key: "1-1", userData: userData) == 2)
        #expect(files.text("input") == userData)
        // This call doesn't read its input.
        #expect(try await provider.start(count: 4, key: "1-2", userData: userData) == 4)
        try await provider.stop(["a", "b"])
        let calls = ["start mine 3 1-1", "start mine 4 1-2", "stop a b"]
        #expect(files.lines("calls") == calls.map { $0 + #" mine c0ffee00 1.5 4096 {"zone":"a"}"# })
      }
    }

    @Test func `a list is read although a background process keeps the output open`() async throws {
      let script = """
        sleep 600 &
        echo $! >$folder/pid
        echo '{"machines": [{"id": "a", "key": "1-1", "state": "starting", "zone": 1},
          {"id": "i-2", "node": "b", "key": "1-2", "state": "stopping"}]}'
        """
      try await with(script) { provider, files in
        let expected = [
          ListedMachine(id: "a", key: "1-1", node: "a"),
          ListedMachine(id: "i-2", key: "1-2", node: "b", isStopping: true),
        ]
        let listed = try await provider.list()
        let pid = try #require(files.lines("pid").first.flatMap { pid_t($0) })
        #expect(listed == expected && Processes.isAlive(pid))
      }
    }

    @Test func `each wrong answer has a reason`() async throws {
      let machine = #"{"id": "a", "key": "k", "state": "running"}"#
      func list(_ text: String) -> String { #"echo '{"machines": [\#(text)]}'"# }
      let answers: [(script: String, cause: ProviderFailure.FailureClass, message: String)] = [
        (#"printf '%s' '{"error": "quota", "message": "No\n\u001bCPUs."}'; exit 1"#, .quota, "No CPUs"),
        (#"echo '{"error": "busy", "message": "later"}'"#, .busy, "later"),
        (#"echo '{"error": "full", "message": "later"}'"#, .failed, #"unknown error "full": later"#),
        ("echo one >&2; echo two >&2; exit 3", .failed, "`list` exited with code 3: two"),
        (list(machine) + "; kill -9 $$", .failed, "`list` exited with code 137"),
        ("printf hello", .failed, #"`list` printed "hello" instead of a JSON object"#),
        ("yes", .failed, "`list` printed more than 8MiB, and was killed"),
        ("true", .failed, #"`list` printed no list "machines""#),
        (list("\(machine), \(machine)"), .failed, #"`list` printed the id "a" twice"#),
        (list("7"), .failed, #"`list` printed a machine without the text "id""#),
        (list(#"{"id": "--all", "state": "running"}"#), .failed, #"`list` printed the invalid id "--all""#),
      ]
      try await with(". $folder/answer") { provider, files in
        for (script, cause, message) in answers {
          _ = try files.write(script, to: "answer")
          await #expect(throws: ProviderFailure(cause, message)) { try await provider.list() }
        }
      }
    }

    @Test func `a script that hangs is killed with its children`() async throws {
      try await with("sleep 600 & sleep 600", timeout: .seconds(1)) { provider, files in
        await #expect(throws: ProviderFailure(.failed, "`stop` was killed after 1s")) {
          try await provider.stop(["a"])
        }
        try await waitUntil("its processes are gone") { Processes.mentioning(files.directory).isEmpty }
      }
    }
  }
}
