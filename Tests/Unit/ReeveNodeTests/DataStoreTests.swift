import Foundation
import Glibc
import ReeveNode
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Data store of a node") struct DataStoreTests {
  /// Runs a test with a store and a sandbox.
  private func withStore(_ body: (TestNode, DataStore, String) throws -> Void) async throws {
    try await TestNode.run { node in
      let sandbox = "\(node.directory)/sandbox"
      try FileManager.default.createDirectory(atPath: sandbox, withIntermediateDirectories: true)
      try body(node, try DataStore(directory: node.directory), sandbox)
    }
  }

  private func put(_ text: String, _ path: String) throws {
    let url = URL(filePath: path)
    try FileManager.default.createDirectory(
      at: url.deletingLastPathComponent(),
      withIntermediateDirectories: true
    )
    try Data(text.utf8).write(to: url)
  }

  private func text(_ path: String) -> String? {
    FileManager.default.contents(atPath: path).map { String(decoding: $0, as: UTF8.self) }
  }

  private func read(_ store: DataStore, _ item: DataItem) throws -> String {
    String(decoding: try store.read(item.name, item.checksum).read(from: 0, atMost: 1 << 20), as: UTF8.self)
  }

  @Test func `files are published under their paths, also by patterns, and outlive the agent's process`()
    async throws
  {
    try await withStore { node, store, sandbox in
      try put("one", "\(sandbox)/a.out")
      try put("two", "\(sandbox)/deep/er/b.out")
      try put("three", "\(sandbox)/deep/er/c.out")
      try put("no", "\(sandbox)/deep/er/.hidden.out")
      let stored = try store.publish(
        ["a.out", "deep/*/[bc].out"],
        from: sandbox,
        set: "job",
        origin: AttemptID(7)
      )
      #expect(
        stored.map(\.item.name.unbound.description) == [
          "job:a.out", "job:deep/er/b.out", "job:deep/er/c.out",
        ]
      )
      #expect(stored.allSatisfy { !$0.isCopy && $0.item.origin == AttemptID(7) })
      // sha256sum of "one".
      #expect(
        stored[0].item.checksum.description
          == "7692c3ad3540bb803c020b3aee66cd8887123234ea0c6e7143c0add73ff431ed"
      )
      let again = try DataStore(directory: node.directory)
      #expect(again.held == stored)
      let sets = again.writtenSets
      #expect(sets.map(\.job) == [JobID("job")] && Set(sets[0].names) == Set(stored.map(\.item.name)))
      #expect(try read(again, stored[1].item) == "two")
    }
  }

  @Test func `an attempt can publish the same file again, but not another one under the same name`()
    async throws
  {
    try await withStore { _, store, sandbox in
      func publish(by attempt: UInt64) throws -> [HeldData] {
        try store.publish(["a"], from: sandbox, set: "job", origin: AttemptID(attempt))
      }
      try put("one", "\(sandbox)/a")
      let first = try publish(by: 7)
      #expect(try publish(by: 7) == first)
      unlink("\(sandbox)/a")
      try put("two", "\(sandbox)/a")
      let error = try #require(throws: DataError.self) { try publish(by: 7) }
      #expect(error.description.contains("use a new name") && store.held == first)
      #expect(try read(store, first[0].item) == "one")
      #expect(try read(store, try publish(by: 8)[0].item) == "two")
    }
  }

  @Test func `a file can be published with any modification time`() async throws {
    try await withStore { _, store, sandbox in
      try put("one", "\(sandbox)/a")
      // The year 2300, whose nanoseconds don't fit into 64 bits.
      let time = timespec(tv_sec: 10_413_792_000, tv_nsec: 0)
      #expect(utimensat(AT_FDCWD, "\(sandbox)/a", [time, time], 0) == 0)
      let stored = try store.publish(["a"], from: sandbox, set: "job", origin: AttemptID(1))
      #expect(try read(store, stored[0].item) == "one")
    }
  }

  @Test(arguments: ["gone", "link", "through/secret", "directory", "pipe", "*.none"])
  func `a path that is missing or not the task's own is named, and nothing is published`(_ path: String)
    async throws
  {
    try await withStore { node, store, sandbox in
      try put("secret", "\(node.directory)/outside/secret")
      try put("fine", "\(sandbox)/fine")
      try FileManager.default.createDirectory(
        atPath: "\(sandbox)/directory",
        withIntermediateDirectories: true
      )
      symlink("\(node.directory)/outside/secret", "\(sandbox)/link")
      symlink("\(node.directory)/outside", "\(sandbox)/through")
      mkfifo("\(sandbox)/pipe", 0o600)
      #expect {
        try store.publish(["fine", path], from: sandbox, set: "job", origin: AttemptID(1))
      } throws: { error in
        (error as? DataError)?.kind == .missing && "\(error)".contains(path)
      }
      #expect(store.held == [])
    }
  }

  @Test func `inputs are read-only, and removed later unless the task has replaced them with its files`()
    async throws
  {
    try await withStore { node, store, sandbox in
      try put("one", "\(sandbox)/a")
      try put("two", "\(sandbox)/sub/b")
      let names = try store.publish(["a", "sub/b"], from: sandbox, set: "job", origin: AttemptID(1)).map(
        \.item.name
      )
      let other = "\(node.directory)/other"
      try FileManager.default.createDirectory(atPath: other, withIntermediateDirectories: true)
      let links = try store.link(names, into: other)
      #expect(text("\(other)/a") == "one" && text("\(other)/sub/b") == "two")
      let attributes = try FileManager.default.attributesOfItem(atPath: "\(other)/a")
      #expect((attributes[.posixPermissions] as? Int).map { $0 & 0o222 } == 0)
      unlink("\(other)/a")
      try put("mine", "\(other)/a")
      #expect(try read(store, store.held[1].item) == "two")
      // Removes a link even if the store no longer has its file.
      store.drop([names[1]])
      store.unlink(links, from: other)
      #expect(text("\(other)/a") == "mine")
      #expect(try FileManager.default.contentsOfDirectory(atPath: other) == ["a"])
    }
  }

  @Test
  func `a file that was changed is neither served nor linked into a sandbox, and is gone after a restart`()
    async throws
  {
    try await withStore { node, store, sandbox in
      try put("one", "\(sandbox)/a")
      let item = try store.publish(["a"], from: sandbox, set: "job", origin: AttemptID(1))[0].item
      chmod("\(sandbox)/a", 0o644)
      let file = try FileHandle(forWritingTo: URL(filePath: "\(sandbox)/a"))
      try file.write(contentsOf: Data("ONE!".utf8))
      try file.close()
      #expect { _ = try store.read(item.name, item.checksum) } throws: {
        ($0 as? DataError)?.kind == .damaged
      }
      #expect { _ = try store.link([item.name], into: node.directory) } throws: {
        ($0 as? DataError)?.kind == .damaged
      }
      #expect(store.dropChanged([item.name]) == [item.name])
      #expect(store.held == [])
      #expect(try DataStore(directory: node.directory).held == [])
    }
  }

  @Test func `after a reboot, each file is compared with its checksum`() async throws {
    try await withStore { node, store, sandbox in
      try put("one", "\(sandbox)/a")
      try put("two", "\(sandbox)/b")
      let stored = try store.publish(["a", "b"], from: sandbox, set: "job", origin: AttemptID(1))
      // Simulates that `a` didn't reach the disk: its size and time are right, but its bytes are wrong.
      var times = stat()
      stat("\(sandbox)/a", &times)
      // Published files are read-only.
      chmod("\(sandbox)/a", 0o600)
      let file = open("\(sandbox)/a", O_WRONLY)
      fchmod(file, times.st_mode & 0o777)
      #expect(pwrite(file, "xxx", 3, 0) == 3)
      _ = [times.st_atim, times.st_mtim].withUnsafeBufferPointer { futimens(file, $0.baseAddress) }
      close(file)
      #expect(try DataStore(directory: node.directory).held == stored)
      let index = "\(node.directory)/store/index"
      let lines = (text(index) ?? "").split(separator: "\n").dropFirst()
      try put((["another-boot"] + lines.map(String.init)).joined(separator: "\n") + "\n", index)
      #expect(try DataStore(directory: node.directory).held == [stored[1]])
    }
  }

  @Test(arguments: ["one", "two"], [false, true])
  func `a write to an input counts by its content, even with the old size and time`(
    content: String,
    restarts: Bool
  ) async throws {
    try await withStore { node, store, sandbox in
      try put("one", "\(sandbox)/a")
      let name = try store.publish(["a"], from: sandbox, set: "job", origin: AttemptID(1))[0].item.name
      let writer = "\(node.directory)/writer"
      let reader = "\(node.directory)/reader"
      for directory in [writer, reader] { mkdir(directory, 0o700) }
      let links = try store.link([name], into: writer)
      var before = stat()
      var after = stat()
      stat("\(writer)/a", &before)
      chmod("\(writer)/a", 0o600)
      let file = open("\(writer)/a", O_WRONLY)
      #expect(pwrite(file, content, 3, 0) == 3)
      // The clock of files advances in ticks.
      repeat {
        futimens(file, [before.st_atim, before.st_mtim])
        fstat(file, &after)
      } while after.st_ctim.tv_nsec == before.st_ctim.tv_nsec
      close(file)
      let later = try restarts ? DataStore(directory: node.directory) : store
      let laterLinks = try later.link([name], into: reader)
      let isChanged = content != "one"
      #expect(later.markChanged(among: links, in: writer).isEmpty != isChanged)
      #expect(later.dropChanged([name]).isEmpty != isChanged)
      #expect(later.markChanged(among: laterLinks, in: reader).isEmpty != isChanged)
    }
  }

  /// An item of ten bytes that the store no longer has.
  private func item(_ store: DataStore, _ sandbox: String) throws -> DataItem {
    try put("0123456789", "\(sandbox)/x")
    let item = try store.publish(["x"], from: sandbox, set: "job", origin: AttemptID(1))[0].item
    store.drop([item.name])
    return item
  }

  @Test func `a partial file is continued, and stored once it is complete`() async throws {
    try await withStore { node, store, sandbox in
      let item = try item(store, sandbox)
      do {
        var first = try IncomingFile(item, in: store)
        try first.append(Array("0123".utf8), at: 0)
        #expect { try first.finish() } throws: { "\($0)".contains("4 of 10 bytes") }
      }
      // Another agent continues the file.
      let again = try DataStore(directory: node.directory)
      #expect(again.partBytes(of: item) == 4)
      var second = try IncomingFile(item, in: again)
      #expect(second.offset == 4)
      #expect { try second.append(Array("89".utf8), at: 8) } throws: { ($0 as? DataError)?.kind == .damaged }
      try second.append(Array("456789".utf8), at: 4)
      try second.finish()
      #expect(again.held == [HeldData(item, isCopy: true)])
      #expect(try read(again, item) == "0123456789")
    }
  }

  @Test func `bytes with a wrong checksum or beyond the expected size are refused, and the file restarts`()
    async throws
  {
    try await withStore { _, store, sandbox in
      let item = try item(store, sandbox)
      var file = try IncomingFile(item, in: store)
      try file.append(Array("012345678X".utf8), at: 0)
      #expect { try file.finish() } throws: {
        "\($0)".contains("checksum") && "\($0)".contains("\(item.checksum)")
      }
      #expect(file.offset == 0 && store.held == [])
      #expect { try file.append(Array("0123456789!".utf8), at: 0) } throws: {
        "\($0)".contains("more than the expected 10 bytes")
      }
      try file.append(Array("0123456789".utf8), at: 0)
      try file.finish()
      #expect(store.held == [HeldData(item, isCopy: true)])
    }
  }

  @Test func `a shared directory keeps its checksums, and never serves another version or a file outside`()
    async throws
  {
    try await withStore { node, _, _ in
      let path = "\(node.directory)/shared"
      func reopen() -> SharedDirectory { SharedDirectory(set: "genomes", path: path, keptIn: node.directory) }
      try put("human", "\(path)/species/1.fa")
      #expect(reopen().file(at: "species/1.fa")?.checksum == nil)
      let checksum = try #require(try reopen().hash("species/1.fa").checksum)
      #expect(reopen().file(at: "species/1.fa")?.checksum == checksum)
      rename("\(path)/species", "\(node.directory)/outside")
      symlink("../outside", "\(path)/species")
      #expect(throws: DataError.self) { _ = try reopen().read("species/1.fa", checksum) }
      try put("mouse", "\(path)/2.fa")
      #expect(throws: DataError.self) { _ = try reopen().read("2.fa", checksum) }
      #expect(throws: DataError.self) { try reopen().hash("2.fa") { truncate("\(path)/2.fa", 1) != 0 } }
    }
  }
}
