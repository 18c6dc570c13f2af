import FoundationEssentials
import ReeveModel

/// The file of a manifest: a line of JSON, and a line with its checksum (CRC-32C, eight hexadecimal digits).
///
/// Later versions must keep these two lines and the field `version`. An older Reeve can then
/// distinguish a newer file from a damaged one.
enum ManifestFile {
  static let name = "manifest"

  private struct Stamp: Decodable {
    var version: UInt32
  }

  static func encode(_ manifest: SnapshotManifest) throws -> [UInt8] {
    let encoder = JSONEncoder()
    encoder.outputFormatting = .sortedKeys
    let line = [UInt8](try encoder.encode(manifest))
    return line + [newline] + Array(checksum(line).utf8) + [newline]
  }

  /// - Returns: `nil` if the bytes are damaged.
  /// - Throws: `JournalError` if they have an unsupported version.
  static func decode(_ bytes: [UInt8], _ path: String) throws -> SnapshotManifest? {
    guard let end = bytes.firstIndex(of: newline) else { return nil }
    let line = Array(bytes[..<end])
    guard Array(bytes[end...].dropFirst()) == Array(checksum(line).utf8) + [newline],
      let stamp = try? JSONDecoder().decode(Stamp.self, from: Data(line))
    else { return nil }
    try ReleaseVersion(number: stamp.version).checkReadable(path)
    return try? JSONDecoder().decode(SnapshotManifest.self, from: Data(line))
  }

  private static let newline: UInt8 = 10

  private static func checksum(_ bytes: [UInt8]) -> String {
    bytes.withUnsafeBytes { CRC32C.checksum($0) }.padded(to: 8, radix: 16)
  }
}

/// Messages for snapshots that can't be used.
extension JournalError {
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
