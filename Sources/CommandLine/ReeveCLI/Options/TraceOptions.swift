package import ArgumentParser
package import ReeveJobFile
import ReeveModel

/// Options for the replay of job logs.
package struct TraceOptions: ParsableArguments, Sendable {
  @Argument(
    help: ArgumentHelp(
      "Job logs in the Standard Workload Format",
      discussion: "They can be gzipped. Use - for standard input.",
      valueName: "log"
    ),
    completion: .file(extensions: ["swf", "gz"])
  )
  package var logs: [String] = []

  @Option(help: ArgumentHelp("Cores of the machine (default: from the log's header)", valueName: "n")) package
    var cores: Int?
  @Option(
    help: ArgumentHelp(
      "Order of the queue: \(QueueOrder.words)",
      discussion: """
        If the first job doesn't fit, all others wait, unless you use --backfill or --first-fit.
        """
    )
  )
  package var policy = QueueOrder.fcfs.word
  @Option(
    help: ArgumentHelp("Priority terms and user shares, as for `reeve policy set`", valueName: "file"),
    completion: .file()
  )
  package var criteria: String?
  @Flag(
    help: "Let jobs overtake the first one if they don't delay it (EASY)"
  )
  package var backfill = false
  @Flag(help: "Let jobs overtake the first one whenever they fit")
  package var firstFit = false
  @Option(help: ArgumentHelp("Memory of each node, with --nodes", valueName: "size"), transform: Self.bytes)
  package var memory: Int64?
  @Option(help: ArgumentHelp("Read at most this many jobs of a log", valueName: "n")) package var maxJobs:
    Int?
  @Option(
    help: ArgumentHelp("Write the start time of each job to this CSV file", valueName: "file"),
    completion: .file()
  ) package
    var starts: String?
  @OptionGroup package var output: JSONOption

  package init() {}

  /// The first of these options that the user has given.
  private var firstGiven: String? {
    let options = [
      ("--cores", cores != nil), ("--policy", policy != QueueOrder.fcfs.word),
      ("--criteria", criteria != nil),
      ("--backfill", backfill), ("--first-fit", firstFit), ("--memory", memory != nil),
      ("--max-jobs", maxJobs != nil), ("--starts", starts != nil), ("--json", output.json),
    ]
    return options.first { $0.1 }?.0
  }

  private static func bytes(_ text: String) throws -> Int64 { try Quantity.bytes(text, field: "") }

  /// Checks that the options fit together.
  ///
  /// - Parameters:
  ///   - isOfWorlds: whether there are options that only apply to simulated clusters.
  ///   - nodes: the number of nodes that share a log's cores.
  ///   - racks: the number of racks that share the nodes.
  /// - Throws: `UsageError` if they don't.
  func check(isOfWorlds: Bool, nodes: Int?, racks: Int?) throws {
    if logs.isEmpty, let option = firstGiven {
      throw UsageError(
        "\(option) needs a job log",
        hint: "name one, such as `reeve simulate machine.swf.gz --policy fcfs`"
      )
    }
    if let log = logs.first, isOfWorlds {
      throw UsageError(
        "--seed, --seeds, --jobs, --pools and --trace can't be used with the job log \(log.quoted)",
        hint: "leave out these options or the log"
      )
    }
    if !logs.isEmpty {
      guard nodes != nil || (memory == nil && racks == nil) else {
        throw UsageError(
          "--memory and --racks need --nodes",
          hint: "add the number of nodes, such as --nodes 1024"
        )
      }
      if let racks, let nodes, racks > nodes {
        throw UsageError.outOfRange("--racks", racks, use: "at most \(nodes), the number of nodes")
      }
    }
    if backfill, firstFit { throw UsageError.conflict("--backfill", "--first-fit") }
    for (name, value) in [("cores", cores), ("max-jobs", maxJobs)] {
      guard let value, value < 1 else { continue }
      throw UsageError.outOfRange("--\(name)", value, use: "1 or more")
    }
    if let cores, cores > Limits.cpuMillis / 1_000 {
      throw UsageError.outOfRange("--cores", cores, use: "at most \(Limits.cpuMillis / 1_000)")
    }
    if starts != nil, logs.count > 1 {
      throw UsageError(
        "--starts takes one log, not \(logs.count)",
        hint: "replay each log with a command of its own"
      )
    }
  }

  /// Reads the jobs of a log.
  package func read(_ log: String) throws -> JobTrace {
    try readLog(log) { bytes throws(Refusal) in try JobTrace(swf: bytes, linesMax: maxJobs ?? .max) }
  }
}

/// Reads and parses a file, which may be gzipped.
///
/// - Parameters:
///   - path: the file. `-`: standard input.
///   - parse: parses the unpacked bytes.
/// - Returns: the result of `parse`.
/// - Throws: `UsageError` if the file can't be read; the refusal of `parse`, with the file's name.
func readLog<Content>(_ path: String, as parse: ([UInt8]) throws(Refusal) -> Content) throws -> Content {
  let bytes = try readFile(path)
  do throws(Refusal) {
    return try parse(try unzipped(bytes))
  } catch {
    throw Refusal(error.code, field: error.field, "\(path.quoted): \(error.message)", hint: error.hint)
  }
}
