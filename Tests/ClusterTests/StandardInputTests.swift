import Foundation
import Testing

extension ClusterTests.ParallelTests {
  @Suite("Standard input", .timeLimit(.minutes(3))) struct StandardInputTests {
    @Test func `run passes on a short input, a large one, and one that comes late`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let ended = try await cluster.shell(
          """
          echo short | reeve run -- cat
          printf 'a\\000\\377' | reeve run -- od -An -tx1
          head -c 30000000 /dev/zero | reeve run -- wc -c
          (echo first; sleep 0.5; echo second) | reeve run -- sh -c 'read a; echo "got $a"; cat'
          reeve run -- wc -c </dev/null
          """
        )
        #expect(ended.stdout == "short\n 61 00 ff\n30000000\ngot first\nsecond\n0\n", "\(ended)")
      }
    }

    @Test func `with -n, run leaves standard input to others`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let ended = try await cluster.shell(
          "seq 3 | while read line; do reeve run -n -- sh -c 'echo $0; cat' $line; done"
        )
        #expect(ended.stdout == "1\n2\n3\n", "\(ended)")
      }
    }

    @Test func `run ends with its task, even if standard input never ends`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let ended = try await cluster.shell(
          """
          yes | reeve run -- head -1
          mkfifo silent; reeve run -- echo done 0<>silent
          """
        )
        #expect(ended.stdout == "y\ndone\n", "\(ended)")
      }
    }

    @Test func `another attempt of a task reads its standard input again`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let script = "cat; test -e tried || { touch tried; exit 1; }"
        let ended = try await cluster.shell(
          "(echo a; sleep 0.3; echo b) | reeve run --retries 1 --retry-delay 10ms -- sh -c '\(script)'; echo $?"
        )
        #expect(ended.stdout == "a\nb\na\nb\n0\n", "\(ended)")
        #expect(ended.stderr.contains("starts over") && ended.stderr.contains("took 2 attempts"), "\(ended)")
      }
    }

    @Test func `submit keeps the content of a file, or its own input, for all attempts`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let ended = try await cluster.shell(
          """
          seq 100000 >numbers; printf '#!/bin/bash\nread a; echo "script got $a"\n' >script.sh
          reeve submit -q --id file --stdin numbers --array 1-2 -- md5sum
          reeve submit -q --id again --stdin numbers -- sh -c 'md5sum; test -e mended'; rm numbers
          echo own | reeve submit -q --id own --stdin - -- cat
          echo ignored | reeve submit -q --id none -- wc -c
          echo line | reeve submit -q --id script --stdin - script.sh
          echo 'tasks: [{command: "cat; echo", stdin: text}]' | reeve submit -q --id filed -f -
          reeve wait -q file again own none script filed
          touch mended; reeve retry again >&2; reeve wait -q again
          reeve logs file.2; reeve logs again; seq 100000 | md5sum
          for job in own none script filed; do reeve logs $job; done
          ls ../data/agent/node-0/store/objects | wc -l
          """
        )
        let lines = ended.stdout.split(separator: "\n").dropFirst(6).map(String.init)
        #expect(lines.count == 8 && Set(lines.prefix(3)).count == 1, "\(ended)")
        // The node keeps the large input once for both jobs, and the master keeps the others.
        #expect(lines.dropFirst(3) == ["own", "0", "script got line", "text", "1"], "\(ended)")
      }
    }

    @Test func `submit refuses an input that is too large or never ends`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        for source in ["--stdin /dev/zero", "--stdin - </dev/zero"] {
          let ended = try await cluster.shell("reeve submit \(source) -- cat")
          #expect(ended.status == 3 && ended.stderr.contains("more than 16MiB"), "\(ended)")
        }
        #expect(try await cluster.reeve("ps", "--all", "--json").stdout == "[]\n")
      }
    }
  }
}
