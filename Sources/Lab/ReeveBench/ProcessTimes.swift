import Glibc

/// The CPU time of a process, and of the children that it has waited for, in seconds.
struct ProcessTimes: Sendable {
  var ownSeconds = 0.0
  var children = 0.0

  /// Reads the CPU time of a process. Zero: the process is gone.
  init(of pid: pid_t) {
    guard let fields = Self.stat(pid), fields.count > 14 else { return }
    let tick = Double(sysconf(Int32(_SC_CLK_TCK)))
    children = fields[13...14].map { (Double($0) ?? 0) / tick }.reduce(0, +)
    // Ticks of 10 ms are too coarse for short runs.
    var clock = clockid_t()
    let time = UnsafeMutablePointer<timespec>.allocate(capacity: 1)
    defer { time.deallocate() }
    guard clock_getcpuclockid(pid, &clock) == 0, clock_gettime(clock, time) == 0 else { return }
    ownSeconds = Duration(time.pointee).seconds
  }

  static func parent(of pid: pid_t) -> pid_t? {
    stat(pid).flatMap { $0.count > 1 ? pid_t($0[1]) : nil }
  }

  /// The fields after the program's name, which may contain any character.
  private static func stat(_ pid: pid_t) -> [Substring]? {
    guard let text = readSmallFile("/proc/\(pid)/stat"), let end = text.lastIndex(of: ")") else { return nil }
    return text[text.index(after: end)...].split(separator: " ")
  }
}

/// The first 64 KiB of a file.
func readSmallFile(_ path: String) -> String? {
  guard let file = fopen(path, "re") else { return nil }
  defer { fclose(file) }
  var bytes = [UInt8](repeating: 0, count: 64 << 10)
  let count = fread(&bytes, 1, bytes.count, file)
  return String(decoding: bytes[..<count], as: UTF8.self)
}
