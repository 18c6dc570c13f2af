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
  /// The job that has the content. `nil`: that of the name.
  fileprivate var keeper: JobID?

  package init(_ item: DataItem, isExecutable: Bool) {
    self.item = item
    self.isExecutable = isExecutable
  }

  /// Parses the last part of a key. `nil`: another program has written the object.
  fileprivate init?(_ object: S3Object, of name: DataName) {
    let parts = object.name.split(separator: "=")
    let words = (parts.first ?? "").split(separator: "-")
    guard words.count >= 2, let checksum = DataChecksum(hexadecimal: words[1])
    else { return nil }
    item = DataItem(name: name, size: object.size, checksum: checksum)
    isExecutable = words.count > 2
    stored = object.stored
    if parts.count == 3, let size = Int64(parts[1]) {
      item.size = size
      keeper = JobID(String(parts[2]))
    }
  }

  /// The key, relative to the job.
  package var key: String { "\(Self.keyPrefix(of: item.name))\(item.checksum)\(isExecutable ? "-x" : "")" }

  fileprivate static func keyPrefix(of name: DataName) -> String {
    "\(directory(of: name.path))/\(String(name.origin.rawValue, radix: 16))-"
  }

  /// A path may be longer than a key.
  package static func directory(of path: String) -> String {
    "data/\(DataChecksum(bytes: Array(SHA256.hash(data: Array(path.utf8)))) ?? .zero)"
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
    directory(of: data.keeper ?? JobID(data.item.name.set)).appending(data.key)
  }

  /// Stores the file at a path of this machine.
  package func save(_ data: StoredData, from path: String) async throws {
    try await s3.upload(file: path, to: location(of: data))
  }

  /// Adds a part to an uploaded archive. The parts are objects, so that another leader can continue.
  /// - Returns: the number of bytes that the storage has. `nil`: they didn't match the checksum, and were deleted.
  package func write(_ part: [UInt8], at offset: Int64, of archive: UploadedArchive) async throws -> Int64? {
    let data = StoredData(archive.item, isExecutable: false)
    if try await s3.head(location(of: data)) != nil { return archive.size }
    let incoming = directory(of: JobID(data.item.name.set)).appending(
      "incoming/\(archive.checksum)-\(archive.size)"
    )
    var sizes: [Int64: Int64] = [:]
    for object in try await objects(under: incoming) { sizes[Int64(object.name) ?? -1] = object.size }
    var starts = [Int64]()
    var received = Int64(0)
    while let size = sizes[received], size > 0 {
      starts.append(received)
      received += size
    }
    let newBytes = offset <= received ? Array(part.dropFirst(Int(received - offset))) : []
    let end = received + Int64(newBytes.count)
    guard end >= archive.size else {
      if !newBytes.isEmpty { try await s3.put(newBytes, to: incoming.appending("\(received)")) }
      return end
    }
    var bytes: [UInt8] = []
    do {
      for start in starts { bytes += try await s3.get(incoming.appending("\(start)")) }
    } catch let error as CloudError where error.cause == .notFound {
      // Another call has just completed the same archive.
      return 0
    }
    bytes += newBytes
    let isIntact = Array(SHA256.hash(data: bytes)) == archive.checksum.bytes
    if isIntact { try await s3.put(bytes, to: location(of: data)) }
    if !starts.isEmpty { try await s3.deleteAll(under: incoming) }
    return isIntact ? archive.size : nil
  }

  /// The objects with a file, or with a reference to it.
  package func copies(of name: DataName) async throws -> [StoredData] {
    try await s3.list(directory(of: JobID(name.set)).appending(StoredData.keyPrefix(of: name))).compactMap {
      StoredData($0, of: name)
    }
  }

  /// Those of the files that the storage has.
  package func find(_ names: [DataName]) async throws -> [DataItem] {
    try await names.concurrentMap(atMost: Self.searchesMax) { try await copies(of: $0).last?.item }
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
    guard let data = try await copies(of: name).last(where: { $0.item.checksum == checksum }) else {
      throw CloudError(.notFound, "\(name) with the checksum \(checksum) not found")
    }
    let location = location(of: data)
    let size = data.item.size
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

/// A published file in the listing of a job, which doesn't show its path.
package struct ListedData: Sendable {
  /// See `StoredData.directory`.
  package let directory: String
  package let origin: AttemptID
  /// The job that has the content.
  package let keeper: JobID
  /// The last part of the key of a reference to the file.
  fileprivate let reference: String
}

// References from a job to the files that it reuses. Copies of large files would take minutes.
extension JobStorage {
  /// All copies of all published files of a job.
  package func listData(of job: JobID) async throws -> [ListedData] {
    try await objects(under: directory(of: job).appending("data")).compactMap { object in
      guard let origin = UInt64(object.name.prefix { $0 != "-" }, radix: 16) else { return nil }
      let parts = object.name.split(separator: "=")
      return ListedData(
        directory: object.key.split(separator: "/").dropLast().suffix(2).joined(separator: "/"),
        origin: AttemptID(origin),
        keeper: parts.count == 3 ? JobID(String(parts[2])) : job,
        reference: parts.count == 3 ? String(object.name) : "\(object.name)=\(object.size)=\(job)"
      )
    }
  }

  /// Adds files to the data set of a job. Their keepers must stay as long as that job.
  package func link(_ files: [ListedData], into job: JobID) async throws {
    try await files.concurrentMap(atMost: Self.searchesMax) {
      try await s3.put([], to: directory(of: job).appending("\($0.directory)/\($0.reference)"))
    }
  }
}

extension S3Object {
  /// The last part of the key.
  var name: Substring { key.split(separator: "/").last ?? "" }

  /// The time of the upload. If the server doesn't say it, the object counts as new.
  var stored: WallTime { WallTime(microseconds: Int64((modified ?? Date()).timeIntervalSince1970 * 1e6)) }
}
