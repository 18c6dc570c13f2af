import ArgumentParser
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveJobFile
import ReeveMaster
package import ReeveModel
import ReeveOutput
import SwiftProtobuf

struct Policy: Command {
  static let configuration = CommandConfiguration(
    commandName: "policy",
    abstract: "Show or set the order in which tasks start",
    usage: """
      reeve policy
      reeve policy set [<policy>] [options]
      """,
    discussion: """
      Examples:
        reeve policy                         Show the policy
        reeve policy set fair                Order by the users' shares alone
        reeve policy set --placement spread  Prefer the least loaded nodes

      The policies:
        priority  Highest priority first, and equal ones as under fair
        fcfs      First come, first served
        sjf       Shortest first, by time limits or the run times of similar tasks
        fair      The user with the smallest share of the cluster first

      A new cluster has `priority --backfill`. A new policy applies at once, also to pending tasks. \
      Running tasks continue, unless they are preempted. Options that you leave out are off, except \
      --placement, which keeps its value.
      """
  )

  @Argument(help: .hidden) var verb: String?

  @Argument(help: "One of: \(QueueOrder.words)")
  var policy: String?

  @Option(
    help: ArgumentHelp(
      "YAML or JSON file with priority terms and user shares",
      discussion: "Use - for standard input.",
      valueName: "file"
    ),
    completion: .file(extensions: ["yaml", "yml", "json"])
  )
  var criteria: String?

  @Flag(
    help: ArgumentHelp(
      "Let tasks overtake earlier ones only if they don't delay them",
      discussion: "Without this option, they overtake whenever they fit."
    )
  )
  var backfill = false

  @Option(
    help: ArgumentHelp("Most nodes that --backfill reserves (default: no limit)", valueName: "n")
  )
  var reservations: Int?

  @Option(help: ArgumentHelp("Count past usage towards shares, halved after this time", valueName: "time"))
  var halfLife: String?

  @Flag(
    help: ArgumentHelp(
      "Stop and requeue less urgent tasks to make room",
      discussion: "This needs the policy priority."
    )
  )
  var preempt = false

  @Option(
    help: ArgumentHelp(
      "Rule for choosing nodes, unless a task has its own",
      discussion: """
        With pack, a task goes to the node that it fills up most. With spread, it goes to the least loaded \
        node. A new cluster has pack.
        """,
      valueName: "rule"
    )
  )
  var placement: PlacementRule?

  @OptionGroup var output: JSONOption
  @OptionGroup var connection: ConnectionOptions

  @concurrent func perform() async throws -> Int32 {
    let requestedPolicy = try newPolicy()
    return try await connection.with { client in
      let current =
        if let requestedPolicy { try await client.setPolicy(requestedPolicy) } else {
          try await client.policy()
        }
      let sheet = PolicySheet(current)
      output.report(sheet.fields, line: sheet.text)
      return ExitStatus.done
    }
  }

  /// The policy to set. `nil`: the policy is only shown.
  private func newPolicy() throws -> Reeve_Api_V1_Policy? {
    guard verb == nil || verb == "set" else {
      throw UsageError(
        "unknown command \((verb ?? "").quoted) for `reeve policy`",
        hint: "use `reeve policy set POLICY`"
      )
    }
    guard let policy else {
      guard criteria == nil, reservations == nil, halfLife == nil, !backfill, !preempt else {
        throw UsageError(
          "--criteria, --reservations, --half-life, --backfill and --preempt need a policy",
          hint: "name it, as in `reeve policy set priority --backfill`"
        )
      }
      guard verb != nil else {
        guard placement == nil else {
          throw UsageError("--placement needs `set`", hint: "use `reeve policy set --placement spread`")
        }
        return nil
      }
      guard let placement else { throw UsageError("missing policy", hint: "use one of: \(QueueOrder.words)") }
      return Reeve_Api_V1_Policy.with { $0.placement = Reeve_Api_V1_PlacementRule(placement) }
    }
    var setting = try PolicySetting(
      word: policy,
      criteria: criteria,
      backfills: backfill,
      preempts: preempt
    )
    setting.placement = placement
    setting.reservationsMax = reservations
    try setting.validateReservations(field: "--reservations")
    if let halfLife { setting.halfLife = try Quantity.duration(halfLife, field: "--half-life") }
    try setting.validateHalfLife(field: "--half-life")
    try setting.criteria.validate()
    var message = Reeve_Api_V1_Policy(setting)
    if placement == nil { message.placement = .unspecified }
    return message
  }
}

extension PolicySetting {
  /// Creates a policy from options of the command line.
  package init(word: String, criteria file: String?, backfills: Bool, preempts: Bool = false) throws {
    guard let queueOrder = QueueOrder(word: word) else {
      throw UsageError("invalid policy \(word.quoted)", hint: "use one of: \(QueueOrder.words)")
    }
    guard queueOrder == .priority || !preempts else {
      throw UsageError(
        "--preempt has no effect under the policy \(queueOrder.word)",
        hint: "leave it out, or use the policy priority"
      )
    }
    guard let file else {
      self.init(queueOrder, backfills: backfills, preempts: preempts)
      return
    }
    guard queueOrder == .priority || queueOrder == .fair else {
      throw UsageError(
        "--criteria has no effect under the policy \(queueOrder.word)",
        hint: "leave it out, or use the policy priority or fair"
      )
    }
    self.init(
      queueOrder,
      backfills: backfills,
      preempts: preempts,
      criteria: try readCriteria(try readFile(file))
    )
  }
}
