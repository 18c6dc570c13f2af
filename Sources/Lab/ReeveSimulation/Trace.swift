import ReeveModel

/// Records the events of a simulation: always in a hash, and on request as lines.
///
/// This is a class, so that a line can be added while the `World` that it describes is being read.
final class Trace {
  let keepsLines: Bool
  private(set) var lines: [String] = []
  /// FNV-1a over times, processes and kinds of events.
  private(set) var hash: UInt64 = 0xcbf2_9ce4_8422_2325

  init(keepsLines: Bool) { self.keepsLines = keepsLines }

  func add(_ time: Instant, _ process: ProcessID, _ code: UInt64, _ describe: () -> String) {
    for word in [UInt64(bitPattern: time.microseconds), process.code, code] {
      hash = (hash ^ word) &* 0x100_0000_01b3
    }
    guard keepsLines else { return }
    lines.append("\(Self.padded(time)) \(process): \(describe())")
  }

  /// Formats a time in seconds with six decimals, aligned in a column.
  private static func padded(_ time: Instant) -> String {
    let wholeSeconds = String(time.microseconds / 1_000_000)
    let part = String(time.microseconds % 1_000_000)
    return String(repeating: " ", count: max(0, 5 - wholeSeconds.count)) + wholeSeconds + "."
      + String(repeating: "0", count: 6 - part.count) + part
  }
}

extension Instant {
  var seconds: Double { Double(microseconds) / 1e6 }
}
