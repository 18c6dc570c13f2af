import Foundation
import Glibc
import ReeveNode
import Testing

@Suite("Standard input of programs") struct InputTests {
  init() {
    // Writing to a pipe without a reader would end the tests. An agent ignores this signal, too.
    signal(SIGPIPE, SIG_IGN)
  }

  private func inputs(_ node: TestNode, running: Set<UInt64> = []) throws -> InputDirectory {
    try InputDirectory(node: node.directory, running: running)
  }

  private func left(_ node: TestNode) throws -> [String] {
    try FileManager.default.contentsOfDirectory(atPath: "\(node.directory)/input")
  }

  /// Writes everything to a program that reads it.
  private func write(_ bytes: [UInt8], at offset: UInt64 = 0, to attempt: UInt64, _ inputs: InputDirectory)
    async throws
  {
    try await waitUntil("the program has got it") {
      inputs.write(bytes, at: offset, to: attempt).acceptedBytes == offset + UInt64(bytes.count)
    }
  }

  @Test func `a program reads a whole input, and finds none without it`() async throws {
    try await TestNode.run { node in
      try node.makeSlots()
      let events = Events()
      let (supervisor, _) = try node.connect(events)
      let inputs = try inputs(node)
      try inputs.create(Array("one\ntwo\n".utf8), for: 1, owner: nil)
      var reader = node.shell(1, "wc -l; wc -c < /dev/stdin")
      reader.input = .file
      supervisor.spawn([reader, node.shell(2, "wc -c")])
      for attempt in [1, 2] as [UInt64] { #expect(try await events.end(of: attempt).exit == .code(0)) }
      #expect(node.text("slots/1/stdout").hasPrefix("2\n") && node.text("slots/2/stdout") == "0\n")
      #expect(inputs.remove(1) && !inputs.remove(2))
      #expect(try left(node).isEmpty)
    }
  }

  @Test func `a file takes the place of a pipe before the program starts`() async throws {
    try await TestNode.run { node in
      try node.makeSlots()
      let events = Events()
      let (supervisor, _) = try node.connect(events)
      let inputs = try inputs(node)
      try inputs.createPipe(for: 1, owner: nil)
      let file = "\(node.directory)/uploaded"
      #expect(try !inputs.replacePipe(of: 1, with: file))
      try Data("one\ntwo\n".utf8).write(to: URL(filePath: file))
      #expect(try inputs.replacePipe(of: 1, with: file))
      var reader = node.shell(1, "wc -l")
      reader.input = .file
      supervisor.spawn([reader])
      #expect(try await events.end(of: 1).exit == .code(0))
      #expect(node.text("slots/1/stdout") == "2\n")
      #expect(inputs.remove(1))
      #expect(try left(node).isEmpty && !FileManager.default.fileExists(atPath: file))
    }
  }

  @Test func `a program waits for a pipe until its input ends`() async throws {
    try await TestNode.run { node in
      try node.makeSlots()
      let events = Events()
      let (supervisor, _) = try node.connect(events)
      let inputs = try inputs(node)
      try inputs.createPipe(for: 1, owner: nil)
      var reader = node.shell(1, "wc -c")
      reader.input = .pipe
      supervisor.spawn([reader])
      try await write([UInt8](repeating: 7, count: 3_000_000), to: 1, inputs)
      #expect(events.ends.isEmpty)
      supervisor.endInput(1)
      inputs.remove(1)
      #expect(try await events.end(of: 1).exit == .code(0))
      #expect(node.text("slots/1/stdout") == "3000000\n")
      #expect(inputs.write([1], at: 3_000_000, to: 1).isClosed)
      #expect(try left(node).isEmpty)
    }
  }

  @Test func `a program that closes its input takes no more`() async throws {
    try await TestNode.run { node in
      try node.makeSlots()
      let (supervisor, _) = try node.connect(Events())
      let inputs = try inputs(node)
      try inputs.createPipe(for: 1, owner: nil)
      var reader = node.shell(1, "read line; exec <&-; sleep 1000")
      reader.input = .pipe
      supervisor.spawn([reader])
      try await write(Array("a\n".utf8), to: 1, inputs)
      var taken: UInt64 = 2
      try await waitUntil("it has closed its input") {
        let progress = inputs.write([1], at: taken, to: 1)
        taken = progress.acceptedBytes
        return progress.isClosed
      }
    }
  }

  @Test func `the input stays open if the supervisor is killed while no agent holds it`() async throws {
    try await TestNode.run { node in
      try node.makeSlots()
      let before = Events()
      let after = Events()
      let (first, _) = try node.connect(before)
      let inputs = try inputs(node)
      try inputs.createPipe(for: 1, owner: nil)
      var reader = node.shell(1, "echo a; exec cat")
      reader.input = .pipe
      first.spawn([reader])
      try await waitUntil("it has begun") { node.text("slots/1/stdout") == "a\n" }
      kill(try #require(node.supervisorPID), SIGKILL)
      try await waitUntil("the connection ends") { before.all.contains(.disconnected) }
      let (second, _) = try node.connect(after)
      defer { second.close() }
      try await write(Array("b".utf8), to: 1, inputs)
      second.endInput(1)
      inputs.remove(1)
      #expect(try await after.end(of: 1).exit == .code(0))
      #expect(node.text("slots/1/stdout") == "a\nb")
    }
  }

  /// The supervisor and the agent both hold the pipe.
  @Test func `a program gets its input once, even if the agent and then the supervisor are killed`()
    async throws
  {
    try await TestNode.run { node in
      try node.makeSlots()
      let events = Events()
      let (first, _) = try node.connect(events)
      var before: InputDirectory? = try inputs(node)
      try before?.createPipe(for: 1, owner: nil)
      var reader = node.shell(1, "cat")
      reader.input = .pipe
      first.spawn([reader])
      try await write(Array("ab".utf8), to: 1, try #require(before))
      before = nil
      first.close()
      try await waitUntil("the connection ends") { events.all.contains(.disconnected) }

      let after = try inputs(node, running: [1])
      #expect(after.write(Array("abc".utf8), at: 0, to: 1).acceptedBytes == 3)
      kill(try #require(node.supervisorPID), SIGKILL)
      let ends = Events()
      let (second, state) = try node.connect(ends)
      #expect(state.running.map(\.attempt) == [1])
      try await write(Array("d".utf8), at: 3, to: 1, after)
      second.endInput(1)
      after.remove(1)
      #expect(try await ends.end(of: 1).exit == .code(0))
      #expect(node.text("slots/1/stdout") == "abcd")
    }
  }
}
