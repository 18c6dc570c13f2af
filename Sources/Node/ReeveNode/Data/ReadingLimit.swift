import Glibc
import ReeveModel

/// Limits the time for reading the outputs of a task, which holds its resources meanwhile.
///
/// A sparse file can have terabytes that cost the task nothing. Only its bytes on disk extend the deadline.
package struct ReadingLimit {
  private var deadline: ContinuousClock.Instant
  private let isCancelled: () -> Bool

  /// Even a busy disk reads this many bytes per second.
  private static let slowestRate: Int64 = 4 << 20

  /// - Parameters:
  ///   - allowance: the time in addition to that for the bytes on disk.
  ///   - isCancelled: whether to stop now. It is called for each part of a file.
  package init(allowance: Duration = .seconds(60), isCancelled: @escaping () -> Bool = { false }) {
    deadline = .now + allowance
    self.isCancelled = isCancelled
  }

  /// Adds a whole file to a checksum.
  /// - Returns: the number of bytes.
  mutating func read(_ file: Int32, called path: String, into sum: inout RunningChecksum) throws(DataError)
    -> Int64
  {
    var fileStatus = stat()
    let onDisk = fstat(file, &fileStatus) == 0 ? Int64(fileStatus.st_blocks) * 512 : 0
    deadline += .seconds(Double(onDisk) / Double(Self.slowestRate))
    do { return try sum.add(all: file, called: path) { .now > deadline || isCancelled() } } catch {
      guard .now > deadline else { throw error }
      let sizes = [Int64(fileStatus.st_size), onDisk].map { Quantity.text(bytes: $0) }
      throw DataError(
        .system,
        "reading \(path.quoted) takes too long, because it has \(sizes[0]) with only \(sizes[1]) on disk; pack "
          + "sparse files with `tar --sparse`"
      )
    }
  }
}
