import Foundation
import Testing

extension ClusterTests.ParallelTests {
  /// The examples of the manual show the usual cases.
  @Suite("Files of tasks", .timeLimit(.minutes(2))) struct SandboxFilesTests {
    @Test func `files of a running task are copied, with their mode, and large ones in parts`() async throws {
      try await TemporaryCluster.run { cluster in
        let script = "seq 300000 > large; touch empty; echo true > run; chmod +x run; touch ready; sleep 600"
        try await cluster.submit("--sandbox", "--id", "long", script: script)
        try await waitUntil("the task has written its files") {
          try await cluster.reeve("ls", "long", "ready").status == 0
        }
        let got = try await cluster.reeve("get", "long", "--to", "copy/of")
        #expect(got.status == 0 && got.stdout.hasPrefix("copied 4 files (1.9MiB)"), "\(got)")
        let expected = (1...300_000).map { "\($0)\n" }.joined()
        #expect(cluster.text("copy/of/large") == expected)
        #expect(FileManager.default.isExecutableFile(atPath: "\(cluster.directory)/copy/of/run"))
        let again = try await cluster.reeve("get", "long", "--to", "copy/of")
        #expect(again.stdout.contains("4 files are already here"), "\(again)")
        #expect(try await cluster.reeve("cancel", "long").status == 0)
      }
    }

    @Test func `a full disk ends the copy with the next step, and leaves no incomplete file`() async throws {
      try await TemporaryCluster.run { cluster in
        try await cluster.submit("--sandbox", "--id", "big", "--wait", script: "echo a > a; seq 100000 > b")
        // The limit on the size of a file acts like a full disk.
        let limited = "ulimit -f 64; trap '' XFSZ; reeve get big --to full; echo $?; ls -A full"
        let got = try await cluster.shell(limited)
        #expect(got.stdout == "125\na\n" && got.stderr.contains("can't write \"full/b\""), "\(got)")
        #expect(got.stderr.contains("repeat the command"))
      }
    }

    @Test func `without files there is a reason instead of an empty result`() async throws {
      try await TemporaryCluster.run { cluster in
        try await cluster.submit("--sandbox", "--id", "none", "--wait", script: "true")
        let script = "mkdir out; mkfifo pipe; ln -s /etc out/etc"
        try await cluster.submit("--sandbox", "--id", "some", "--wait", script: script)
        try await cluster.submit("--sandbox", "--id", "held", "--hold", script: "true")
        for verb in ["ls", "get"] {
          let none = try await cluster.reeve(verb, "none")
          #expect(none.status == 4 && none.stderr.contains("none/sh has no files"), "\(none)")
          let missing = try await cluster.reeve(verb, "some", "nothing")
          #expect(missing.status == 4 && missing.stderr.contains("\"nothing\" not found"), "\(missing)")
          let held = try await cluster.reeve(verb, "held")
          #expect(held.status == 6 && held.stderr.contains("hasn't started"), "\(held)")
        }
        try await cluster.submit(
          "--sandbox",
          "--id",
          "one",
          "--array",
          "1-2",
          "--wait",
          script: "test %{index} = 1 || echo a > a"
        )
        let one = try await cluster.reeve("get", "one", "--to", "one")
        #expect(one.status == 0 && one.stdout == "copied 1 file (2B)\n", "\(one)")
        #expect(one.stderr.contains("nothing copied from 1 task: one/sh.1 has no files"), "\(one)")
        let links = try await cluster.reeve("get", "some", "--to", "links")
        #expect(links.status == 4, "\(links)")
        let notice = "left out \"out/etc\", a link to \"/etc\", and 1 other file"
        #expect(links.stderr.contains(notice), "\(links)")
        // Both links stay inside on their own. Together they would lead to the parent of `chain`.
        try await cluster.submit("--sandbox", "--id", "up", "--wait", script: "mkdir a; ln -s .. a/b")
        let chain = try await cluster.shell("mkdir chain; ln -s . chain/a; reeve get up --to chain; ls chain")
        #expect(chain.stdout == "a\n" && chain.stderr.contains("leads out of the link"), "\(chain)")
      }
    }
  }
}
