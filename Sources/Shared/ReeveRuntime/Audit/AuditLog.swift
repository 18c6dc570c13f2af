import Foundation
package import Logging
import ReeveModel
import Synchronization

/// Writes the audit file in batches, so that no request waits for the disk.
///
/// Lines beyond the quota of their actor go to a second file, which is rotated by itself.
package final class AuditLog: Sendable {
  /// A file is rotated at this size.
  package static let defaultFileBytes = 32 << 20
  /// The number of rotated files that are kept, as `audit.jsonl.1` and so on.
  private static let rotatedMax = 4
  /// A crash loses the records of at most this time.
  private static let flushInterval = Duration.milliseconds(200)

  private let directory: String
  private let fileBytes: Int
  private let log: Logger
  private let clock = BootClock()
  private let buffer = Mutex(AuditBuffer())
  /// Its lock keeps batches in order.
  private let writer = Mutex((quota: AuditQuota(), hasLastWriteFailed: false))

  package init(directory: String, fileBytes: Int = defaultFileBytes, log: Logger) {
    self.directory = directory
    self.fileBytes = fileBytes
    self.log = log
  }

  /// Adds a record with the current time.
  package func record(_ record: AuditRecord) {
    var record = record
    record.time = clock.now().wall
    buffer.withLock { $0.add(record) }
  }

  /// Starts a thread that writes the records until the process ends.
  package func start() {
    let thread = Thread { [self] in
      while true {
        Thread.sleep(forTimeInterval: Self.flushInterval / .seconds(1))
        flush()
      }
    }
    thread.name = "audit"
    thread.start()
  }

  /// Writes the waiting records. With `isLast`, also the counts of repeated rejections.
  package func flush(isLast: Bool = false) {
    writer.withLock { writer in
      let now = clock.now()
      var batches: [String: [UInt8]] = [:]
      for record in buffer.withLock({ $0.takeDueRecords(at: now, isLast: isLast) }) {
        var line: [UInt8] = []
        record.write(into: &line)
        let fits =
          record.isOfOperator || writer.quota.admitLine(bytes: line.count, of: record.actor, at: now.boot)
        batches[fits ? "audit.jsonl" : "audit-overflow.jsonl", default: []] += line
      }
      for (name, bytes) in batches {
        let path = "\(directory)/\(name)"
        let problem = append(bytes, to: path)
        if let problem, !writer.hasLastWriteFailed {
          log.error("audit file not written", metadata: ["path": "\(path)", "reason": "\(problem)"])
        }
        writer.hasLastWriteFailed = problem != nil
      }
    }
  }

  /// Opens the file for each batch, so that operators can move it at any time.
  /// - Returns: The reason of a failure.
  private func append(_ bytes: [UInt8], to path: String) -> String? {
    mkdir(directory, 0o700)
    var status = stat()
    if lstat(path, &status) == 0, Int(status.st_size) >= fileBytes {
      for i in (1..<Self.rotatedMax).reversed() { rename("\(path).\(i)", "\(path).\(i + 1)") }
      rename(path, "\(path).1")
    }
    let descriptor = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC | O_NOFOLLOW, 0o600)
    guard descriptor >= 0 else { return String(cString: strerror(errno)) }
    defer { close(descriptor) }
    let written = write(descriptor, bytes, bytes.count)
    return written == bytes.count ? nil : String(cString: strerror(written < 0 ? errno : ENOSPC))
  }
}
