import ArgumentParser
import ReeveCore
import ReeveJobFile
import ReeveModel

/// Options for virtual nodes, which only pretend to run tasks.
struct VirtualOptions: ParsableArguments {
  @Option(
    name: .customLong("virtual"),
    help: ArgumentHelp(
      "Simulate this many nodes, which accept tasks but run nothing",
      discussion: "By default, each has 16 CPUs, and 4GiB of memory per CPU.",
      valueName: "nodes"
    )
  )
  var count: Int?

  @Option(
    help: ArgumentHelp(
      "Run time of simulated tasks (default: 0s)",
      discussion: """
        Forms: 100ms, uniform:1s-5s, exponential:2s, or trace:FILE with a job log (SWF) or one time per \
        line.
        """,
      valueName: "time"
    ),
    transform: RunTimeChoice.init(parsing:)
  )
  var runTime: RunTimeChoice?

  @Option(
    help: ArgumentHelp("Fraction of simulated tasks that fail (default: 0)", valueName: "fraction")
  )
  var fail: Double?

  @Option(
    help: ArgumentHelp("Mean time between failures of a node (default: no failures)", valueName: "time"),
    transform: { try Quantity.duration($0, field: "") }
  )
  var mtbf: TimeSpan?

  @Option(
    help: ArgumentHelp(
      "Time until a failed virtual node returns (default: 5s)",
      valueName: "time"
    ),
    transform: { try Quantity.duration($0, field: "") }
  )
  var repair: TimeSpan?

  @Option(help: ArgumentHelp("Seed for random run times and failures (default: 1)", valueName: "n"))
  var seed: UInt64?

  static let nodesMax = 10_000
  private static let leastUpTime = TimeSpan.seconds(1)
  private static let usualRepair = TimeSpan.seconds(5)

  /// The size of a virtual node. Its defaults are those of a common server, and don't depend on this machine.
  static func resources(cpuMillis: Int64?, memory: Int64?, disk: Int64? = nil) -> Resources {
    let cpuMillis = cpuMillis ?? 16_000
    let usualMemory = min(max(1, cpuMillis / 1_000), Limits.nodeAmounts.upperBound >> 32) << 32
    return Resources(cpuMillis: cpuMillis, memory: memory ?? usualMemory, disk: disk ?? 1 << 40)
  }

  func validate() throws {
    if let count, !(1...Self.nodesMax).contains(count) {
      throw UsageError.outOfRange("--virtual", count, use: "1 to \(Self.nodesMax)")
    }
    if let fail, !(0...1).contains(fail) {
      throw UsageError.outOfRange("--fail", fail, use: "0 to 1, such as 0.01")
    }
    if let mtbf, mtbf < Self.leastUpTime {
      throw UsageError.outOfRange("--mtbf", Quantity.text(mtbf), use: "1s or more, such as 10m")
    }
    if count == nil, let option = arguments.first {
      throw UsageError(
        "\(option) needs --virtual",
        hint: "add the number of virtual nodes, such as --virtual 100"
      )
    }
    if repair != nil, mtbf == nil {
      throw UsageError(
        "--repair needs --mtbf",
        hint: "add the mean time between failures, such as --mtbf 10m"
      )
    }
  }

  /// The rule for outages of virtual nodes. `nil`: all nodes stay up.
  var outages: Outages.Rule? {
    mtbf.map { Outages.Rule(meanUpTime: $0, repairTime: repair ?? Self.usualRepair) }
  }

  /// The options for another process of this program.
  var arguments: [String] {
    let options: [(name: String, value: String?)] = [
      ("--virtual", count.map(String.init)), ("--run-time", runTime?.text),
      ("--fail", fail.map { "\($0)" }), ("--mtbf", mtbf.map(Quantity.text)),
      ("--repair", repair.map(Quantity.text)), ("--seed", seed.map(String.init)),
    ]
    return options.flatMap { option in option.value.map { [option.name, $0] } ?? [] }
  }

  /// Names the nodes `NAME-0001` and so on. The zeros keep them in numeric order when they are sorted.
  static func names(_ count: Int, of name: String) -> [String] {
    (1...count).map { number in
      let digits = "\(number)"
      return "\(name)-\(String(repeating: "0", count: max(0, 4 - digits.count)))\(digits)"
    }
  }
}

/// The run times of virtual tasks, with the text for another process.
struct RunTimeChoice {
  let times: RunTimes
  /// The value of the option. The path of a file is absolute.
  let text: String

  init(parsing text: String) throws {
    var file: String?
    times = try RunTimes(parsing: text, field: "") { path in
      let absolutePath = try wholePath(path)
      file = absolutePath
      return try readLog(absolutePath) { log throws(Refusal) in try RunTimes(log: log) }
    }
    self.text = file.map { "trace:\($0)" } ?? text
  }
}
