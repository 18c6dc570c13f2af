import Foundation
import Glibc
import ReeveModel
import ReeveNode
import ReeveTestSupport
import Testing

@Suite("Uploaded files of a node") struct UploadedFilesTests {
  private static let content = Array("some text\n".utf8)

  private func item(_ bytes: [UInt8]) throws -> DataItem {
    // sha256sum of "some text\n".
    let hexadecimal = "a23e5fdcd7b276bdd81aa1a0b7b963101863dd3f61ff57935f8c5ba462681ea6"
    let checksum = try #require(DataChecksum(hexadecimal: hexadecimal))
    return UploadedArchive(checksum: checksum, size: Int64(bytes.count)).item
  }

  @Test func `an archive arrives in parts, which can be repeated`() async throws {
    try await TestNode.run { node in
      let store = try DataStore(directory: node.directory)
      let item = try item(Self.content)
      func send(_ range: Range<Int>) throws -> (Int64, Bool) {
        let answer = try store.upload(Array(Self.content[range]), at: Int64(range.lowerBound), of: item)
        return (answer.taken, answer.new != nil)
      }
      #expect(try send(0..<0) == (0, false))
      #expect(try send(0..<4) == (4, false))
      // A part that comes too early is ignored.
      #expect(try send(6..<8) == (4, false))
      #expect(try send(2..<6) == (6, false))
      #expect(try send(6..<10) == (10, true))
      #expect(try send(0..<0) == (10, false))
      #expect(store.held.map(\.isCopy) == [false])
      #expect(store.uploads(unusedFor: .seconds(60)).isEmpty)
      #expect(store.uploads(unusedFor: .seconds(-60)) == [item.name])
    }
  }

  @Test func `an archive that several users send at the same time stays unchanged`() async throws {
    try await TestNode.run { node in
      let store = try DataStore(directory: node.directory)
      let item = try item(Self.content)
      for _ in 0..<50 {
        DispatchQueue.concurrentPerform(iterations: 8) { _ in
          for at in 0..<Self.content.count {
            _ = try? store.upload([Self.content[at]], at: Int64(at), of: item)
          }
        }
        #expect(store.held.map(\.item) == [item] && store.dropChanged([item.name]).isEmpty)
        store.drop([item.name])
      }
    }
  }

  @Test func `wrong content is rejected, and can be sent again`() async throws {
    try await TestNode.run { node in
      let store = try DataStore(directory: node.directory)
      let item = try item(Self.content)
      #expect(throws: DataError.self) { try store.upload(Array("other text".utf8), at: 0, of: item) }
      #expect(try store.upload(Self.content, at: 0, of: item).new != nil)
    }
  }

  @Test func `tar unpacks files with long names, links and programs`() async throws {
    try await TestNode.run { node in
      let long = repeatElement("a-long-directory", count: 12).joined(separator: "/") + "/äöü"
      var archive = TarArchive()
      let text = Int64(Self.content.count)
      archive.add(UploadedFile(path: long, size: text, modified: 1_700_000_000), Self.content)
      archive.add(UploadedFile(path: "run", size: 0, modified: 1, isExecutable: true), [])
      archive.add(UploadedFile(path: "short", size: 0, modified: 1, target: long), [])
      archive.finish()
      let file = "\(node.directory)/a.tar"
      let target = "\(node.directory)/work"
      try Data(archive.bytes).write(to: URL(filePath: file))
      try FileManager.default.createDirectory(atPath: target, withIntermediateDirectories: true)
      try CheckpointArchive().unpack(upload: file, into: target)
      #expect(node.text("work/short") == "some text\n")
      #expect(FileManager.default.isExecutableFile(atPath: "\(target)/run"))
      #expect(!FileManager.default.isExecutableFile(atPath: "\(target)/\(long)"))
      let date = try FileManager.default.attributesOfItem(atPath: "\(target)/\(long)")[.modificationDate]
      #expect(date as? Date == Date(timeIntervalSince1970: 1_700_000_000))
    }
  }

  @Test func `the files of a moved directory are results`() async throws {
    try await TestNode.run { node in
      let work = "\(node.directory)/slot/work"
      try node.write(["slot/work/site/deep/page": "old", "slot/work/src/deep/same": "old"])
      try UploadMark.set(on: work)
      try FileManager.default.moveItem(atPath: "\(work)/site", toPath: "\(work)/dist")
      var listing = try #require(try SandboxReader(work)).list([])
      let results = ["dist", "dist/deep", "dist/deep/page"]
      #expect(listing.next(atMost: 9).map(\.path) == results)
      UploadMark.removeUploads(from: work)
      #expect(try FileManager.default.subpathsOfDirectory(atPath: work).sorted() == results)
    }
  }

  @Test func `only files that the task has changed are listed, and stay after its end`() async throws {
    try await TestNode.run { node in
      let work = "\(node.directory)/slot/work"
      try FileManager.default.createDirectory(atPath: "\(work)/src", withIntermediateDirectories: true)
      for name in ["same", "changed", "src/same", "src/other"] {
        try Data("old".utf8).write(to: URL(filePath: "\(work)/\(name)"))
      }
      try UploadMark.set(on: work)
      try FileManager.default.createDirectory(atPath: "\(work)/out", withIntermediateDirectories: true)
      for name in ["changed", "new", "src/other"] {
        try Data("new".utf8).write(to: URL(filePath: "\(work)/\(name)"))
      }
      let sandbox = try #require(try SandboxReader(work))
      var listing = try sandbox.list([])
      let files = listing.next(atMost: 9).filter { $0.kind == .file }
      #expect(files.map(\.path) == ["changed", "new", "src/other"])
      var named = try sandbox.list(["same"])
      #expect(named.next(atMost: 9).map(\.path) == ["same"])
      UploadMark.removeUploads(from: work)
      let left = try FileManager.default.subpathsOfDirectory(atPath: work).sorted()
      #expect(left == ["changed", "new", "out", "src", "src/other"])
      // Otherwise the slot couldn't be used again.
      #expect(try FileManager.default.contentsOfDirectory(atPath: "\(node.directory)/slot") == ["work"])
    }
  }
}
