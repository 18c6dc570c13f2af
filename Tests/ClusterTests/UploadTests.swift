import Foundation
import Testing

extension ClusterTests.ParallelTests {
  /// The examples of the manual show the usual cases.
  @Suite("Uploaded files", .timeLimit(.minutes(2))) struct UploadTests {
    @Test func `each task has its own copy on any node, and only changes are sent again`() async throws {
      try await TemporaryCluster.run(nodes: 2) { cluster in
        let project = "\(cluster.directory)/project"
        try FileManager.default.createDirectory(atPath: project, withIntermediateDirectories: true)
        for i in 0..<5 {
          let bytes = Data(repeating: UInt8(i), count: 3 << 20)
          try bytes.write(to: URL(filePath: "\(project)/\(i).dat"))
        }
        func archives() throws -> Int {
          try (0...1).reduce(0) { sum, node in
            let store = "\(cluster.data)/agent/node-\(node)/store/objects"
            return try sum + FileManager.default.contentsOfDirectory(atPath: store).count
          }
        }
        let script = "cat text *.dat | wc -c; echo %{index} >> text; cat text"
        func run(_ id: String) async throws -> String {
          let words = ["submit", "-q", "--id", id, "--upload", project, "--array", "0-1", "--wait"]
          let ended = try await cluster.reeve(words + ["--", "sh", "-c", script])
          #expect(ended.status == 0, "\(ended)")
          return try await cluster.reeve("logs", "--no-prefix", id).stdout
        }
        _ = try cluster.write("one\n", to: "project/text")
        #expect(try await run("first") == "15728644\none\n0\n15728644\none\n1\n")
        let before = try archives()
        _ = try cluster.write("two\n", to: "project/text")
        #expect(try await run("second") == "15728644\ntwo\n0\n15728644\ntwo\n1\n")
        // Both nodes have one more.
        #expect(try archives() == before + 2)
        let files = try await cluster.reeve("ls", "second.1", "-o", "name")
        #expect(files.stdout == "text\n", "\(files)")
      }
    }

    @Test func `no variable leads a task from its copy back to the original files`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let ended = try await cluster.shell(
          """
          printf '#!/bin/sh\\n#SBATCH -c 1\\n[ "$SLURM_SUBMIT_DIR" = "$REEVE_SANDBOX" ]' > job.sh
          reeve submit --upload . --wait job.sh >&2; echo $?
          reeve run --upload --env-all -- printenv PWD REEVE_SANDBOX | uniq -c | awk '{print $1}'
          reeve run -- printenv PWD
          """
        )
        #expect(ended.stdout == "0\n2\n\(cluster.directory)/work\n", "\(ended.stderr)")
      }
    }

    @Test func `no file is left out silently because of its name`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let ended = try await cluster.shell(
          #"""
          echo 1 > $'\xc3\xa9'; echo 2 > $'e\xcc\x81'
          reeve run --upload -- sh -c 'cat * | sort'
          mkdir $'d\xe9'
          reeve run --upload -- echo sent
          """#
        )
        #expect(ended.stdout == "1\n2\n" && ended.stderr.contains("isn't UTF-8"), "\(ended.stderr)")
      }
    }

    @Test func `files that can't be sent are named before anything is submitted`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let script = """
          mkdir large home; truncate -s 101M large/data; HOME=$PWD/home
          for dir in large home; do reeve submit --upload $dir -- true; echo $?; done
          reeve ps -o name --all
          """
        let ended = try await cluster.shell(script)
        #expect(ended.stdout == "2\n2\n", "\(ended)")
        #expect(ended.stderr.contains("the largest is \"data\" (101MiB)"), "\(ended)")
        #expect(ended.stderr.contains("contains your home directory"), "\(ended)")
      }
    }
  }
}
