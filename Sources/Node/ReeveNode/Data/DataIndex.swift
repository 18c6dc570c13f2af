import Glibc
import ReeveModel

/// A log of the files in a store's `objects`. A new agent reads this log instead of the files.
///
/// The first line contains the boot ID. Each other line adds or removes a file: `+ CHECKSUM SIZE KIND
/// INODE MODIFIED NAME` or `- NAME`.
struct DataIndex: Sendable {
  struct IndexedFile: Sendable {
    var held: HeldData
    var stamp: FileStamp
  }

  private let path: String

  /// - Returns: the index, its entries, and whether it was written since the last boot.
  static func open(directory: String) throws -> (DataIndex, [IndexedFile], Bool) {
    let index = DataIndex(path: "\(directory)/index")
    var entries: [DataName: IndexedFile] = [:]
    let lines = (Files.text(index.path) ?? "").split(separator: "\n")
    for line in lines.dropFirst() {
      let words = line.split(separator: " ", maxSplits: 1)
      guard words.count == 2 else { continue }
      if words[0] == "+", let entry = IndexedFile(line: words[1]) {
        entries[entry.held.item.name] = entry
      } else if words[0] == "-", let name = try? DataName(parsing: String(words[1])) {
        entries[name] = nil
      }
    }
    return (index, Array(entries.values), lines.first.map(String.init) == Machine.currentBootID)
  }

  /// Replaces the file with a new one that contains only these entries.
  mutating func rewrite(_ entries: [IndexedFile]) throws {
    let text = Machine.currentBootID + "\n" + entries.map { "+ \($0.line)\n" }.joined()
    try write(text, to: path + ".new", O_TRUNC)
    try GroupSync.shared.sync([path + ".new"])
    guard rename(path + ".new", path) == 0 else {
      throw FileError(action: "move \(path) into place", errno: errno)
    }
  }

  mutating func append(_ entry: IndexedFile) throws { try write("+ \(entry.line)\n", to: path, O_APPEND) }

  /// Errors are ignored, because the next start also detects missing files.
  mutating func remove(_ name: DataName) { try? write("- \(name)\n", to: path, O_APPEND) }

  private func write(_ text: String, to path: String, _ flag: Int32) throws(FileError) {
    let file = Glibc.open(path, O_WRONLY | O_CREAT | O_CLOEXEC | flag, 0o600)
    guard file >= 0 else { throw FileError(action: "open \(path)", errno: errno) }
    defer { close(file) }
    guard Files.write(Array(text.utf8)[...], to: file) else {
      throw FileError(action: "write \(path)", errno: errno)
    }
  }
}

extension DataIndex.IndexedFile {
  fileprivate var line: String {
    let item = held.item
    return
      "\(item.checksum) \(item.size) \(held.isCopy ? "copy" : "own") \(stamp.inode) "
      + "\(stamp.modifiedNanos) \(item.name)"
  }

  /// - Returns: `nil` if the line is incomplete.
  fileprivate init?(line: Substring) {
    let words = line.split(separator: " ", maxSplits: 5)
    guard words.count == 6, let checksum = DataChecksum(hexadecimal: words[0]), let size = Int64(words[1]),
      let inode = UInt64(words[3]), let modified = Int64(words[4]),
      let name = try? DataName(parsing: String(words[5]))
    else { return nil }
    let item = DataItem(name: name, size: size, checksum: checksum)
    held = HeldData(item, isCopy: words[2] == "copy")
    stamp = FileStamp(inode: inode, size: size, modifiedNanos: modified)
  }
}
