import ArgumentParser
import Glibc
import ReeveCLI
import ReeveOutput

/// Simulates a task of a workflow: uses CPU time, reads files and writes others.
///
/// Each task is a process of this program. To start fast, it uses neither the parser nor threads. The verb is
/// listed only so that a mistyped one is explained.
struct SyntheticTask: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "task",
    abstract: "Simulate one task of a workflow",
    shouldDisplay: false
  )

  @Option(help: "Seconds of CPU time to use") var cpu = 0.0
  @Option(help: "Seconds to sleep") var sleep = 0.0
  @Option(help: "File to read (repeatable)") var read: [String] = []
  @Option(help: "Bytes to write to a file output-K (repeatable)") var write: [Int] = []
  @Option(help: "FILE=BYTES to compute from the inputs (repeatable)") var make: [String] = []

  func run() throws {
    var work = Work(seconds: cpu, sleep: sleep, inputs: read)
    work.outputs = write.enumerated().map {
      Work.Output(path: "output-\($0)", size: $1, dependsOnInputs: false)
    }
    for text in make {
      guard let output = Work.Output(parsing: text) else {
        throw UsageError("invalid value \(text) for --make", hint: "write FILE=BYTES")
      }
      work.outputs.append(output)
    }
    throw ExitCode(work.perform())
  }

  /// - Parameter arguments: without the program's name.
  /// - Returns: the exit status. `nil`: the arguments belong to another command.
  static func perform(_ arguments: [String]) -> Int32? {
    guard arguments.count >= 2, arguments[0] == "workflow", arguments[1] == "task" else { return nil }
    var work = Work()
    var written = 0
    var remainingWords = arguments[2...]
    while let option = remainingWords.popFirst() {
      guard let value = remainingWords.popFirst() else { return nil }
      switch option {
      case "--cpu":
        guard let number = Double(value) else { return nil }
        work.seconds = number
      case "--sleep":
        guard let number = Double(value) else { return nil }
        work.sleep = number
      case "--read": work.inputs.append(value)
      case "--write":
        guard let size = Int(value), size >= 0 else { return nil }
        work.outputs.append(Work.Output(path: "output-\(written)", size: size, dependsOnInputs: false))
        written += 1
      case "--make":
        guard let output = Work.Output(parsing: value) else { return nil }
        work.outputs.append(output)
      default: return nil
      }
    }
    return work.perform()
  }
}

/// The work of a workflow task.
private struct Work {
  var seconds = 0.0
  var sleep = 0.0
  var inputs: [String] = []
  var outputs: [Output] = []

  struct Output {
    var path: String
    var size: Int
    /// Whether the content depends on the inputs. Otherwise the file contains dots.
    var dependsOnInputs: Bool

    init(path: String, size: Int, dependsOnInputs: Bool) {
      self.path = path
      self.size = size
      self.dependsOnInputs = dependsOnInputs
    }

    init?(parsing text: String) {
      guard let equals = text.lastIndex(of: "="), equals > text.startIndex,
        let size = Int(text[text.index(after: equals)...]), size >= 0
      else { return nil }
      self.init(path: String(text[..<equals]), size: size, dependsOnInputs: true)
    }
  }

  private static let block = 1 << 18

  func perform() -> Int32 {
    var seed: UInt64 = 0xCBF2_9CE4_8422_2325
    for path in inputs where !Self.mix(path, into: &seed) {
      perror("reeve: can't read \(path)")
      return 1
    }
    for output in outputs where !Self.write(output, seed) {
      perror("reeve: can't write \(output.path)")
      return 1
    }
    if sleep > 0 { usleep(UInt32(min(sleep * 1e6, 4e9))) }
    // The CPU time of the start counts, too.
    var x: UInt64 = 88_172_645_463_325_252
    while Self.cpuSeconds < seconds {
      for _ in 0..<4_096 { Self.step(&x) }
    }
    // Using `x` keeps the compiler from removing the loop.
    return x == 0 ? 1 : 0
  }

  /// Marsaglia's xorshift, "Xorshift RNGs" (2003).
  private static func step(_ x: inout UInt64) {
    x ^= x << 13
    x ^= x >> 7
    x ^= x << 17
  }

  private static var cpuSeconds: Double { Double(clock()) / 1e6 }

  /// Hashes a whole file with FNV-1a.
  private static func mix(_ path: String, into seed: inout UInt64) -> Bool {
    let file = open(path, O_RDONLY | O_CLOEXEC)
    guard file >= 0 else { return false }
    defer { close(file) }
    var room = [UInt8](repeating: 0, count: block)
    while true {
      let count = Glibc.read(file, &room, block)
      if count < 0 && errno == EINTR { continue }
      guard count > 0 else { return count == 0 }
      for byte in room[..<count] { seed = (seed ^ UInt64(byte)) &* 0x100_0000_01B3 }
    }
  }

  private static func write(_ output: Output, _ seed: UInt64) -> Bool {
    let file = open(output.path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0o644)
    guard file >= 0 else { return false }
    defer { close(file) }
    var state = output.path.utf8.reduce(seed) { ($0 ^ UInt64($1)) &* 0x100_0000_01B3 } | 1
    var bytes = [UInt8](repeating: 0x2e, count: min(output.size, block))
    var remainingBytes = output.size
    while remainingBytes > 0 {
      let count = min(remainingBytes, bytes.count)
      if output.dependsOnInputs {
        for i in 0..<count {
          step(&state)
          bytes[i] = UInt8(truncatingIfNeeded: state)
        }
      }
      guard writeAll(bytes[..<count], to: file) else { return false }
      remainingBytes -= count
    }
    return true
  }

  private static func writeAll(_ bytes: ArraySlice<UInt8>, to file: Int32) -> Bool {
    var unwritten = bytes
    while !unwritten.isEmpty {
      let count = unwritten.withUnsafeBytes { Glibc.write(file, $0.baseAddress, $0.count) }
      if count < 0 && errno == EINTR { continue }
      guard count > 0 else { return false }
      unwritten = unwritten.dropFirst(count)
    }
    return true
  }
}
