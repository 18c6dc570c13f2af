import ArgumentParser
import ReeveAgent
import ReeveModel

extension TaskLimits: ExpressibleByArgument {}

/// Options for how agents limit their tasks. They also apply to agents that this process starts.
struct LimitOptions: ParsableArguments {
  @Option(
    help: ArgumentHelp(
      "How strictly tasks are limited (default: soft)",
      discussion: """
        With soft, tasks share busy CPUs by their requests. With hard, a task never gets more than it \
        requested. With none, nothing is limited.
        """,
      valueName: "kind"
    )
  )
  var limits: TaskLimits?

  @Option(
    help: ArgumentHelp(
      "Processes and threads that each user may have on a node",
      discussion: "The default is a quarter of those that the kernel allows.",
      valueName: "n"
    )
  )
  var userProcesses: Int?

  @Option(
    help: ArgumentHelp(
      "Output to keep of each stream of a task (default: 1GiB)",
      discussion: "The beginning and the end are kept. 0B keeps everything.",
      valueName: "size"
    ),
    transform: { try Quantity.bytes($0, field: "") }
  )
  var keepOutput: Int64?

  @Option(
    help: ArgumentHelp(
      "Run all tasks as this user",
      discussion: "Without this option, an agent with root runs each task as the owner of its job.",
      valueName: "user"
    )
  )
  var runAs: String?

  @Flag(help: "Give each task its own empty /tmp in memory") var privateTmp = false
  @Flag(help: "Let tasks open GPUs that they haven't requested") var noGpuIsolation = false

  static let usualOutput: Int64 = 1 << 30
  private static let leastOutput: Int64 = 64 << 10
  /// Reeve's own programs in a task need some processes. Linux rejects higher limits.
  private static let userProcessesRange = 16...4_194_304

  func validate() throws {
    if let userProcesses, !Self.userProcessesRange.contains(userProcesses) {
      throw UsageError.outOfRange("--user-processes", "\(userProcesses)", use: "16 to 4194304")
    }
    if userProcesses != nil, !limitsTasks {
      throw UsageError("--user-processes can't be combined with --limits none", hint: "remove one of them")
    }
    if let keepOutput, keepOutput != 0, keepOutput < Self.leastOutput {
      throw UsageError.outOfRange(
        "--keep-output",
        "\(keepOutput)B",
        use: "64KiB or more, or 0B to keep everything"
      )
    }
  }

  var limitsTasks: Bool { limits != TaskLimits.none }

  var rights: TaskRights { TaskRights(runAs: runAs, hasOwnTmp: privateTmp) }

  /// The names of the given options.
  var names: [String] {
    [
      ("--limits", limits != nil), ("--keep-output", keepOutput != nil), ("--run-as", runAs != nil),
      ("--private-tmp", privateTmp), ("--user-processes", userProcesses != nil),
      ("--no-gpu-isolation", noGpuIsolation),
    ].filter(\.1).map(\.0)
  }

  /// The options for another process of this program.
  var arguments: [String] {
    let flags = (privateTmp ? ["--private-tmp"] : []) + (noGpuIsolation ? ["--no-gpu-isolation"] : [])
    return (limits.map { ["--limits", $0.rawValue] } ?? [])
      + (keepOutput.map { ["--keep-output", "\($0)B"] } ?? [])
      + (runAs.map { ["--run-as", $0] } ?? []) + flags
  }

  /// The limit of processes for each of several agents on this machine.
  func processArguments(nodes: Int) -> [String] {
    limitsTasks ? ["--user-processes", "\(userProcesses ?? defaultUserProcesses(nodes: nodes))"] : []
  }
}
