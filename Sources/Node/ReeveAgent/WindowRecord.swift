import Foundation
import Logging
import ReeveModel
import ReeveRuntime

/// The maintenance windows of a node, for an agent that starts while no master leads.
///
/// Each line of the file has the start and the end of a window, in microseconds since 1970.
struct WindowRecord: Sendable {
  private let path: String
  private let log: Logger

  init(directory: String, log: Logger) {
    path = directory + "/windows"
    self.log = log
  }

  /// Skips damaged lines, because the rack scheduler sends all windows again.
  func read() -> [Range<WallTime>] {
    let text = (try? String(contentsOfFile: path, encoding: .utf8)) ?? ""
    return text.split(separator: "\n").compactMap { line in
      let times = line.split(separator: " ").compactMap { UInt64($0) }.filter { $0 < Self.microsecondsMax }
      guard times.count == 2, times[0] < times[1] else { return nil }
      return WallTime(microseconds: Int64(times[0]))..<WallTime(microseconds: Int64(times[1]))
    }
  }

  /// Later times could overflow in sums.
  private static let microsecondsMax: UInt64 = 1 << 60

  func write(_ windows: [Range<WallTime>]) {
    let lines = windows.map { "\($0.lowerBound.microseconds) \($0.upperBound.microseconds)\n" }
    do { try writeWhole(lines.joined(), to: path) } catch {
      // The former windows may have been cancelled.
      unlink(path)
      log.warning("maintenance windows not recorded", metadata: ["reason": "\(error)"])
    }
  }
}
