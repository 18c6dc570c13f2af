import Glibc
import ReeveModel
import ReeveNode
import Testing

@Suite("Output to files") struct OutputFileTests {
  /// Runs scripts one after the other, each with these files.
  private func run(
    _ scripts: [String],
    _ files: OutputFiles,
    directory: String = "",
    account: Account? = nil,
    in node: TestNode
  ) async throws -> Events {
    try node.makeSlots()
    let events = Events()
    let (supervisor, _) = try node.connect(events)
    for (i, script) in scripts.enumerated() {
      var request = node.shell(UInt64(i + 1), script, slot: 1)
      request.outputFiles = files
      request.directory = directory
      request.rights.account = account
      supervisor.spawn([request])
      try await waitUntil("it has ended") { events.ends.count + events.failures.count == i + 1 }
    }
    return events
  }

  @Test func `each start empties the files, and missing directories are made`() async throws {
    try await TestNode.run { node in
      let files = OutputFiles(stdout: "new/deep/out", stderr: "\(node.directory)/err")
      let events = try await run(
        ["echo a long line; echo first >&2", "echo next"],
        files,
        directory: node.directory,
        in: node
      )
      #expect(events.ends.map(\.exit) == [.code(0), .code(0)])
      #expect(node.text("new/deep/out") == "next\n" && node.text("err").isEmpty)
      #expect(events.ends.allSatisfy { !$0.touchedSlot })
    }
  }

  @Test func `both streams can append to one file`() async throws {
    try await TestNode.run { node in
      let files = OutputFiles(stdout: "all", stderr: "all", appends: true)
      _ = try await run(["echo 1; echo 2 >&2; echo 3", "echo 4"], files, directory: node.directory, in: node)
      #expect(node.text("all") == "1\n2\n3\n4\n")
    }
  }

  @Test func `a relative file is in the sandbox, and one stream can stay in the slot`() async throws {
    try await TestNode.run { node in
      _ = try await run(["echo out; echo err >&2"], OutputFiles(stdout: "out"), in: node)
      #expect(node.text("slots/1/work/out") == "out\n" && node.text("slots/1/stderr") == "err\n")
    }
  }

  @Test(arguments: [("/proc/none/out", ENOENT), ("slots", EISDIR), ("pipe", ENXIO)])
  func `a file that can't be opened is a failed start`(file: String, reason: Int32) async throws {
    try await TestNode.run { node in
      #expect(mkfifo("\(node.directory)/pipe", 0o600) == 0)
      let events = try await run(["true"], OutputFiles(stdout: file), directory: node.directory, in: node)
      #expect(events.ends.isEmpty && events.failures.map(\.step) == [.output])
      #expect(events.failures.map(\.errno) == [reason])
    }
  }

  @Test(.enabled(if: geteuid() == 0, "only root can choose another user"))
  func `files are opened as the user of the task`() async throws {
    try await TestNode.run { node in
      let nobody = try #require(Account(named: "nobody"))
      #expect(chmod(node.directory, 0o755) == 0)
      let events = try await run(
        ["true"],
        OutputFiles(stdout: "\(node.directory)/out"),
        directory: "/",
        account: nobody,
        in: node
      )
      #expect(events.failures.map(\.errno) == [EACCES], "\(events.all)")
    }
  }

  @Test func `the file is read back, and a missing one or a device has no output`() async throws {
    try await TestNode.run { node in
      _ = try await run(["seq 3"], OutputFiles(stdout: "out"), directory: node.directory, in: node)
      func file(_ path: String) -> OutputLog.ChosenFile { .init(path, in: node.directory, of: nil) }
      #expect(OutputLog.size(of: file("\(node.directory)/out")) == 6)
      #expect(try OutputLog.read(file("out"), from: 2, atMost: 2)?.bytes == Array("2\n".utf8))
      #expect(try OutputLog.read(file("gone"), from: 0, atMost: 9) == nil)
      #expect(try OutputLog.read(file("/dev/null"), from: 0, atMost: 9)?.bytes == [])
    }
  }
}
