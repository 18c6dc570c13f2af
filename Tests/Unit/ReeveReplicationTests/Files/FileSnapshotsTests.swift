import Foundation
import ReeveModel
import ReeveReplication
import Testing

/// Snapshots and a journal in one directory, with functions to damage them.
final class TemporarySnapshots {
  let files: TemporaryJournal
  private(set) var warnings: [String] = []

  init(segmentBytes: Int = 8 << 10) throws { files = try TemporaryJournal(segmentBytes: segmentBytes) }

  var directory: String { files.directory + "/snapshots" }

  func open(cluster: UInt128 = 7) throws -> FileSnapshots {
    try FileSnapshots(directory: files.directory, cluster: cluster)
  }

  @discardableResult
  func write(_ position: UInt64, _ parts: [[UInt8]] = [payload(1), payload(2, count: 50_000)]) throws
    -> SnapshotManifest
  {
    try open().write(position: position, version: .baseline) { add in for part in parts { try add(part) } }
  }

  func list() throws -> [UInt64] { try open().list { warnings.append($0) }.complete.map(\.position) }

  func parts(of position: UInt64) throws -> [[UInt8]] {
    let snapshots = try open()
    let manifest = try #require(try snapshots.list { _ in }.complete.first { $0.position == position })
    var parts: [[UInt8]] = []
    try snapshots.read(manifest) { parts.append($0) }
    return parts
  }

  func path(_ position: UInt64, _ file: String = "") -> String {
    directory + "/" + String(repeating: "0", count: 20 - "\(position)".count) + "\(position)/" + file
  }

  /// Replaces a file with a link to a directory, so that it opens but can't be read.
  func makeUnreadable(_ position: UInt64, _ file: String) throws {
    try files.remove(path(position, file))
    try FileManager.default.createSymbolicLink(
      atPath: path(position, file),
      withDestinationPath: directory
    )
  }

  func names() throws -> [String] { try FileManager.default.contentsOfDirectory(atPath: directory).sorted() }
}

@Suite("Snapshots in files") struct FileSnapshotsTests {
  private let snapshots: TemporarySnapshots

  init() throws { snapshots = try TemporarySnapshots() }

  @Test func `parts are read in order, and the newest snapshot is listed first`() throws {
    var dice = SeededRandom(3)
    let random = (0..<100_000).map { _ in UInt8.random(in: 0...255, using: &dice) }
    try snapshots.write(5)
    let made = try snapshots.write(12, [[], random, [UInt8](repeating: 1, count: 1 << 20), payload(3)])
    #expect(made.position == 12 && made.unpackedBytes == 100_000 + 1 << 20 + 40)
    #expect(try snapshots.list() == [12, 5])
    #expect(try snapshots.parts(of: 12) == [[], random, [UInt8](repeating: 1, count: 1 << 20), payload(3)])
    #expect(try snapshots.parts(of: 5) == [payload(1), payload(2, count: 50_000)])
    #expect(snapshots.warnings.isEmpty)
  }

  @Test func `older snapshots are removed, even damaged and unreadable ones`() throws {
    for position in 1...6 as ClosedRange<UInt64> { try snapshots.write(position) }
    try snapshots.files.change(snapshots.path(2, "manifest")) { $0[0] ^= 1 }
    try snapshots.makeUnreadable(3, "manifest")
    try snapshots.open().removeOlder(than: 5)
    #expect(try snapshots.list() == [6, 5])
    #expect(try snapshots.names().count == 2)
  }

  @Test func `a snapshot with an unreadable manifest is skipped with a warning, and kept`() throws {
    try snapshots.write(3)
    try snapshots.write(8)
    try snapshots.makeUnreadable(8, "manifest")
    let list = try snapshots.open().list { #expect($0.contains("position 8 is skipped")) }
    #expect(list.complete.map(\.position) == [3] && list.unreadable == 8)
    try snapshots.open().removeUnfinished()
    #expect(try snapshots.names().count == 2)
  }

  @Test func `a failed snapshot leaves nothing behind`() throws {
    struct Failed: Error {}
    try snapshots.write(3)
    #expect(throws: Failed.self) {
      _ = try snapshots.open().write(position: 9, version: .baseline) { add in
        try add(payload(1))
        throw Failed()
      }
    }
    #expect(try snapshots.names() == ["00000000000000000003"])
  }

