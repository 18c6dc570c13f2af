import ArgumentParser
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveJobFile
import ReeveMaster
import ReeveModel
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
      Running tasks continue, unless they are preempted. Settings that you leave out stay as they are.
      """
  )

  @Argument(help: .hidden) var verb: String?

  @Argument(help: "One of: \(QueueOrder.words)")
  var policy: String?

  @Option(
    help: ArgumentHelp(
      "YAML or JSON file with priority terms and user shares",
      discussion: "Use - for standard input, or `none` to remove both.",
      valueName: "file"
    ),
    completion: .file(extensions: ["yaml", "yml", "json"])
  )
  var criteria: String?

  @Flag(help: "Let tasks overtake earlier ones only if they don't delay them") var backfill = false
  @Flag(help: "Let tasks overtake earlier ones whenever they fit") var noBackfill = false

  @Option(
    help: ArgumentHelp("Most nodes that --backfill reserves, or `none` for no limit", valueName: "n")
  )
  var reservations: String?

  @Option(
    help: ArgumentHelp(
      "Count past usage towards shares, halved after this time, or `none`",
      valueName: "time"
    )
  )
  var halfLife: String?

  @Flag(
    help: ArgumentHelp(
      "Stop and requeue less urgent tasks to make room",
      discussion: "This needs the policy priority."
    )
  )
  var preempt = false

  @Flag(help: "Stop no tasks for more urgent ones") var noPreempt = false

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

  /// The option that removes an earlier setting. `nil`: this command gives the field, or no option removes it.
  private func removal(of field: String) -> String? {
    switch field {
    case "policy.preempt" where !preempt: "--no-preempt"
    case "policy.terms" where criteria == nil, "policy.user_shares" where criteria == nil: "--criteria none"
    case "policy.max_reservations" where reservations == nil: "--reservations none"
    case "policy.half_life" where halfLife == nil: "--half-life none"
    default: nil
    }
  }

  @concurrent func perform() async throws -> Int32 {
    guard verb == nil || verb == "set" else {
      throw UsageError(
        "unknown command \((verb ?? "").quoted) for `reeve policy`",
        hint: "use `reeve policy set POLICY`"
      )
    }
    let request = try request()
    let isEmpty = request == Reeve_Api_V1_UpdatePolicyRequest()
    if isEmpty, verb != nil { throw UsageError("missing policy", hint: "use one of: \(QueueOrder.words)") }
    if !isEmpty, verb == nil {
      throw UsageError("changing the policy needs `set`", hint: "write the options after `reeve policy set`")
    }
    let current = isEmpty ? try await connection.with { try await $0.policy() } : try await send(request)
    output.report(PolicySheet(current).fields, line: PolicySheet(current).text)
    if current.order != .priority, !request.policy.terms.isEmpty {
      StandardError.notice(
        "the terms count only under the policy priority",
        hint: "use `reeve policy set priority`"
      )
    }
    return ExitStatus.done
  }

  private func send(_ request: Reeve_Api_V1_UpdatePolicyRequest) async throws -> Reeve_Api_V1_Policy {
    do {
      return try await connection.change { try await $0.cluster.updatePolicy(request, options: $0.options) }
    } catch var refusal as Refusal where refusal.field.hasPrefix("policy.") {
      if let option = removal(of: refusal.field) {
        refusal.hint = "use \(option), or see the current settings with `reeve policy`"
      }
      refusal.field = ""
      throw refusal
    }
  }

  private func request() throws -> Reeve_Api_V1_UpdatePolicyRequest {
    if backfill, noBackfill { throw UsageError.conflict("--backfill", "--no-backfill") }
    if preempt, noPreempt { throw UsageError.conflict("--preempt", "--no-preempt") }
    var request = Reeve_Api_V1_UpdatePolicyRequest()
    let resets: [(String, Bool)] = [
      ("backfill", noBackfill), ("preempt", noPreempt), ("terms", criteria == "none"),
      ("user_shares", criteria == "none"), ("max_reservations", reservations == "none"),
      ("half_life", halfLife == "none"),
    ]
    request.resetFields = resets.filter(\.1).map(\.0)
    if backfill { request.policy.backfill = true }
    if preempt { request.policy.preempt = true }
    if let placement { request.policy.placement = Reeve_Api_V1_PlacementRule(placement) }
    if let policy { request.policy.order = Reeve_Api_V1_QueueOrder(try order(named: policy)) }
    if let reservations,
      let count = try SetUser.number(reservations, in: PolicySetting.reservationLimits, "--reservations")
    {
      request.policy.maxReservations = Int32(count)
    }
    if let halfLife, halfLife != "none" {
      let span = try Quantity.duration(halfLife, field: "--half-life")
      var setting = PolicySetting.ofNewCluster
      setting.halfLife = span
      try setting.validateHalfLife(field: "--half-life")
      request.policy.halfLife = Google_Protobuf_Duration(span)
    }
    guard let criteria, criteria != "none" else { return request }
    let bytes = try readFile(criteria)
    let values = try readCriteria(bytes)
    let keys = try criteriaKeys(in: bytes)
    try values.validate()
    if keys.contains(.terms) { request.policy.terms = values.terms.map { Reeve_Api_V1_PriorityTerm($0) } }
    if keys.contains(.shares), values.shares.isEmpty { request.resetFields.append("user_shares") }
    for share in values.shares { request.policy.userShares[share.user] = share.share }
    return request
  }

  private func order(named word: String) throws(UsageError) -> QueueOrder {
    guard let order = QueueOrder(word: word) else {
      throw UsageError("invalid policy \(word.quoted)", hint: "use one of: \(QueueOrder.words)")
    }
    guard order == .priority || !preempt else {
      throw UsageError(
        "--preempt has no effect under the policy \(word)",
        hint: "leave it out, or use the policy priority"
      )
    }
    guard order == .priority || order == .fair || criteria == nil || criteria == "none" else {
      throw UsageError(
        "--criteria has no effect under the policy \(word)",
        hint: "leave it out, or use the policy priority or fair"
      )
    }
    return order
  }
}
