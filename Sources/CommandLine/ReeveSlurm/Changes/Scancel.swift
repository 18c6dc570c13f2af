import Glibc
import ReeveAPI
import ReeveClient
import ReeveConsole
import ReeveJobFile
import ReeveModel
import SwiftProtobuf

/// Cancels jobs, or sends them a signal.
enum Scancel: SlurmCommand {
  enum Option: String, GetoptOption {
    case account = "account|A=", name = "name|jobname|n=", nodes = "nodelist|w=", partition = "partition|p="
    case state = "state|t=", user = "user|u=", me, qos = "qos|q=", reservation = "reservation|R="
    case signal = "signal|s=", batch = "batch|b", full = "full|f"
    case quiet = "quiet|Q", verbose = "verbose|v"
    // Reeve has one cluster, and one way to reach a job.
    case clusters = "clusters|M=", route = "ctld|hurry|H"
  }

  static let usage = "[OPTIONS] [JOB[_INDEX]...]"
  static let optionsByVariable: KeyValuePairs<String, Option> = [
    "SCANCEL_ACCOUNT": .account, "SCANCEL_BATCH": .batch, "SCANCEL_FULL": .full, "SCANCEL_NAME": .name,
    "SCANCEL_PARTITION": .partition, "SCANCEL_QOS": .qos, "SCANCEL_STATE": .state, "SCANCEL_USER": .user,
    "SCANCEL_VERBOSE": .verbose,
  ]
  private static let filters: [Option] = [
    .account, .name, .nodes, .partition, .qos, .reservation, .state, .user, .me,
  ]

  static func run(_ arguments: GetoptArguments<Option>, on cluster: SlurmCluster) async throws -> Int32 {
    if let value = try ProcessEnvironment.value(of: "SCANCEL_INTERACTIVE"), !value.isEmpty, !value.meansOff {
      throw SlurmError("SCANCEL_INTERACTIVE is set, but Reeve can't ask for each job; unset it")
    }
    var selection = try selection(of: arguments)
    let request = try signalRequest(of: arguments, for: selection.ids)
    let client = try await cluster.client()
    if arguments.has(.me) { try selection.limit(toCaller: client.connection.user) }
    // Unlike the lists, `scancel` needs the exact name, and a job's only partition.
    let jobs = try await selection.jobs(in: client).filter {
      (selection.names.isEmpty || selection.names == [$0.name])
        && (selection.partitions.isEmpty || selection.partitions == [$0.partitions])
    }
    let isVerbose = arguments.has(.verbose)
    let hasFilter = filters.contains(where: arguments.has)
    let verb = request.map { "Signal \($0.signal) to" } ?? "Terminating"
    var status: Int32 = 0
    for group in JobGroup.all(of: jobs, namedBy: selection.ids, isFiltered: hasFilter) {
      do {
        let count = try await apply(request, to: group.selectors, on: cluster)
        if isVerbose { for name in group.names { SlurmProgram.notice("\(verb) job \(name)") } }
        guard count == 0, !hasFilter, request != nil || isVerbose, !arguments.has(.quiet) else { continue }
        SlurmError("Kill job error on job id \(group.name): \(group.obstacle)").report()
        if request != nil { status = 1 }
      } catch let refusal as Refusal where refusal.code != .unavailable {
        // Filters alone mean the jobs that the caller may change.
        if refusal.code == .denied, selection.ids.isEmpty, selection.users.isEmpty { continue }
        for name in group.names {
          SlurmError("Kill job error on job id \(name): \(refusal.slurmText)").report()
        }
        status = 1
      }
    }
    return status
  }

  private static func selection(of arguments: GetoptArguments<Option>) throws -> SlurmSelection {
    guard !arguments.operands.isEmpty || filters.contains(where: arguments.has) else {
      throw SlurmError("No job identification provided")
    }
    // An empty filter would select all jobs.
    for filter in filters where filter != .me && arguments.has(filter) && arguments.list(filter).isEmpty {
      throw SlurmError("\(filter.spellings[0]) is empty")
    }
    // Slurm reads a list as one name, and cancels nothing.
    for filter in [Option.account, .partition, .qos, .state, .user] where arguments.list(filter).count > 1 {
      throw SlurmError("\(filter.spellings[0]) takes one value; call scancel for each")
    }
    var selection = SlurmSelection()
    selection.ids = try SlurmJobID.all(in: arguments.operands) { SlurmError("Invalid job id \($0)") }
    selection.users = arguments.list(.user)
    selection.names = arguments[.name].map { [$0] } ?? []
    selection.accounts = arguments.list(.account)
    selection.partitions = arguments.list(.partition)
    selection.qos = arguments.list(.qos)
    selection.needsReservation = arguments.has(.reservation)
    try SlurmCluster.check(names: arguments.list(.clusters))
    selection.nodes = try arguments[.nodes].map { try HostList.expand($0) } ?? []
    selection.states = try SlurmState.all(named: arguments.list(.state))
    return selection
  }

  /// `nil`: the jobs are cancelled.
  private static func signalRequest(of arguments: GetoptArguments<Option>, for ids: [SlurmJobID]) throws
    -> Reeve_Api_V1_SignalTasksRequest?
  {
    let namesScripts = !ids.isEmpty && ids.allSatisfy { $0.step == "batch" }
    if !namesScripts, let id = ids.first(where: { $0.step != nil }) {
      throw SlurmError("\(id.text): Reeve can't select one step; name the job, or signal its srun")
    }
    guard let text = arguments[.signal] else { return nil }
    guard let signal = try? TaskSignal(parsing: text, to: .all) else {
      throw SlurmError(verbatim: "Unknown job signal: \(text)")
    }
    guard Int32(signal.number) != SIGKILL else { return nil }
    var request = Reeve_Api_V1_SignalTasksRequest()
    request.signal = String(signal.number)
    request.target = arguments.has(.full) ? .all : arguments.has(.batch) || namesScripts ? .command : .steps
    return request
  }

  /// - Returns: the number of affected tasks.
  private static func apply(
    _ signal: Reeve_Api_V1_SignalTasksRequest?,
    to selectors: [Reeve_Api_V1_TaskSelector],
    on cluster: SlurmCluster
  ) async throws -> Int32 {
    guard !selectors.isEmpty else { return 0 }
    return try await cluster.call { services -> Reeve_Api_V1_ChangeTasksResponse in
      guard var request = signal else {
        return try await services.tasks.cancelTasks(
          .with { $0.selectors = selectors },
          options: services.options
        )
      }
      request.selectors = selectors
      return try await services.tasks.signalTasks(request, options: services.options)
    }.changedCount
  }
}
