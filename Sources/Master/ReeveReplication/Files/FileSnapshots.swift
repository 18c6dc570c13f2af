import CZstd
import Glibc
package import ReeveModel

/// Snapshots as directories in `DIR/snapshots`, named by position. Each contains compressed parts and a
/// manifest.
///
/// A snapshot is written to `new`, synced and renamed. Then its manifest is written in the same way. After a
/// crash in between, the directory has no manifest, and the next writer deletes it. Only the holder of the
/// lock on `DIR` may write, one snapshot at a time.
package struct FileSnapshots: Snapshots, Sendable {
  private let directory: String
  private let cluster: String
  private static let damagedSuffix = ".damaged"
  /// The maximum number of damaged snapshots to keep for inspection. More of them could fill the disk.
  private static let damagedMax = 2

  /// - Parameters:
  ///   - directory: The same directory as for `FileJournal`.
  ///   - cluster: The ID of the cluster. Snapshots of others are refused.
  /// - Throws: `JournalError`.
  package init(directory: String, cluster: UInt128) throws {
    self.directory = directory + "/snapshots"
    self.cluster = JournalError.hexadecimal(cluster)
    try Directory.make(self.directory)
  }

  package func list(warn: (String) -> Void) throws -> SnapshotList {
    var list = SnapshotList()
    for position in try positions() {
      let path = "\(path(of: position))/\(ManifestFile.name)"
      if access(path, F_OK) != 0, errno == ENOENT { continue }
      let bytes: [UInt8]
      do {
        bytes = try Descriptor(opening: path, flags: O_RDONLY).contents()
      } catch {
        list.unreadable = max(list.unreadable, position)
        warn("the snapshot at position \(position) is skipped and left unchanged: \(error)")
        continue
      }
      guard let manifest = try ManifestFile.decode(bytes, path),
        manifest.position == position
      else {
        warn(
          "the snapshot \(path) is damaged and is ignored: checksum mismatch"
        )
        continue
      }
      guard manifest.cluster == cluster else {
        throw JournalError.snapshotOfOther(path, found: manifest.cluster, expected: cluster)
      }
      list.complete.append(manifest)
    }
    return list
  }

  package func read(_ snapshot: SnapshotManifest, _ body: (_ part: [UInt8]) throws -> Void) throws {
    let compressor = ChunkCompressor()
    for part in snapshot.parts {
      let path = "\(path(of: snapshot.position))/\(part.name)"
      if access(path, F_OK) != 0, errno == ENOENT {
        throw JournalError.damagedPart(path, because: "it is missing")
      }
      let bytes = try Descriptor(opening: path, flags: O_RDONLY).contents()
      guard bytes.count == part.bytes else {
        throw JournalError.damagedPart(path, because: "it has \(bytes.count) of \(part.bytes) bytes")
      }
      let unpacked = bytes.withUnsafeBytes { bytes in
        CRC32C.checksum(bytes) == part.checksum
          ? compressor.unpack(bytes, length: part.unpackedBytes) : nil
      }
      guard let unpacked else {
        throw JournalError.damagedPart(path, because: "checksum mismatch")
      }
      try body(unpacked)
    }
  }

  /// Reads all snapshots from the disk.
  /// - Returns: The position of the newest. 0: there is none.
  /// - Throws: `JournalError` if one is damaged or can't be read.
  package func verify() throws -> UInt64 {
    for position in try positions() {
      for name in try Directory.names(in: path(of: position)) {
        Descriptor.dropCache(of: "\(path(of: position))/\(name)")
      }
    }
    var problem: String?
    let snapshots = try list { problem = $0 }.complete
    if let problem { throw JournalError(.damaged, problem) }
    for snapshot in snapshots { try read(snapshot) { _ in } }
    return snapshots.first?.position ?? 0
  }

  package func write(
    position: UInt64,
    version: ReleaseVersion,
    parts: (_ add: (_ part: [UInt8]) throws -> Void) throws -> Void
  ) throws -> SnapshotManifest {
    try Directory.make(directory)
    try removeUnfinished()
    let stagingPath = directory + "/new"
    try Directory.make(stagingPath)
    var written: [SnapshotManifest.Part] = []
    let compressor = ChunkCompressor()
    do {
      try parts { part in
        written.append(try Self.write(part, to: stagingPath, as: "part-\(written.count)", compressor))
      }
    } catch {
      // An incomplete snapshot is useless, and takes space on a full disk.
      try? Directory.remove(stagingPath)
      throw error
    }
    let manifest = SnapshotManifest(
      version: version.number,
      cluster: cluster,
      position: position,
      parts: written
    )
    try publish(manifest, from: stagingPath)
    return manifest
  }

  package func removeOlder(than position: UInt64) throws { try remove { $0 < position } }

  package func remove(where isUnneeded: (_ position: UInt64) -> Bool) throws {
    for position in try positions() where isUnneeded(position) {
      // The manifest is deleted first, so that an incomplete snapshot doesn't count.
      unlink("\(path(of: position))/\(ManifestFile.name)")
      try Directory.remove(path(of: position))
    }
  }

  /// Renames a damaged snapshot, so that it no longer counts but can be inspected. Only the two newest are
  /// kept.
  /// - Returns: Its new path.
  package func setAside(_ snapshot: SnapshotManifest) throws -> String {
    let damagedPath = path(of: snapshot.position) + Self.damagedSuffix
    try Directory.remove(damagedPath)
    guard rename(path(of: snapshot.position), damagedPath) == 0 else {
      throw JournalError.system(errno, "rename", path(of: snapshot.position))
    }
    try Directory.sync(directory)
    let damagedNames = try Directory.names(in: directory).filter { $0.hasSuffix(Self.damagedSuffix) }.sorted(
      by: >
    )
    for name in damagedNames.dropFirst(Self.damagedMax) { try Directory.remove("\(directory)/\(name)") }
    return damagedPath
  }

  /// Deletes directories without a manifest.
  package func removeUnfinished() throws {
    try Directory.remove(directory + "/new")
    for name in try Directory.names(in: directory) where PositionFileName.snapshot.position(in: name) != nil {
      let path = "\(directory)/\(name)"
      // Any other error doesn't show whether there is a manifest.
      if access("\(path)/\(ManifestFile.name)", F_OK) != 0, errno == ENOENT { try Directory.remove(path) }
    }
  }

  /// The positions of all directories, with or without a manifest. The newest comes first.
  private func positions() throws -> [UInt64] {
    try Directory.names(in: directory).compactMap(PositionFileName.snapshot.position).sorted(by: >)
  }

  private func path(of position: UInt64) -> String {
    "\(directory)/\(PositionFileName.snapshot.of(position))"
  }

  private static func write(
    _ part: [UInt8],
    to directory: String,
    as name: String,
    _ compressor: ChunkCompressor
  ) throws -> SnapshotManifest.Part {
    var packed = [UInt8](repeating: 0, count: ZSTD_compressBound(part.count))
    let length = part.withUnsafeBytes { source in
      packed.withUnsafeMutableBytes { compressor.pack(source, into: $0) }
    }
    guard let length else { throw JournalError(.inputOutput, "zstd can't compress \(part.count) bytes") }
    let file = try Descriptor(opening: "\(directory)/\(name)", flags: O_RDWR | O_CREAT | O_TRUNC)
    try file.write(packed[..<length], at: 0)
    try file.sync()
    return SnapshotManifest.Part(
      name: name,
      bytes: length,
      unpackedBytes: part.count,
      checksum: packed[..<length].withUnsafeBytes { CRC32C.checksum($0) }
    )
  }

  private func publish(_ manifest: SnapshotManifest, from stagingPath: String) throws {
    let path = path(of: manifest.position)
    try Directory.sync(stagingPath)
    try Directory.remove(path)
    guard rename(stagingPath, path) == 0 else { throw JournalError.system(errno, "rename", stagingPath) }
    try Directory.sync(directory)
    let temporary = "\(path)/\(ManifestFile.name).new"
    do {
      let file = try Descriptor(opening: temporary, flags: O_RDWR | O_CREAT | O_TRUNC)
      try file.write(ManifestFile.encode(manifest)[...], at: 0)
      try file.sync()
    }
    guard rename(temporary, "\(path)/\(ManifestFile.name)") == 0 else {
      throw JournalError.system(errno, "rename", temporary)
    }
    try Directory.sync(path)
  }
}
