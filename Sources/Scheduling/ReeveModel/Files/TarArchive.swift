/// Writes files in the tar format of POSIX.1-2001 (pax).
///
/// Equal files give equal bytes: the archive has neither users nor access times.
package struct TarArchive: Sendable {
  package private(set) var bytes: [UInt8] = []

  private static let blockBytes = 512
  /// Longer paths are in a block before the file's own.
  private static let pathBytesMax = 100

  package init() {}

  /// Adds a file. The content has `file.size` bytes.
  package mutating func add(_ file: UploadedFile, _ content: [UInt8]) {
    var records: [UInt8] = []
    if file.path.utf8.count > Self.pathBytesMax { records += Self.record("path", file.path) }
    if let target = file.target, target.utf8.count > Self.pathBytesMax {
      records += Self.record("linkpath", target)
    }
    if !records.isEmpty {
      var attributes = file
      attributes.path = "pax"
      attributes.target = nil
      attributes.size = Int64(records.count)
      addBlocks(Self.header(attributes, type: "x"))
      addBlocks(records)
    }
    addBlocks(Self.header(file, type: file.isDirectory ? "5" : file.target == nil ? "0" : "2"))
    addBlocks(content)
  }

  /// Ends the archive.
  package mutating func finish() { bytes += [UInt8](repeating: 0, count: 2 * Self.blockBytes) }

  private mutating func addBlocks(_ content: [UInt8]) {
    bytes += content
    let remainder = content.count % Self.blockBytes
    if remainder > 0 { bytes += [UInt8](repeating: 0, count: Self.blockBytes - remainder) }
  }

  private static func header(_ file: UploadedFile, type: Unicode.Scalar) -> [UInt8] {
    let mode = file.target != nil ? 0o777 : file.isExecutable ? 0o755 : 0o644
    var header = text(file.path, length: 100)
    header += octal(Int64(mode), length: 8) + octal(0, length: 8) + octal(0, length: 8)
    header += octal(file.size, length: 12) + octal(file.modified, length: 12)
    // The checksum of the header is computed with spaces in its own place.
    let fieldOffset = header.count
    header += [UInt8](repeating: UInt8(ascii: " "), count: 8) + [UInt8(ascii: type)]
    header += text(file.target ?? "", length: 100) + Array("ustar\0".utf8) + Array("00".utf8)
    header += [UInt8](repeating: 0, count: blockBytes - header.count)
    let sum = header.reduce(0) { $0 + Int64($1) }
    header.replaceSubrange(fieldOffset..<fieldOffset + 7, with: octal(sum, length: 7))
    return header
  }

  private static func text(_ text: String, length: Int) -> [UInt8] {
    let bytes = Array(text.utf8.prefix(length))
    return bytes + [UInt8](repeating: 0, count: length - bytes.count)
  }

  /// Octal digits, with a zero byte at the end.
  private static func octal(_ number: Int64, length: Int) -> [UInt8] {
    let digits = Array(String(max(0, number), radix: 8).utf8.suffix(length - 1))
    return [UInt8](repeating: UInt8(ascii: "0"), count: length - 1 - digits.count) + digits + [0]
  }

  /// A record begins with its own length in bytes.
  private static func record(_ name: String, _ value: String) -> [UInt8] {
    let recordText = " \(name)=\(value)\n"
    var length = recordText.utf8.count
    while true {
      let totalLength = "\(length)".utf8.count + recordText.utf8.count
      if totalLength == length { break }
      length = totalLength
    }
    return Array("\(length)\(recordText)".utf8)
  }
}
