import Glibc
package import ReeveModel

/// Measures the machine's load from kernel counters. Each reading covers the time since the last one.
package struct MachineMeter: Sendable {
  private let root: String
  private let directory: NodeDirectory
  private var last: Counters?

  /// - Parameters:
  ///   - directory: a directory on the file system whose free space counts.
  ///   - root: the directory that contains `proc`.
  package init(directory: String, root: String = "") {
    self.root = root
    self.directory = NodeDirectory(directory)
  }

  /// Counters of the kernel that only grow.
  private struct Counters {
    var time: Instant
    /// Ticks of all cores together. `totalTicks` includes idle ticks.
    var busy: Int64 = 0
    var totalTicks: Int64 = 0
    var cores: Int64 = 0
    var received: Int64 = 0
    var sent: Int64 = 0
  }

  /// - Returns: `nil` for the first reading.
  package mutating func read(at time: Instant) -> NodeUse? {
    var now = Counters(time: time)
    readCores(into: &now)
    readNetwork(into: &now)
    defer { last = now }
    guard let last, last.time < time else { return nil }
    let memory = text("meminfo")
    func bytes(_ word: String) -> Int64 { Int64(clamping: Machine.memory(word, in: memory) ?? 0) }
    let micros = (time - last.time).microseconds
    func rate(_ grown: Int64) -> Int64 { max(0, grown) * 1_000_000 / micros }
    return NodeUse(
      cpuMillis: max(0, now.busy - last.busy) * now.cores * 1000 / max(1, now.totalTicks - last.totalTicks),
      memory: max(0, bytes("MemTotal:") - bytes("MemAvailable:")),
      diskFree: Int64(clamping: (try? directory.room())?.available ?? 0),
      load: thousandths(text("loadavg").prefix { $0 != " " }),
      pressure: NodeUse.Pressure(cpu: pressure("cpu"), memory: pressure("memory"), io: pressure("io")),
      received: rate(now.received - last.received),
      sent: rate(now.sent - last.sent)
    )
  }

  private func text(_ name: String) -> String { Files.text("\(root)/proc/\(name)") ?? "" }

  /// Reads the ticks of all cores, and counts the cores.
  ///
  /// The first line is `cpu USER NICE SYSTEM IDLE IOWAIT IRQ SOFTIRQ STEAL …`. A line for each core follows.
  private func readCores(into counters: inout Counters) {
    for line in text("stat").split(separator: "\n") where line.hasPrefix("cpu") {
      let fields = line.split(separator: " ")
      guard fields[0] == "cpu" else {
        counters.cores += 1
        continue
      }
      // The remaining fields are already included in these.
      let ticks = fields.dropFirst().prefix(8).map { Int64($0) ?? 0 }
      guard ticks.count > 4 else { return }
      counters.totalTicks = ticks.reduce(0, +)
      counters.busy = counters.totalTicks - ticks[3] - ticks[4]
    }
  }

  /// Parses `NAME: BYTES PACKETS …`. The ninth number is the bytes sent.
  private func readNetwork(into counters: inout Counters) {
    for line in text("net/dev").split(separator: "\n") {
      let parts = line.split(separator: ":")
      guard parts.count == 2, parts[0].drop(while: { $0 == " " }) != "lo" else { continue }
      let fields = parts[1].split(separator: " ")
      guard fields.count > 8 else { continue }
      counters.received += Int64(fields[0]) ?? 0
      counters.sent += Int64(fields[8]) ?? 0
    }
  }

  /// Parses `some avg10=0.12 …`, a percentage.
  private func pressure(_ resource: String) -> Int64 {
    let fields = text("pressure/\(resource)").split(separator: "\n").first?.split(separator: " ") ?? []
    return thousandths(fields.first { $0.hasPrefix("avg10=") }?.dropFirst(6) ?? "") / 100
  }

  private func thousandths(_ number: Substring) -> Int64 { Int64((Double(number) ?? 0) * 1000) }
}
