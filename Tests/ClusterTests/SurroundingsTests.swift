import Foundation
import ReeveTestSupport
import Testing

extension ClusterTests.ParallelTests {
  @Suite("Environment of Reeve", .timeLimit(.minutes(3))) struct SurroundingsTests {
    /// The signal comes as soon as the master has changed its default action.
    @Test func `a master that is starting doesn't lose SIGTERM`() async throws {
      func hasChangedAction(_ pid: pid_t) -> Bool {
        Processes.ignores(SIGTERM, pid) || Processes.handles(SIGTERM, pid)
      }
      try await TemporaryCluster.prepare { cluster in
        for _ in 0..<30 {
          let master = try cluster.begin("master", "--data", cluster.data, "--address", "127.0.0.1:0")
          defer { master.endNow() }
          while !hasChangedAction(master.pid), !master.hasEnded { await Task.yield() }
          try #require(!master.hasEnded, "\(master.stderr)")
          master.send(SIGTERM)
          _ = try await master.end()
        }
      }
    }

    /// Opening a named pipe blocks, like the replay of a very long journal.
    @Test func `a master ends on SIGTERM while it still reads its files`() async throws {
      try await TemporaryCluster.prepare { cluster in
        try #require(mkdir(cluster.data, 0o700) == 0 || errno == EEXIST)
        try #require(mkdir("\(cluster.data)/master", 0o700) == 0)
        try #require(mkfifo("\(cluster.data)/master/lock", 0o600) == 0)
        let master = try cluster.begin("master", "--data", cluster.data, "--address", "127.0.0.1:0")
        defer { master.endNow() }
        try await waitUntil("it handles the signal") { Processes.handles(SIGTERM, master.pid) }
        master.send(SIGTERM)
        #expect(try await master.end().status == 0, "\(master.stderr)")
      }
    }

    /// The address of a socket has space for 107 bytes.
    @Test(arguments: [90, 108, 150, 800])
    func `tasks can reach their node below a path of any length`(bytes: Int) async throws {
      try await TemporaryCluster.prepare { cluster in
        var data = cluster.directory
        while data.utf8.count < bytes - 60 { data += "/a-folder-with-a-long-name" }
        data += "/" + String(repeating: "x", count: max(1, bytes - data.utf8.count - 1))
        let up = try cluster.begin("up", "--data", data, "--nodes", "1")
        defer { up.send(15) }
        try await up.says("export REEVE_TOKEN_FILE=")
        let environment = ["REEVE_ADDRESS": "", "REEVE_TOKEN_FILE": "", "REEVE_DATA": data]
        let script = "reeve task progress 50% half && reeve task output n=1 && echo told"
        let ended = try await cluster.reeve("run", "--", "sh", "-c", script, environment: environment)
        #expect(ended.status == 0 && ended.stdout == "told\n", "\(ended)")
        up.send(15)
        #expect(try await up.end().status == 0)
      }
    }

    @Test func `after five seconds, up says what it waits for`() async throws {
      try await TemporaryCluster.prepare { cluster in
        // No node can start without a supervisor.
        let up = try cluster.program(
          try Built.reeve(),
          ["up", "--data", cluster.data],
          environment: ["REEVE_SPAWN": "/nowhere/reeve-spawn"]
        )
        try await waitUntil("it says so") { up.stderr.contains("reeve: waiting for 1 of 1 node. The log of") }
        #expect(up.stdout.isEmpty)
        up.send(15)
        #expect(try await up.end().status == 0)
      }
    }

    @Test func `thousands of arguments and variables arrive unchanged and in order`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let ended = try await cluster.shell(
          """
          variables=$(for i in $(seq 500); do echo "--env A$i=$i"; done)
          for verb in 'run' 'submit -q --id late --wait'; do
            reeve $verb $variables --env A7=last -- sh -c 'echo $# $1 ${3000} ${3002} $A1 $A7 $A500' x $(seq 3000) -- --env
          done
          reeve logs late
          """
        )
        let line = "3002 1 3000 --env 1 last 500\n"
        #expect(ended.stdout == "\(line)late\n\(line)", "\(ended)")
      }
    }

    /// An example is libfaketime. It removes itself from `LD_PRELOAD`, which moves the environment in memory.
    @Test func `a preloaded library that changes the environment changes no command`() async throws {
      try await TemporaryCluster.prepare { cluster in
        let source = try cluster.write(
          """
          #include <stdlib.h>
          __attribute__((constructor)) static void begin(void) {
            for (char name[] = "MOVED_A"; name[6] <= 'Z'; name[6]++) setenv(name, "1", 1);
          }
          """,
          to: "moves.c"
        )
        let library = "\(cluster.directory)/moves.so"
        let compiler = try cluster.program(
          "/usr/bin/cc",
          ["-shared", "-fPIC", "-o", library, source],
          environment: [:]
        )
        #expect(try await compiler.end().status == 0)
        let preload = ["LD_PRELOAD": library]
        try await cluster.start(["--masters", "2"], environment: preload)
        let ended = try await cluster.reeve("run", "--", "echo", "a b", "c", environment: preload)
        #expect(ended.status == 0 && ended.stdout == "a b c\n", "\(ended)")
        let nodes = try await cluster.reeve("nodes", "-o", "name", environment: preload)
        #expect(nodes.stdout == "node-0\n", "\(nodes)")
        let wrong = try await cluster.reeve("nodes", "--wrong", environment: preload)
        #expect(wrong.status == 2 && wrong.stderr.contains("--wrong"), "\(wrong)")
        // Tasks of a workflow also run this program.
        let inside = try await cluster.reeve(
          "run",
          "--env",
          "LD_PRELOAD=\(library)",
          "--",
          "reeve",
          "task",
          "progress",
          "1"
        )
        #expect(inside.status == 0, "\(inside)")
      }
    }
  }
}
