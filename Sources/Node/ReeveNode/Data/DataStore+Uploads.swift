import Glibc
package import ReeveModel
import Synchronization

// Keeps archives that users have sent.
extension DataStore {
  /// Adds bytes to an archive. Bytes that are here already are ignored, so parts can be repeated.
  /// - Parameters:
  ///   - bytes: A part of the archive, or nothing.
  ///   - offset: The position of the part. If earlier bytes are missing, nothing is written.
  ///   - item: The archive.
  /// - Returns: The number of bytes that are here, and the complete archive if this was its last part.
  /// - Throws: `.damaged` if the content doesn't match the checksum, `.system` if it can't be written.
  package func upload(
    _ bytes: [UInt8],
    at offset: Int64,
    of item: DataItem
  ) throws(DataError) -> (taken: Int64, new: HeldData?) {
    // Several users may send the same files at the same time. A late write would change a complete archive.
    try uploading.withLock { (_) throws(DataError) in try add(bytes, at: offset, of: item) }
  }

  private func add(
    _ bytes: [UInt8],
    at offset: Int64,
    of item: DataItem
  ) throws(DataError) -> (taken: Int64, new: HeldData?) {
    if let row = matchingRow(item) {
      noteUse(of: row)
      return (item.size, row.held.isCopy ? try keepForGood(row) : nil)
    }
    let path = part(of: item)
    let file = open(path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0o600)
    guard file >= 0 else { throw Self.unwritable(path) }
    defer { close(file) }
    var acceptedBytes = FileStamp(file: file)?.size ?? 0
    let skipped = acceptedBytes - offset
    if skipped >= 0, skipped < bytes.count {
      guard Files.write(bytes[Int(skipped)...], to: file, at: acceptedBytes) else {
        throw Self.unwritable(path)
      }
      acceptedBytes = offset + Int64(bytes.count)
    }
    guard acceptedBytes >= item.size else { return (acceptedBytes, nil) }
    // This verifies the checksum. If it is wrong, the next part begins again.
    var incoming = try IncomingFile(item, in: self)
    do throws(DataError) { try incoming.finish(isCopy: false) } catch {
      // This node may have fetched the archive from another one at the same time.
      if matchingRow(item) == nil { throw error }
    }
    return (item.size, HeldData(item, isCopy: false))
  }

  /// `nil`: the store doesn't have this content.
  func matchingRow(_ item: DataItem) -> Row? {
    guard let row = row(item.name), row.held.item.checksum == item.checksum,
      FileStamp(path: row.path) == row.stamp
    else { return nil }
    return row
  }

  /// Makes a copy from another node an original, which isn't deleted to free space.
  func keepForGood(_ copy: Row) throws(DataError) -> HeldData {
    var row = copy
    row.held.isCopy = false
    row.path = part(of: copy.held.item) + "-kept"
    Glibc.unlink(row.path)
    guard Glibc.link(copy.path, row.path) == 0 else { throw Self.unwritable(row.path) }
    try install(row)
    return row.held
  }

  /// Sets the access time. The modification time must stay, because it shows changes.
  private func noteUse(of row: Row) {
    // `UTIME_NOW` and `UTIME_OMIT` of <sys/stat.h>.
    let times = [timespec(tv_sec: 0, tv_nsec: (1 << 30) - 1), timespec(tv_sec: 0, tv_nsec: (1 << 30) - 2)]
    utimensat(AT_FDCWD, row.path, times, 0)
  }

  private static func unwritable(_ path: String) -> DataError {
    DataError(.system, "can't write \(path): \(String(cString: strerror(errno)))")
  }

  /// Marks the archives among some inputs as used.
  package func noteUse(ofUploads names: [DataName]) {
    for name in names where name.isUpload { if let row = row(name) { noteUse(of: row) } }
  }

  /// Finds archives that nobody has used for a time.
  package func uploads(unusedFor time: TimeSpan) -> [DataName] {
    rows.filter { row in
      var fileStatus = stat()
      guard row.held.item.name.isUpload, stat(row.path, &fileStatus) == 0 else { return false }
      let lastUsed = max(fileStatus.st_atim.tv_sec, fileStatus.st_mtim.tv_sec)
      return Glibc.time(nil) - lastUsed > time.microseconds / 1_000_000
    }.map(\.held.item.name)
  }
}
