import Crypto
import Foundation
import ReeveCloud
package import ReeveModel

/// A published file in the object storage.
package struct StoredData: Hashable, Sendable {
  package var item: DataItem
  package var isExecutable: Bool
  /// When it was stored. `.none`: unknown.
  package var stored = WallTime.none

  package init(_ item: DataItem, isExecutable: Bool) { (self.item, self.isExecutable) = (item, isExecutable) }

  /// Parses the last part of a key. `nil`: another program has written the object.
  fileprivate init?(_ object: S3Object, of name: DataName) {
    let words = object.name.split(separator: "-")
    guard words.count >= 2, let origin = UInt64(words[0], radix: 16),
      let checksum = DataChecksum(hexadecimal: words[1])
    else { return nil }
    item = DataItem(name: name, size: object.size, checksum: checksum, origin: AttemptID(origin))
    (isExecutable, stored) = (words.count > 2, object.stored)
  }

  /// The key, relative to the job.
  package var key: String {
    let origin = String(item.origin.rawValue, radix: 16)
    return "\(Self.directory(of: item.name))/\(origin)-\(item.checksum)\(isExecutable ? "-x" : "")"
  }

  /// A path may be longer than a key.
  fileprivate static func directory(of name: DataName) -> String {
    "data/\(DataChecksum(bytes: Array(SHA256.hash(data: Array(name.path.utf8)))) ?? .zero)"
  }
}

// Files that tasks have published, and archives that users have uploaded.
extension JobStorage {
  private static let rangeBytes: Int64 = 4 << 20
  /// The number of ranges that are downloaded at the same time.
  private static let rangesMax: Int64 = 4
  /// The number of files that are searched at the same time.
  private static let searchesMax = 16

  private func location(of data: StoredData) -> S3Location {
    directory(of: JobID(data.item.name.set)).appending(data.key)
  }

  /// Stores the file at a path of this machine.
  package func save(_ data: StoredData, from path: String) async throws {
    try await s3.upload(file: path, to: location(of: data))
  }

  /// All versions of a file. That of the latest attempt is last.
  package func versions(of name: DataName) async throws -> [StoredData] {
    try await objects(under: directory(of: JobID(name.set)).appending(StoredData.directory(of: name)))
      .compactMap { StoredData($0, of: name) }.sorted { $0.item.origin < $1.item.origin }
  }

  /// The latest version of each file that the storage has.
  package func find(_ names: [DataName]) async throws -> [DataItem] {
    try await names.concurrentMap(atMost: Self.searchesMax) { try await versions(of: $0).last?.item }
      .compactMap(\.self)
  }

  /// Reads a version of a file from an offset on. The caller verifies the checksum.
  /// - Parameters:
  ///   - name: the name of the file.
  ///   - checksum: its checksum.
  ///   - offset: the number of bytes to skip.
  ///   - body: gets the bytes in order, at least once, with their offset and whether the file is a program.
  /// - Throws: `CloudError`, or the error of `body`.
  package func read(
    _ name: DataName,
    _ checksum: DataChecksum,
    from offset: Int64,
    _ body: ([UInt8], Int64, Bool) async throws -> Void
  ) async throws {
    guard let data = try await versions(of: name).last(where: { $0.item.checksum == checksum }) else {
      throw CloudError(.notFound, "\(name) with the checksum \(checksum) not found")
    }
    let (location, size) = (location(of: data), data.item.size)
    guard offset < size else { return try await body([], offset, data.isExecutable) }
    for first in stride(from: offset, to: size, by: Int(Self.rangeBytes * Self.rangesMax)) {
      let end = min(size, first + Self.rangeBytes * Self.rangesMax)
      let starts = Array(stride(from: first, to: end, by: Int(Self.rangeBytes)))
      let ranges = try await starts.concurrentMap(atMost: starts.count) {
        try await s3.get(location, range: $0..<min(end, $0 + Self.rangeBytes))
      }
      for (start, bytes) in zip(starts, ranges) { try await body(bytes, start, data.isExecutable) }
    }
  }
}

extension S3Object {
  /// The last part of the key.
  var name: Substring { key.split(separator: "/").last ?? "" }

  /// The time of the upload. If the server doesn't say it, the object counts as new.
  var stored: WallTime { WallTime(microseconds: Int64((modified ?? Date()).timeIntervalSince1970 * 1e6)) }
}
