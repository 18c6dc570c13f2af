import Glibc
import ReeveModel

/// The checksums of a data set's files by their stamps. A log keeps them across restarts.
///
/// Sorted arrays take half the memory of a dictionary. Errors of the log are ignored, because they only cost time.
struct ChecksumTable: Sendable {
  private struct Record: Sendable {
    let stamp: UInt64
    let checksum: DataChecksum
  }

  private let path: String
  private var buckets = [[Record]](repeating: [], count: 4_096)
  private(set) var count = 0

  /// The stamp comes before and after the checksum, which reveals the holes that a power cut leaves.
  private static let recordBytes = 48

  init(path: String) {
    self.path = path
    guard let file = fopen(path, "re") else { return }
    defer { fclose(file) }
    var bytes = [UInt8](repeating: 0, count: Self.recordBytes)
    while fread(&bytes, Self.recordBytes, 1, file) == 1 {
      guard bytes[..<8] == bytes[40...], let checksum = DataChecksum(bytes: bytes[8..<40]) else { continue }
      _ = insert(
        Record(stamp: bytes.withUnsafeBytes { $0.loadUnaligned(as: UInt64.self) }, checksum: checksum)
      )
    }
  }

  private func position(of stamp: UInt64) -> (bucket: Int, index: Int, isKnown: Bool) {
    let bucket = Int(stamp >> 52)
    let index = buckets[bucket].partitioningIndex { $0.stamp >= stamp }
    return (bucket, index, index < buckets[bucket].count && buckets[bucket][index].stamp == stamp)
  }

  subscript(stamp: UInt64) -> DataChecksum? {
    let (bucket, index, isKnown) = position(of: stamp)
    return isKnown ? buckets[bucket][index].checksum : nil
  }

  private mutating func insert(_ record: Record) -> Bool {
    let (bucket, index, isKnown) = position(of: record.stamp)
    guard !isKnown else { return false }
    buckets[bucket].insert(record, at: index)
    count += 1
    return true
  }

  mutating func add(_ checksum: DataChecksum, for stamp: UInt64) {
    let record = Record(stamp: stamp, checksum: checksum)
    if insert(record) { Self.append([record], to: path) }
  }

  /// Forgets the checksums of files that are gone or have changed.
  mutating func keep(_ stamps: Set<UInt64>) {
    unlink("\(path)~")
    for i in buckets.indices {
      buckets[i] = buckets[i].filter { stamps.contains($0.stamp) }
      Self.append(buckets[i], to: "\(path)~")
    }
    count = buckets.reduce(0) { $0 + $1.count }
    rename("\(path)~", path)
  }

  private static func append(_ records: [Record], to path: String) {
    let file = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0o600)
    guard file >= 0 else { return }
    defer { close(file) }
    let bytes = records.flatMap { record -> [UInt8] in
      let stamp = withUnsafeBytes(of: record.stamp) { Array($0) }
      return stamp + record.checksum.bytes + stamp
    }
    let end = lseek(file, 0, SEEK_END)
    _ = Files.write(bytes[...], to: file, at: Int64(end - end % recordBytes))
  }
}