  @Test func `a snapshot interrupted by a crash is ignored and removed`() throws {
    try snapshots.write(3)
    // Simulates a crash while the parts were written.
    try snapshots.write(9)
    try FileManager.default.moveItem(atPath: snapshots.path(9), toPath: snapshots.directory + "/new")
    try FileManager.default.removeItem(atPath: snapshots.directory + "/new/manifest")
    #expect(try snapshots.list() == [3] && snapshots.warnings.isEmpty)
    try snapshots.open().removeUnfinished()
    #expect(try snapshots.names() == ["00000000000000000003"])
    // Simulates a crash before the manifest got its final name.
    try snapshots.write(8)
    try FileManager.default.moveItem(
      atPath: snapshots.path(8, "manifest"),
      toPath: snapshots.path(8, "manifest.new")
    )
    #expect(try snapshots.list() == [3] && snapshots.warnings.isEmpty)
    try snapshots.open().removeUnfinished()
    #expect(try snapshots.names() == ["00000000000000000003"])
    try snapshots.write(8)
    #expect(try snapshots.list() == [8, 3])
  }

  @Test func `a manifest with a wrong or missing byte is ignored with a warning`() throws {
    try snapshots.write(3)
    try snapshots.write(8)
    let path = snapshots.path(8, "manifest")
    let bytes = try snapshots.files.read(path)
    for length in 0..<bytes.count {
      try snapshots.files.write(Array(bytes[..<length]), to: path)
      #expect(try snapshots.list() == [3])
    }
    for index in bytes.indices {
      try snapshots.files.write(bytes, to: path)
      try snapshots.files.change(path) { $0[index] ^= 1 }
      #expect(try snapshots.list() == [3])
    }
    #expect(snapshots.warnings.count == 2 * bytes.count)
    #expect(snapshots.warnings.allSatisfy { $0.contains(path + " is damaged") })
  }

  @Test func `a part with a wrong or missing byte is not returned`() throws {
    try snapshots.write(3)
    let manifest = try snapshots.write(8)
    let path = snapshots.path(8, manifest.parts[1].name)
    let bytes = try snapshots.files.read(path)
    for index in stride(from: 0, to: bytes.count, by: 3) {
      try snapshots.files.change(path) { $0[index] ^= 4 }
      #expect(throws: JournalError.self) { try snapshots.parts(of: 8) }
      try snapshots.files.write(Array(bytes[..<index]), to: path)
      let error = #expect(throws: JournalError.self) { try snapshots.parts(of: 8) }
      #expect(error?.description.contains(path) == true)
      try snapshots.files.write(bytes, to: path)
    }
    #expect(try snapshots.parts(of: 8).count == 2)
    try snapshots.files.remove(path)
    let error = #expect(throws: JournalError.self) { try snapshots.parts(of: 8) }
    #expect(error?.code == .damaged && error?.description.contains("it is missing") == true)
    try snapshots.makeUnreadable(3, "part-1")
    #expect(throws: JournalError(.inputOutput, "can't read \(snapshots.path(3, "part-1")): Is a directory")) {
      try snapshots.parts(of: 3)
    }
  }

  @Test func `the two newest snapshots that were set aside are kept`() throws {
    for position in 1...4 as ClosedRange<UInt64> {
      _ = try snapshots.open().setAside(snapshots.write(position))
    }
    #expect(try snapshots.names() == ["00000000000000000003.damaged", "00000000000000000004.damaged"])
  }

  @Test func `a snapshot that was set aside is ignored, but its files stay`() throws {
    try snapshots.write(3)
    let manifest = try snapshots.write(8)
    let aside = try snapshots.open().setAside(manifest)
    #expect(try snapshots.list() == [3])
    #expect(FileManager.default.fileExists(atPath: aside + "/manifest"))
    try snapshots.open().removeUnfinished()
    #expect(FileManager.default.fileExists(atPath: aside + "/manifest"))
  }

  @Test func `the snapshot of another cluster is refused, and both clusters are named`() throws {
    try snapshots.write(3)
    let error = #expect(throws: JournalError.self) { try snapshots.open(cluster: 0xAB).list { _ in } }
    #expect(error?.code == .otherCluster)
    #expect(error?.description.contains("cluster 00000000000000000000000000000007, not to ") == true)
    #expect(error?.description.contains("000000000000000000000000000000ab") == true)
  }

  @Test func `a newer format or content is refused, even if an older snapshot exists`() throws {
    try snapshots.write(3)
    _ = try snapshots.open().write(position: 5, version: ReleaseVersion(9, 2)) { try $0(payload(1)) }
    let content = #expect(throws: JournalError.self) { try snapshots.list() }
    #expect(content?.code == .newerFormat)
    #expect(content?.description.contains("has version 9.2, but this is Reeve ") == true)
    let path = snapshots.path(5, "manifest")
    // The other fields of a later format are unknown.
    let line = Array(#"{"version":9003000,"shards":[]}"#.utf8)
    let digits = String(castagnoli(line), radix: 16)
    let padded = String(repeating: "0", count: 8 - digits.count) + digits
    try snapshots.files.write(line + Array("\n\(padded)\n".utf8), to: path)
    let format = #expect(throws: JournalError.self) { try snapshots.list() }
    #expect(format?.code == .newerFormat && format?.description.contains(path + " has version 9.3") == true)
  }
}
