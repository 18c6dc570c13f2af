package import ArgumentParser
import ReeveJobFile
package import ReeveModel

/// The kinds of work that `reeve simulate` runs, with their names in messages.
package enum SimulationKind: String, Sendable {
  case faults = "random clusters"
  case log = "a job log"
  case workflow = "a workflow"
  case pods = "a pod list"
  case blocks = "--blocks"
  case shares = "--shares"

  /// The kinds that run once for each policy and number of racks.
  static let workloads: [SimulationKind] = [.log, .workflow, .pods, .blocks]

  init(file: String) {
    let name = file.hasSuffix(".gz") ? file.dropLast(3) : file[...]
    self = name.hasSuffix(".json") ? .workflow : name.hasSuffix(".csv") ? .pods : .log
  }
}

/// Options for the workloads of `reeve simulate`.
package struct WorkloadOptions: ParsableArguments, Sendable {
  @Argument(
    help: ArgumentHelp(
      "Job logs (SWF), workflows (.json) or pod lists (.csv)",
      discussion: "They can be gzipped. Use - for a job log on standard input.",
      valueName: "file"
    ),
    completion: .file(extensions: ["swf", "json", "csv", "gz"])
  )
  package var files: [String] = []

  @Option(
    help: ArgumentHelp(
      "Policies to compare, comma-separated (default: that of a new cluster)",
      discussion: "Names: default, ff, easy, sjf-ff, sjf-easy and fair.",
      valueName: "names"
    )
  )
  package var policy: String?
  @Option(
    help: ArgumentHelp("Priority terms and user shares, as for `reeve policy set`", valueName: "file"),
    completion: .file()
  )
  package var criteria: String?
  @Option(
    help: ArgumentHelp("Draw use and waiting times into this file", valueName: "file"),
    completion: .file()
  )
  package var svg: String?
  @OptionGroup package var output: JSONOption

  @Option(help: ArgumentHelp("Cores of the machine (default: from the log's header)", valueName: "n"))
  package var cores: Int?
  @Option(help: ArgumentHelp("Memory of each node, with --nodes", valueName: "size"), transform: Self.bytes)
  package var memory: Int64?
  @Option(help: ArgumentHelp("Read at most this many jobs of a log", valueName: "n"))
  package var maxJobs: Int?
  @Flag(help: "Submit jobs as the users of the log, not as one user") package var users = false
  @Option(
    help: ArgumentHelp("Write the start time of each job to this CSV file", valueName: "file"),
    completion: .file()
  )
  package var starts: String?

  @Flag(help: "Hide the run times of a workflow from the scheduler") package var unknownTimes = false

  @Option(
    help: ArgumentHelp("CSV file with the nodes for a pod list", valueName: "file"),
    completion: .file()
  )
  package var inventory: String?
  @Flag(help: "Round the requests of pods up to whole GPUs") package var wholeGpus = false
  @Flag(help: "Run pods only on the GPU models that they name") package var gpuModels = false

  @Option(help: ArgumentHelp("Run this many tasks that read one block each", valueName: "n"))
  package var blocks: Int?
  @Option(help: ArgumentHelp("Copies of each block (default: 1)", valueName: "n")) package var replicas: Int?
  @Flag(help: "Name the nodes of each block as a preference, not as an input") package var prefer = false
  @Option(
    help: ArgumentHelp("Run time for a block (default: uniform:1s-3s)", valueName: "time"),
    transform: { try RunTimeChoice(parsing: $0).times }
  )
  package var runTime: RunTimes?

  @Option(
    help: ArgumentHelp(
      "Compare the shares of users with the ideal, in a matrix of mixed work",
      discussion: "Use all, or numbers of cells such as 3,7.",
      valueName: "cells"
    )
  )
  package var shares: String?
  @Flag(help: "Compare forecasts with the real starts, for a job log or --shares") package var forecast =
    false

  package init() {}

  private static func bytes(_ text: String) throws -> Int64 { try Quantity.bytes(text, field: "") }

  /// The chosen workloads, each with its file or its name. Empty: random clusters with faults.
  package var chosen: [(kind: SimulationKind, name: String)] {
    var chosenWorkloads = files.map { (kind: SimulationKind(file: $0), name: $0) }
    if blocks != nil { chosenWorkloads.append((.blocks, "blocks")) }
    if let shares { chosenWorkloads.append((.shares, shares)) }
    return chosenWorkloads
  }

  package var policyNames: [String] {
    (policy ?? "default").split(separator: ",", omittingEmptySubsequences: false).map(String.init)
  }

  /// Each option, with the kinds of work that use it.
  var optionUses: [(name: String, isGiven: Bool, kinds: [SimulationKind])] {
    let allWorkloads = SimulationKind.workloads
    return [
      ("--policy", policy != nil, allWorkloads), ("--criteria", criteria != nil, allWorkloads),
      ("--svg", svg != nil, allWorkloads),
      ("--json", output.json, allWorkloads + [.shares]), ("--cores", cores != nil, [.log]),
      ("--memory", memory != nil, [.log]),
      ("--max-jobs", maxJobs != nil, [.log]), ("--users", users, [.log]), ("--starts", starts != nil, [.log]),
      ("--unknown-times", unknownTimes, [.workflow]), ("--inventory", inventory != nil, [.pods]),
      ("--whole-gpus", wholeGpus, [.pods]), ("--gpu-models", gpuModels, [.pods]),
      ("--replicas", replicas != nil, [.blocks]), ("--run-time", runTime != nil, [.blocks]),
      ("--prefer", prefer, [.blocks]), ("--forecast", forecast, [.log, .shares]),
    ]
  }

  /// Checks that the options fit the numbers of nodes and racks, and each other.
  func check(nodes: Int?, racks: [Int]) throws {
    if chosen.contains(where: { $0.kind == .log }), nodes == nil,
      memory != nil || racks.contains(where: { $0 > 1 })
    {
      throw UsageError(
        "--memory and --racks need --nodes",
        hint: "add the number of nodes, such as --nodes 1024"
      )
    }
    if let memory, !(Limits.leastMemory...Limits.nodeAmounts.upperBound).contains(memory) {
      throw UsageError.outOfRange("--memory", "\(memory)B", use: "1MiB to 1PiB")
    }
    if let nodes, let rackCount = racks.max(), rackCount > nodes {
      throw UsageError.outOfRange("--racks", rackCount, use: "at most \(nodes), the number of nodes")
    }
    let runs = chosen.count * policyNames.count * max(1, racks.count)
    if starts != nil, runs > 1 {
      throw UsageError(
        "--starts takes one run, not \(runs)",
        hint: "name one log, one policy and one number of racks"
      )
    }
    if svg != nil, chosen.count > 1 {
      throw UsageError(
        "--svg takes one workload, not \(chosen.count)",
        hint: "run each with a command of its own"
      )
    }
  }
}

/// Reads and parses a file, which may be gzipped.
///
/// - Parameters:
///   - path: the file. `-`: standard input.
///   - parse: parses the unpacked bytes.
/// - Returns: the result of `parse`.
/// - Throws: `UsageError` if the file can't be read; the refusal of `parse`, with the file's name.
package func readLog<Content>(_ path: String, as parse: ([UInt8]) throws(Refusal) -> Content) throws
  -> Content
{
  let bytes = try readFile(path)
  do throws(Refusal) {
    return try parse(try unzipped(bytes))
  } catch {
    throw Refusal(error.code, field: error.field, "\(path.quoted): \(error.message)", hint: error.hint)
  }
}
