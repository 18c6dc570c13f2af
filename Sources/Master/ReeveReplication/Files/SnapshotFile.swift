import FoundationEssentials

/// The file of a manifest: a line of JSON, and a line with its checksum (CRC-32C, eight hexadecimal digits).
///
/// Later versions must keep these two lines and the fields `format` and `content`. An older Reeve can then
/// distinguish a newer file from a damaged one.
enum ManifestFile {
  static let name = "manifest"
  static let format: UInt32 = 1

  private struct Versions: Codable {
    var format: UInt32
    var content: UInt32
  }

  static func encode(_ manifest: SnapshotManifest) throws -> [UInt8] {
    let encoder = JSONEncoder()
    encoder.outputFormatting = .sortedKeys
    let line = [UInt8](try encoder.encode(manifest))
    return line + [newline] + Array(checksum(line).utf8) + [newline]
  }

  /// - Returns: `nil` if the bytes are damaged.
  /// - Throws: `JournalError` if they have an unsupported version.
  static func decode(_ bytes: [UInt8], _ path: String, content: UInt32) throws -> SnapshotManifest? {
    guard let end = bytes.firstIndex(of: newline) else { return nil }
    let line = Array(bytes[..<end])
    guard Array(bytes[end...].dropFirst()) == Array(checksum(line).utf8) + [newline],
      let versions = try? JSONDecoder().decode(Versions.self, from: Data(line))
    else { return nil }
    guard versions.format <= format, versions.content <= content else {
      throw JournalError.newerSnapshot(path, versions.format, versions.content, known: (format, content))
    }
    guard versions.content == content else {
      throw JournalError.older(path, noun: "content version \(versions.content)")
    }
    return try? JSONDecoder().decode(SnapshotManifest.self, from: Data(line))
  }

  private static let newline: UInt8 = 10

  private static func checksum(_ bytes: [UInt8]) -> String {
    bytes.withUnsafeBytes { CRC32C.checksum($0) }.padded(to: 8, radix: 16)
  }
}

/// Messages for snapshots that can't be used.
extension JournalError {
  static func newerSnapshot(
    _ path: String,
    _ format: UInt32,
    _ content: UInt32,
    known: (UInt32, UInt32)
  ) -> JournalError {
    JournalError(
      .newerFormat,
      "\(path) has format \(format).\(content), but this version of Reeve reads "
        + "\(known.0).\(known.1); nothing was changed",
      hint: "start the version that wrote it, or a later one"
    )
  }

  static func snapshotOfOther(_ path: String, found: String, expected: String) -> JournalError {
    JournalError(
      .otherCluster,
      "\(path) belongs to cluster \(found), not to \(expected); nothing was changed",
      hint: "start that cluster here, or use another directory"
    )
  }

  static func damagedPart(_ path: String, because reason: String) -> JournalError {
    JournalError(.damaged, "\(path) is damaged: \(reason)")
  }
}
