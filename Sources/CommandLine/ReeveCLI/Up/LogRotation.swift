import Foundation
import Glibc
import ReeveModel

/// Limits the size of logs, as `copytruncate` of logrotate does. Processes keep appending to the same file.
enum LogRotation {
  static let interval = TimeSpan.seconds(10)
  /// Some weeks of an ordinary cluster.
  private static let bytesMax = 10 << 20
  private static let copiesMax = 3

  /// Moves the content of each large `NAME.log` to `NAME.log.1`, and deletes the oldest copy.
  static func rotateLogs(in directory: String) {
    for name in (try? FileManager.default.contentsOfDirectory(atPath: directory)) ?? []
    where name.hasSuffix(".log") {
      let path = "\(directory)/\(name)"
      var status = stat()
      guard lstat(path, &status) == 0, status.st_size >= bytesMax,
        let log = FileHandle(forUpdatingAtPath: path)
      else { continue }
      for number in (1..<copiesMax).reversed() { rename("\(path).\(number)", "\(path).\(number + 1)") }
      let descriptor = open("\(path).1", O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o640)
      guard descriptor >= 0 else { continue }
      let copy = FileHandle(fileDescriptor: descriptor, closeOnDealloc: true)
      // Only a line between the last read and the truncation is lost. On a full disk, the space matters more.
      while let bytes = try? log.read(upToCount: 1 << 20), !bytes.isEmpty {
        try? copy.write(contentsOf: bytes)
      }
      try? log.truncate(atOffset: 0)
    }
  }
}
