import ReeveTestSupport
import Foundation
import Glibc
import Testing

extension ClusterTests.ParallelTests {
  @Suite("Start and end of reeve up", .timeLimit(.minutes(2))) struct UpTests {
    private func start(_ cluster: TemporaryCluster, _ more: String...) async throws -> Program {
      let up = try cluster.begin(["up", "--data", cluster.data] + more)
      try await up.says("export REEVE_TOKEN_FILE=")
      return up
    }

    @Test func `a process that can't listen says why, and ends`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        for verb in ["up", "master", "rack", "agent"] {
          let data = verb == "rack" ? [] : ["--data", "\(cluster.directory)/other-\(verb)"]
          for (address, reason) in [(cluster.address, "already in use"), ("192.0.2.1:7070", "Cannot assign")]
          {
            let ended = try await cluster.begin([verb, "--address", address] + data).end()
            #expect(ended.status == 6 && ended.stderr.contains(reason), "\(verb): \(ended)")
          }
        }
      }
    }

    @Test func `a command waits for a cluster that is starting, and otherwise says how to start one`()
      async throws
    {
      try await TemporaryCluster.prepare { cluster in
        // A command that waits in vain doesn't end within the test.
        func nodes() async throws -> Ended {
          let environment = ["REEVE_ADDRESS": "", "REEVE_TOKEN_FILE": "", "REEVE_DATA": cluster.data]
          return try await cluster.reeve("nodes", "--connect-timeout", "1h", environment: environment)
        }
        let never = try await nodes()
        #expect(never.status == 6 && never.stderr.contains("reeve up"), "\(never)")
        try await cluster.start()
        #expect(try await nodes().status == 0)
        try await cluster.stop()
        let ended = try await nodes()
        #expect(ended.status == 6 && ended.stderr.contains("reeve up"), "\(ended)")
        #expect(ended.stderr.split(separator: "\n").count == 2, "\(ended)")
        let early = try await cluster.shell(
          """
          export REEVE_ADDRESS= REEVE_TOKEN_FILE= REEVE_DATA='\(cluster.data)'
          reeve up >/dev/null & up=$!
          until grep -qx $up "$REEVE_DATA/up.lock"; do sleep 0.01; done
          reeve nodes --connect-timeout 1h -o name; echo $?
          kill $up; wait $up
          """
        )
        #expect(early.stdout == "node-0\n0\n", "\(early)")
        let before = cluster.address
        try await cluster.start()
        #expect(cluster.address == before)
      }
    }

    @Test func `the next start has the first address again, also after a fail-over`() async throws {
      try await TemporaryCluster.prepare { cluster in
        try await cluster.start("--masters", "2")
        let first = String(cluster.address.prefix { $0 != "," })
        #expect(try await cluster.reeve("masters", "promote").status == 0)
        try await waitUntil("another master leads") { !cluster.text("data/address").hasPrefix(first) }
        try await cluster.stop()
        try await cluster.start()
        #expect(cluster.address == first)
      }
    }

    private func stop(_ up: Program) async throws -> String {
      up.send(SIGINT)
      let ended = try await up.end()
      #expect(ended.status == 0, "\(ended)")
      return ended.stderr
    }

    @Test func `running tasks outlive the cluster, unless it is told to stop them`() async throws {
      try await TemporaryCluster.prepare { cluster in
        let environment = ["REEVE_DATA": cluster.data]
        let first = try await start(cluster)
        #expect(first.stderr.contains("reeve: the cluster is ready: 1 node with "), "\(first.stderr)")
        let page = try #require(first.stderr.firstMatch(of: /reeve ui \((http:[^)]+)\)/)).1
        let link = try await cluster.reeve("ui", "--print", environment: environment)
        #expect(link.stdout.hasPrefix("\(page)/login"), "\(link)")
        let submitted = try await cluster.reeve(
          ["submit", "--id", "long", "--", "sh", "-c", "echo $$ >> pids; exec sleep 1000"],
          environment: environment
        )
        #expect(submitted.status == 0, "\(submitted)")
        try await waitUntil("the task runs") { cluster.lines("pids").count == 1 }
        let pid = try #require(pid_t(cluster.lines("pids")[0]))
        let continues = try await stop(first)
        #expect(continues.contains("and 1 task continues: long/sh\n"), "\(continues)")
        #expect(Processes.isAlive(pid))

        let stopped = try await stop(try await start(cluster, "--stop-tasks"))
        #expect(stopped.contains("reeve: stopping 1 task: long/sh\n"), "\(stopped)")
        #expect(!Processes.isAlive(pid))

        let last = try await start(cluster, "--stop-tasks")
        try await waitUntil("the task runs again") { cluster.lines("pids").count == 2 }
        _ = try await stop(last)
      }
    }

    @Test func `a detached cluster starts without problems, and down stops it and its tasks`() async throws {
      try await TemporaryCluster.prepare { cluster in
        let ended = try await cluster.shell(
          """
          unset REEVE_ADDRESS REEVE_TOKEN_FILE; export REEVE_DATA='\(cluster.data)'; cd '\(cluster.directory)'
          reeve down; echo "unknown $?"
          reeve up --detach --address 192.0.2.1:7; echo "failed $?"
          variables=$(reeve up --detach --nodes 2 --limits none); echo "started $?"
          grep -hE ' (warning|error) |failed' data/log/{node,rack}-*.log
          reeve up --detach; echo "twice $?"
          reeve submit -q --id long -- sh -c 'echo $$ >pid; sleep 1000'
          until [ -s pid ]; do sleep 0.05; done
          reeve down; echo "stopped $?"
          kill -0 $(cat pid) && ! reeve nodes && echo continues
          reeve down --stop-tasks && ! kill -0 $(cat pid) && echo ended
          reeve down; echo "again $?"
          """
        )
        let expected = "unknown 4\nfailed 6\nstarted 0\ntwice 3\nlong\nstopped 0\ncontinues\nended\nagain 0\n"
        #expect(ended.stdout == expected, "\(ended)")
      }
    }

    @Test func `a start without options uses the last ones, and other options name the dropped ones`()
      async throws
    {
      try await TemporaryCluster.prepare { cluster in
        let ended = try await cluster.shell(
          """
          unset REEVE_ADDRESS REEVE_TOKEN_FILE; export REEVE_DATA='\(cluster.data)'; cd '\(cluster.directory)'
          trap 'reeve down --stop-tasks' EXIT
          umask 022; printf '#!/bin/sh\\necho epilog >>%s/log\\n' "$PWD" >clean; chmod +x clean
          reeve up --detach --nodes 2 --epilog "$PWD/clean" --attribute a=1 --attribute b=2 >/dev/null; reeve down
          cd /; reeve up --detach --data "$REEVE_DATA" >/dev/null; reeve run -n --sandbox -- true; reeve down
          reeve up --detach --nodes=1 --attribute=a=3 >/dev/null; reeve run -n --sandbox -- true
          cat '\(cluster.directory)/log'
          """
        )
        #expect(ended.stdout == "epilog\n", "\(ended)")
        #expect(ended.stderr.contains("of the last start: --nodes 2 --epilog /"), "\(ended)")
        #expect(ended.stderr.contains("this start drops --attribute b, --epilog\n"), "\(ended)")
      }
    }

    @Test func `a lower memory of the node kills no running task, and applies after it`() async throws {
      try await TemporaryCluster.prepare { cluster in
        let ended = try await cluster.shell(
          """
          unset REEVE_ADDRESS REEVE_TOKEN_FILE; export REEVE_DATA='\(cluster.data)'; cd '\(cluster.directory)'
          trap 'reeve down --stop-tasks' EXIT
          hold='dd if=/dev/zero bs=90M count=1 | { head -c 1 >$0; until [ -e $0.end ]; do sleep 0.1; done; }'
          reeve up --detach --memory 512MiB >/dev/null
          reeve submit -q --id large --memory 128MiB -- sh -c "$hold" large
          until [ -e large ]; do sleep 0.05; done
          reeve down; reeve up --detach --memory 64MiB >/dev/null
          touch large.end; reeve wait -q large; echo "large $?"
          until [ "$(cat data/agent/node-0/memory-limit)" = 67108864 ]; do sleep 0.05; done
          reeve run -n -- bash -c 'exec dd if=/dev/zero bs=90M count=1 > >(sleep 1000)' 2>&1 | grep -qi memory && echo limited
          """
        )
        #expect(ended.stdout == "large\nlarge 0\nlimited\n", "\(ended)")
      }
    }
  }
}
