import Glibc
import ReeveConsole

/// The way in which a command writes times and amounts. All times are in microseconds.
struct SlurmStyle: Sendable {
  enum Command { case squeue, sacct, scontrol }

  let command: Command
  let now: Int64
  /// The unit of all sizes, such as `K`. `nil`: the largest that is exact.
  var unit: Character?
  /// Whether requests stay in MiB.
  var keepsUnits = false
  private var timeFormat = "%Y-%m-%dT%H:%M:%S"

  static let units: [Character] = ["K", "M", "G", "T", "P"]

  init(_ command: Command) throws {
    var clock = timeval()
    gettimeofday(&clock, nil)
    self.command = command
    now = Int64(clock.tv_sec * 1_000_000 + clock.tv_usec)
    if let format = try ProcessEnvironment.value(of: "SLURM_TIME_FORMAT"), format.contains("%") {
      timeFormat = format
    }
  }

  /// The line before a long list.
  var dateLine: String { Self.text(of: now, format: "%a %b %d %H:%M:%S %Y") }

  /// 0: unknown.
  func time(_ time: Int64) -> String {
    time > 0 ? Self.text(of: time, format: timeFormat) : command == .squeue ? "N/A" : "Unknown"
  }

  func duration(_ span: Int64) -> String {
    func padded(_ number: Int64) -> String { number < 10 ? "0" + String(number) : String(number) }
    let total = span / 1_000_000
    let days = total / 86_400
    let hours = total / 3_600 % 24
    let minutes = total / 60 % 60
    let seconds = padded(total % 60)
    if days > 0 { return "\(days)-\(padded(hours)):\(padded(minutes)):\(seconds)" }
    if command != .squeue { return "\(padded(hours)):\(padded(minutes)):\(seconds)" }
    return hours > 0 ? "\(hours):\(padded(minutes)):\(seconds)" : String(minutes) + ":" + seconds
  }

  /// Below an hour, CPU times have milliseconds.
  func cpuTime(_ span: Int64) -> String {
    guard (1_000..<3_600_000_000).contains(span) else { return duration(span) }
    return "\(duration(span).dropFirst(3)).\(String(1_000 + span / 1_000 % 1_000).dropFirst())"
  }

  /// `usualUnit` applies unless the user has chosen one.
  func size(_ bytes: Int64, in usualUnit: Character? = nil) -> String {
    guard bytes > 0 else { return "0" }
    let kibibytes = (bytes + 1_023) >> 10
    let power =
      (unit ?? usualUnit).flatMap(Self.units.firstIndex)
      ?? min(keepsUnits ? 1 : 4, kibibytes.trailingZeroBitCount / 10)
    let scale = Int64(1) << (10 * power)
    guard kibibytes % scale != 0 else { return "\(kibibytes / scale)\(Self.units[power])" }
    let hundredths = (kibibytes * 100 + scale / 2) / scale
    return "\(hundredths / 100).\(String(100 + hundredths % 100).dropFirst())\(Self.units[power])"
  }

  private static func text(of time: Int64, format: String) -> String {
    var seconds = time_t(time / 1_000_000)
    var fields = tm()
    if format == "%s" { return String(seconds) }
    localtime_r(&seconds, &fields)
    var bytes = [UInt8](repeating: 0, count: 256)
    let count = strftime(&bytes, bytes.count, format, &fields)
    return String(decoding: bytes[..<count], as: UTF8.self)
  }
}
