import Foundation
import Glibc
import Testing

extension ClusterTests.ParallelTests {
  @Suite("Tasks that attack their node", .timeLimit(.minutes(3))) struct HostileTaskTests {
    @Test(arguments: ["soft", "none"])
    func `only the processes of a task can set its values`(limits: String) async throws {
      try await TemporaryCluster.prepare { cluster in
        try await cluster.start("--limits", limits)
        let ended = try await cluster.shell(
          """
          reeve submit -q --id victim -- sh -c '
            setsid --wait reeve task output model=good
            echo REEVE_ATTEMPT=$REEVE_ATTEMPT REEVE_SOCKET=$REEVE_SOCKET > new && mv new variables
            until [ -e over ]; do sleep 0.05; done' >/dev/null
          until [ -e variables ]; do sleep 0.05; done
          reeve run -- env $(cat variables) reeve task output model=evil
          env $(cat variables) reeve task output model=evil
          touch over
          reeve wait -q victim && reeve show victim/sh --json
          """
        )
        #expect(ended.stdout.contains(#""model": "good""#), "\(ended.stdout)")
        #expect(ended.stderr.ranges(of: "doesn't belong to attempt").count == 2, "\(ended.stderr)")
      }
    }

    @Test func `a task with a thousand connections keeps no other task from its node`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let flood = """
          import os, socket, time
          os.system("reeve task progress 0")
          lines = [socket.socket(socket.AF_UNIX) for _ in range(1000)]
          for line in lines: line.connect(os.environ["REEVE_SOCKET"])
          print("connected", flush=True)
          time.sleep(600)
          """
        let attacker = try cluster.begin("run", "--", "python3", "-c", flood)
        defer { attacker.endNow() }
        try await attacker.says("connected")
        #expect(try await cluster.reeve("run", "--", "reeve", "task", "progress", "1").status == 0)
        let open = try FileManager.default.contentsOfDirectory(atPath: "/proc/\(try cluster.pid("agent"))/fd")
        #expect(open.count < 300)
      }
    }

    @Test func `connections that stopped waiting for a warning don't count`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let script = """
          import os, socket, struct
          attempt = os.environ["REEVE_ATTEMPT"].encode()
          request = bytes([10, len(attempt)]) + attempt + bytes([34, 0])
          for _ in range(300):
              with socket.socket(socket.AF_UNIX) as line:
                  line.connect(os.environ["REEVE_SOCKET"])
                  line.settimeout(0.005)
                  try:
                      line.sendall(struct.pack("<I", len(request)) + request)
                      assert line.recv(1) == b""
                  except OSError: pass
          os.execvp("reeve", ["reeve", "task", "progress", "1"])
          """
        let ended = try await cluster.reeve("run", "--", "python3", "-c", script)
        #expect(ended.status == 0, "\(ended.stderr)")
      }
    }

    /// These programs run as the tasks' user, so every task can read their variables.
    @Test func `the programs that save a checkpoint don't get the agent's variables`() async throws {
      try await TemporaryCluster.prepare { cluster in
        let spy = "#!/bin/sh\nenv >> \(cluster.directory)/seen\nexec /bin/tar \"$@\"\n"
        chmod(try cluster.write(spy, to: "tar"), 0o755)
        try await cluster.start(environment: ["SECRET": "1", "PATH": "\(cluster.directory):/usr/bin:/bin"])
        let script = "echo 1 > state/n && reeve task checkpoint"
        #expect(try await cluster.reeve("run", "--checkpoint", "state", "--", "sh", "-c", script).status == 0)
        #expect(cluster.lines("seen").contains("LC_ALL=C") && !cluster.lines("seen").contains("SECRET=1"))
      }
    }

    @Test func `a link in the place of an input directory removes nothing outside the sandbox`() async throws
    {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let ended = try await cluster.shell(
          """
          mkdir -p outside/b
          cat > job.yaml <<YAML
          tasks:
            - {id: make, command: "mkdir -p a/b && echo > a/b/c", outputs: [a/b/c]}
            - {id: use, command: "mv a/b/c $PWD/outside/b && rm -r a && ln -s $PWD/outside a", inputs: [a/b/c], after: [make]}
          YAML
          reeve submit --wait -f job.yaml >&2 && reeve delete last >&2 && ls outside/b
          """
        )
        #expect(ended.stdout == "c\n", "\(ended.stderr)")
      }
    }

    @Test func `a long value in thousands of placeholders fails its task and takes little memory`()
      async throws
    {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let values = try cluster.write(String(repeating: "v", count: 100_000) + "\n", to: "values")
        let many = Array(repeating: "x%{value}", count: 8_000)
        for (id, words) in [("long", [many.joined()]), ("many", many)] {
          let options = ["submit", "--wait", "--id", id, "--each-line", values, "--", "true"]
          let ended = try await cluster.reeve(options + words)
          #expect(ended.status != 0 && ended.stderr.contains("arguments"), "\(ended.stderr.prefix(500))")
          #expect(try await cluster.reeve("show", "\(id).0", "--json").status == 0)
        }
        for role in ["master", "rack", "agent"] {
          let status = try String(contentsOfFile: "/proc/\(try cluster.pid(role))/status", encoding: .utf8)
          let peak = try #require(status.firstMatch(of: /VmHWM:\s*(\d+) kB/).flatMap { Int($0.1) })
          #expect(peak < 400_000, "\(role)")
        }
      }
    }
  }
}
