import Glibc
package import ReeveModel

/// A file that is being copied from another node.
///
/// The bytes that have arrived are kept for the next try, even if the agent restarts.
package struct IncomingFile: ~Copyable, Sendable {
  private let store: DataStore
  private let item: DataItem
  private let path: String
  private let file: Int32
  private var sum: RunningChecksum
  /// Number of bytes that have arrived.
  package private(set) var offset: Int64

  /// Continues an incomplete file, or begins a new one. `isKept`: the node takes it over from another one.
  /// - Throws: `.system` if the file can't be created or read.
  package init(_ item: DataItem, in store: DataStore, isKept: Bool = false) throws(DataError) {
    self.store = store
    self.item = item
    path = store.part(of: item, isKept: isKept)
    file = open(path, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0o600)
    sum = RunningChecksum()
    offset = 0
    guard file >= 0 else {
      throw DataError(.system, "can't create \(path): \(String(cString: strerror(errno)))")
    }
    offset = try sum.add(all: file, called: path)
    if offset > item.size { try restart() }
  }

  deinit { if file >= 0 { close(file) } }

  private mutating func restart() throws(DataError) {
    guard ftruncate(file, 0) == 0 else {
      throw DataError(.system, "can't truncate \(path): \(String(cString: strerror(errno)))")
    }
    sum = RunningChecksum()
    offset = 0
  }

  /// Appends bytes, which must start at `offset`.
  /// - Throws: `.damaged` if the bytes don't start there or exceed the file's size. `.system` if they can't
  ///   be written.
  package mutating func append(_ bytes: [UInt8], at start: Int64) throws(DataError) {
    guard start == offset else {
      throw DataError(.damaged, "expected data at offset \(offset), received offset \(start)")
    }
    guard offset + Int64(bytes.count) <= item.size else {
      try restart()
      throw DataError(.damaged, "received more than the expected \(item.size) bytes")
    }
    guard Files.write(bytes[...], to: file, at: offset) else {
      throw DataError(.system, "can't write \(path): \(String(cString: strerror(errno)))")
    }
    bytes.withUnsafeBytes { sum.add($0) }
    offset += Int64(bytes.count)
  }

  /// Gives the file the time of its original, after the last `append`.
  package func setModified(_ time: WallTime) { Files.setModified(time, of: file) }

  /// Verifies the file and moves it into the store.
  /// - Parameters:
  ///   - isExecutable: whether the file is a program.
  ///   - isCopy: whether another node has the original, so that this file may be deleted.
  /// - Throws: `.damaged` if the file is too short or its checksum is wrong. The next try continues a short
  ///   file, and starts again after a wrong checksum.
  package mutating func finish(isExecutable: Bool = false, isCopy: Bool = true) throws(DataError) {
    guard offset == item.size else {
      throw DataError(.damaged, "the transfer ended after \(offset) of \(item.size) bytes")
    }
    let actualChecksum = try sum.value()
    guard actualChecksum == item.checksum else {
      try restart()
      throw DataError(.damaged, "checksum mismatch: found \(actualChecksum), expected \(item.checksum)")
    }
    _ = fchmod(file, isExecutable ? 0o555 : 0o444)
    guard let stamp = FileStamp(file: file) else { throw DataError(.system, "\(path) isn't a regular file") }
    try store.install(DataStore.Row(held: HeldData(item, isCopy: isCopy), stamp: stamp, path: path))
  }
}
