import ReeveCloud
package import ReeveModel
import ReeveWire
import SwiftProtobuf
import Synchronization

/// Finds attempts in the object storage. It keeps the indexes that it has read last, because users often
/// read many tasks of a job.
package final class BatchFinder: Sendable {
  private struct BatchIndex: Sendable {
    var job: JobID
    var id: String
    var partBytes: Int64
    var attempts: [UInt64: Reeve_V1_StoredAttempt]
    /// The size of the object.
    var bytes: Int64
  }

  private let storage: JobStorage
  /// The newest one is last.
  private let indexes = Mutex<[BatchIndex]>([])

  /// The limits of the cache. Decoded indexes take about ten times the size of their objects.
  private static let cacheLimits = (count: 256, bytes: Int64(8 << 20))

  package init(_ storage: JobStorage) { self.storage = storage }

  /// - Returns: `nil` if the storage doesn't have the attempt.
  /// - Throws: `CloudError`.
  package func find(_ attempt: AttemptID, of job: JobID, on node: String) async throws -> AttemptReader? {
    let cachedIndexes = indexes.withLock { $0.filter { $0.job == job } }
    if let reader = cachedIndexes.lazy.compactMap({ self.reader(of: attempt, in: $0) }).first {
      return reader
    }
    let directory = storage.directory(of: job).appending("index/\(node)")
    for object in try await storage.objects(under: directory) {
      guard let name = BatchName(object.name), name.attempts.contains(attempt.rawValue),
        !cachedIndexes.contains(where: { $0.id == name.id })
      else { continue }
      let index = try await read(name, at: directory.appending(String(object.name)), of: job)
      if let reader = reader(of: attempt, in: index) { return reader }
    }
    return nil
  }

  /// Forgets the indexes of a job whose files were deleted.
  package func forget(_ job: JobID) { indexes.withLock { $0.removeAll { $0.job == job } } }

  private func read(_ name: BatchName, at location: S3Location, of job: JobID) async throws -> BatchIndex {
    let bytes = try await storage.s3.get(location)
    guard let batch = try? Reeve_V1_StoredBatch(serializedBytes: bytes), batch.isValid else {
      throw CloudError(.invalid, "\(location) is damaged")
    }
    let attempts = Dictionary(batch.attempts.map { ($0.attempt, $0) }) { first, _ in first }
    let index = BatchIndex(
      job: job,
      id: name.id,
      partBytes: batch.partBytes,
      attempts: attempts,
      bytes: Int64(bytes.count)
    )
    indexes.withLock { indexes in
      while !indexes.isEmpty,
        indexes.count >= Self.cacheLimits.count
          || indexes.reduce(index.bytes, { $0 + $1.bytes }) > Self.cacheLimits.bytes
      {
        indexes.removeFirst()
      }
      indexes.append(index)
    }
    return index
  }

  private func reader(of attempt: AttemptID, in index: BatchIndex) -> AttemptReader? {
    index.attempts[attempt.rawValue].map {
      AttemptReader(
        $0,
        in: storage.directory(of: index.job),
        batch: index.id,
        index.partBytes,
        with: storage.s3
      )
    }
  }
}

extension Reeve_V1_StoredBatch {
  /// Whether readers can calculate with all numbers. Each node can write any object.
  fileprivate var isValid: Bool {
    let sizes: ClosedRange<Int64> = 0...(1 << 60)
    return partBytes > 0 && sizes.contains(partBytes)
      && attempts.allSatisfy { attempt in
        ([attempt.stdout, attempt.stderr] + attempt.files.map(\.content)).allSatisfy { content in
          sizes.contains(content.size) && !content.data.contains("..")
            && content.extents.allSatisfy { [$0.offset, $0.position, $0.count].allSatisfy(sizes.contains) }
        }
      }
  }
}
