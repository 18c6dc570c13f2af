import ArgumentParser
import ReeveAgent
import ReeveModel

extension TaskLimits: ExpressibleByArgument {}

/// Options for how agents limit their tasks. They also apply to agents that this process starts.
struct LimitOptions: ParsableArguments {
  @Option(
    help: ArgumentHelp(
      """
      Limits of tasks: soft shares busy CPUs by request, hard never gives a task more, none limits nothing \
      (default: soft)
      """,
      valueName: "kind"
    )
  )
  var limits: TaskLimits?

  @Option(
    help: ArgumentHelp(
      """
      Output to keep of each stream, from its beginning and its end; 0B keeps everything (default: 1GiB)
      """,
      valueName: "size"
    ),
    transform: { try Quantity.bytes($0, field: "") }
  )
  var keepOutput: Int64?

  @Option(
    help: ArgumentHelp(
      "Run all tasks as this user (default: the owner of the job, if the agent is root)",
      valueName: "user"
    )
  )
  var runAs: String?

  @Flag(help: "Give each task its own empty /tmp in memory") var privateTmp = false

  static let usualOutput: Int64 = 1 << 30
  private static let leastOutput: Int64 = 64 << 10

  func validate() throws {
    if let keepOutput, keepOutput != 0, keepOutput < Self.leastOutput {
      throw ValidationError("--keep-output \(keepOutput)B is too little: give 64KiB or more, or 0B for all.")
    }
  }

  var rights: TaskRights { TaskRights(runAs: runAs, hasOwnTmp: privateTmp) }

  /// The names of the given options.
  var names: [String] {
    [
      ("--limits", limits != nil), ("--keep-output", keepOutput != nil), ("--run-as", runAs != nil),
      ("--private-tmp", privateTmp),
    ].filter(\.1).map(\.0)
  }

  /// The options for another process of this program.
  var arguments: [String] {
    (limits.map { ["--limits", $0.rawValue] } ?? []) + (keepOutput.map { ["--keep-output", "\($0)B"] } ?? [])
      + (runAs.map { ["--run-as", $0] } ?? []) + (privateTmp ? ["--private-tmp"] : [])
  }
}
