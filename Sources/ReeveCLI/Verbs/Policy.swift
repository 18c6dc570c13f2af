import ArgumentParser
import ReeveClient
import ReeveJobFile
package import ReeveModel
import ReeveOutput

struct Policy: Verb {
  static let configuration = CommandConfiguration(
    commandName: "policy",
    abstract: "Show or set the order in which tasks start",
    usage: """
      reeve policy
      reeve policy set [<policy>] [--criteria <file>] [--backfill] [--preempt] [--placement <rule>]
      """,
    discussion: """
      priority  the highest priority first, and among equals as under fcfs
      fcfs      first come, first served
      sjf       the shortest first, by time limits or by the run times of similar tasks
      fair      first the user who has the smallest share of the cluster

      A new cluster has `reeve policy set priority --backfill`. Without --backfill, later tasks can \
      overtake the first one whenever they fit. A new policy applies at once, also to pending tasks. \
      Running tasks continue, unless they are preempted. Options that you leave out are off.

      With --placement pack, a task goes to the node on which it leaves the least room. With spread, it \
      goes to the least loaded one. A new cluster has pack, and a new policy doesn't change it.
      """
  )

  @Argument(help: "`set` changes the policy (default: show it)") var verb: String?

  @Argument(help: "One of: \(QueueOrder.words)")
  var policy: String?

  @Option(
    help: "YAML or JSON file with the terms of priorities and the shares of users; - reads standard input",
    completion: .file(extensions: ["yaml", "yml", "json"])
  )
  var criteria: String?

  @Flag(
    help:
      "Let tasks overtake the first one only if they don't delay it (EASY)"
  )
  var backfill = false

  @Flag(
    help:
      "Stop and requeue tasks of a lower priority if the first one has no room (only for priority)"
  )
  var preempt = false

  @Option(help: "Choice of nodes for tasks without their own --placement")
  var placement: PlacementRule?

  @OptionGroup var output: JSONOption
  @OptionGroup var connection: ConnectionOptions

  @concurrent func perform() async throws -> Int32 {
    let wanted = try order()
    return try await connection.with { client in
      if let wanted { _ = try await client.order(wanted, []) }
      let sheet = PolicySheet(try await client.policy())
      output.report(sheet.fields, line: sheet.text)
      return ExitStatus.done
    }
  }

  /// The command that changes the policy. `nil`: the policy is only shown.
  private func order() throws -> OperatorCommand? {
    guard verb == nil || verb == "set" else {
      throw UsageError(
        "\((verb ?? "").quoted) is nothing that can be done with a policy. Write: reeve policy set priority"
      )
    }
    guard let policy else {
      guard criteria == nil, !backfill, !preempt else {
        throw UsageError(
          """
          --criteria, --backfill and --preempt are set with a policy. \
          Write: reeve policy set priority --criteria FILE
          """
        )
      }
      guard verb != nil else {
        guard placement == nil else {
          throw UsageError("--placement is for setting it. Write: reeve policy set --placement spread")
        }
        return nil
      }
      guard let placement else { throw UsageError("which policy? Use one of: \(QueueOrder.words).") }
      return .placement(placement)
    }
    var setting = try PolicySetting(
      word: policy,
      criteria: criteria,
      backfills: backfill,
      preempts: preempt
    )
    setting.placement = placement
    return .policy(setting)
  }
}

extension PolicySetting {
  /// Creates a policy from options of the command line.
  package init(word: String, criteria file: String?, backfills: Bool, preempts: Bool = false) throws {
    guard let order = QueueOrder(word: word) else {
      throw UsageError("\(word.quoted) is no policy. Use one of: \(QueueOrder.words).")
    }
    guard order == .priority || !preempts else {
      throw UsageError("--preempt is for the policy priority; \(order.word) does not look at priorities.")
    }
    guard let file else {
      self.init(order, backfills: backfills, preempts: preempts)
      return
    }
    guard order == .priority || order == .fair else {
      throw UsageError(
        "--criteria are for the policies priority and fair; \(order.word) looks at nothing of them."
      )
    }
    self.init(order, backfills: backfills, preempts: preempts, criteria: try readCriteria(try readFile(file)))
  }
}
