import ReeveAPI
import ReeveGateway
import ReeveModel
import ReeveWire
import SwiftProtobuf

// The core changes pending tasks, and each node its running ones.
extension UserCall {
  /// Each running task takes a call to its node.
  private static let activeMax = 1_000

  func resizeTasks(_ request: Reeve_Api_V1_ResizeTasksRequest) async throws(Refusal)
    -> Reeve_Api_V1_ResizeTasksResponse
  {
    let change = try ResourceChange(request.change)
    guard !change.isEmpty else {
      throw .missing("change", hint: "set one of its fields, such as cpus or time_limit")
    }
    do throws(Refusal) {
      var selector = try TaskSelector(request.selector)
      if selector.job.isEmpty, selector.user == nil, !caller.ownsAllJobs { selector.user = caller.user }
      return try await resizeTasks(selector, by: change)
    } catch {
      let refusal = error.field == "attempt" ? error.at("task_id") : error.withChangeField.withRequestField
      throw ["job_id", "task_id", "state", "label", "user"].contains(refusal.field)
        ? refusal.below("selector") : refusal
    }
  }

  private func resizeTasks(_ selector: TaskSelector, by change: ResourceChange) async throws(Refusal)
    -> Reeve_Api_V1_ResizeTasksResponse
  {
    var changeable = selector
    if change.affectsPlacement, selector.state == nil { changeable.state = TaskState.assigned.shown }
    var active = try await activeTasks(changeable)
    var count = try await execute(.resize(change), [selector])
    // In an array, tasks start all the time. They keep their request, like the running ones.
    if change.affectsPlacement, count > 1 { active = [] }
    let id = try commandID()
    // A repeat can find attempts that have started with the new request.
    if let receipt = try await receipt(for: id) {
      active.removeAll { $0.attempt >= receipt.nextAttempt }
    }
    var resources: Resources?
    let deadline = ContinuousClock.now + .seconds(5)
    for task in active {
      do throws(Refusal) {
        resources = try await resizeAttempt(of: task, by: change, as: id, until: deadline)
      } catch {
        guard count > 0 || active.count > 1 else { throw error }
        let extent = " (task \(task.fullName); \(Amounts.count(count, "task")) changed before)"
        let hint =
          count > 0 && change.isRelative
          ? "give totals now, because a repeat would change those tasks twice" : error.hint
        throw Refusal(error.code, field: error.field, error.message + extent, hint: hint)
      }
      if resources != nil, task.state == .running || count == 0 { count += 1 }
    }
    guard count > 0 else {
      throw Refusal(
        .conflict,
        field: "task",
        "\(selector.description.quoted) has no pending or running task",
        hint: "to repeat ended tasks with other resources, use `reeve retry` with the same options"
      )
    }
    var response = Reeve_Api_V1_ResizeTasksResponse()
    response.changedCount = Int32(clamping: count)
    if count == 1, let task = try? await task(selector, details: false) {
      response.resources = Reeve_Api_V1_Resources(resources ?? task.resources)
      if let limit = task.timeLimit { response.timeLimit = Google_Protobuf_Duration(limit) }
    }
    return response
  }

  /// The running and starting tasks. A single one gets a moment to start.
  func activeTasks(_ selector: TaskSelector) async throws(Refusal) -> [TaskView] {
    var filter = Query.TaskFilter(selector: selector, limit: Self.activeMax + 1)
    filter.onlyActive = true
    let views = try await tasks(filter).views
    guard views.count <= Self.activeMax else {
      throw Refusal(
        .tooLarge,
        field: "task",
        "more than \(Self.activeMax) selected tasks are running or starting",
        hint: "select fewer, such as \"tile.1-1000\""
      )
    }
    guard views.count == 1, views[0].state == .assigned else { return views }
    // The task may have started already. If its node then rejects the change, its request must stay, too.
    _ = try await awaitStart(of: views[0], until: .now + .seconds(3))
    return try await tasks(filter).views
  }

  /// Waits until an attempt has started or is over.
  /// - Returns: The task. `nil`: the attempt is over.
  private func awaitStart(of view: TaskView, until deadline: ContinuousClock.Instant) async throws(Refusal)
    -> TaskView?
  {
    while true {
      let current = try await task(TaskSelector(job: view.job, task: view.name), details: false)
      guard current.state.hasAttempt, current.attempt == view.attempt else { return nil }
      guard current.state == .assigned, .now < deadline,
        (try? await Task.sleep(for: .milliseconds(50))) != nil
      else { return current }
    }
  }

  /// Changes an attempt that was assigned with the old request.
  /// - Returns: Its new resources. `nil`: it has ended, or its rack has returned it.
  private func resizeAttempt(
    of view: TaskView,
    by change: ResourceChange,
    as id: CommandID?,
    until deadline: ContinuousClock.Instant
  ) async throws(Refusal) -> Resources? {
    guard let task = try await awaitStart(of: view, until: deadline) else { return nil }
    guard task.state == .running, !change.affectsPlacement else {
      throw Refusal(
        .conflict,
        field: "task",
        "a node is already starting the task with its old request",
        hint: change.affectsPlacement ? "restart it with `reeve requeue`" : "resize it again when it runs"
      )
    }
    var wire = Reeve_V1_ResizeRequest()
    wire.attempt = task.attempt.rawValue
    wire.node = task.node
    wire.change = Reeve_V1_ResourceChange(change)
    wire.key = id?.key ?? 0
    let reply: Reeve_V1_ResizeReply
    do throws(Refusal) { reply = try await resize(wire) } catch {
      // The node only reports that it has too little free. Trying again can't help if it is too small.
      if error.code == .unavailable { try await check(change, of: view, on: task.node, rejection: error) }
      guard try await awaitStart(of: view, until: deadline) == nil else { throw error }
      return nil
    }
    if change.time != nil, reply.timeLimitMicros > 0 {
      let limit = min(TimeSpan(microseconds: reply.timeLimitMicros), Limits.timeLimit)
      _ = try await cluster.execute(
        .timeLimit(limit),
        [TaskSelector(job: task.job, task: task.name)],
        as: nil
      )
    }
    return try? Resources(wire: reply.resources)
  }

  /// Rejects a change after which the task would be larger than its whole node.
  private func check(_ change: ResourceChange, of task: TaskView, on node: String, rejection: Refusal)
    async throws(Refusal)
  {
    guard case .nodes(let nodes) = await cluster.answer(.nodes),
      let total = nodes.first(where: { $0.status.name == node })?.status.total
    else { return }
    let newResources = change.applied(to: task.resources)
    let excesses = [
      ("cpus", newResources.cpuMillis > total.cpuMillis, "\(Quantity.text(cpuMillis: total.cpuMillis)) CPUs"),
      ("memory", newResources.memory > total.memory, "\(Quantity.text(bytes: total.memory)) of memory"),
      ("disk", newResources.disk > total.disk, "\(Quantity.text(bytes: total.disk)) of disk space"),
    ]
    for (field, isExceeded, amount) in excesses where isExceeded {
      throw Refusal(
        .conflict,
        field: field,
        rejection.message,
        hint:
          "node \(node.quoted) has only \(amount) in total, so request less, or submit the task again"
      )
    }
  }
}

extension ResourceChange {
  /// Converts the field `change` of a request.
  init(_ request: Reeve_Api_V1_ResourceChange) throws(Refusal) {
    func amount(_ field: String, to value: Int64?, by added: Int64?) throws(Refusal) -> Amount? {
      if value != nil, added != nil { throw .mutuallyExclusive("change.added_\(field)", and: field) }
      if let added {
        return .by(try Refusal.check(added, in: Limits.freeAmounts, field: "change.added_\(field)"))
      }
      guard let value else { return nil }
      return .to(try Refusal.check(value, in: Limits.amounts, field: "change.\(field)"))
    }
    self.init()
    cpuMillis = try amount(
      "cpus",
      to: request.hasCpus ? Quantity.cpuMillis(cpus: request.cpus, field: "change.cpus") : nil,
      by: request.hasAddedCpus ? Quantity.cpuMillis(cpus: request.addedCpus, field: "change.added_cpus") : nil
    )
    memory = try amount(
      "memory_bytes",
      to: request.hasMemoryBytes ? request.memoryBytes : nil,
      by: request.hasAddedMemoryBytes ? request.addedMemoryBytes : nil
    )
    disk = try amount(
      "disk_bytes",
      to: request.hasDiskBytes ? request.diskBytes : nil,
      by: request.hasAddedDiskBytes ? request.addedDiskBytes : nil
    )
    time = try amount(
      "time_limit",
      to: request.hasTimeLimit ? TimeSpan(request.timeLimit, field: "change.time_limit").microseconds : nil,
      by: request.hasAddedTimeLimit
        ? TimeSpan(request.addedTimeLimit, field: "change.added_time_limit").microseconds : nil
    )
    if request.hasGpus {
      gpuMillis = try CustomResourceAmount.gpus("\(request.gpus)", field: "change.gpus")?.millis ?? 0
    }
    if request.hasNodes {
      nodes = try Refusal.check(Int(request.nodes), in: 1...Limits.gangNodes, field: "change.nodes")
    }
    if !request.droppedConstraint.isEmpty { droppedConstraint = request.droppedConstraint }
  }
}

extension Refusal {
  /// Replaces the name of a resource by its field in a request.
  var withChangeField: Refusal {
    let fields = [
      "cpus": "cpus", "memory": "memory_bytes", "disk": "disk_bytes", "time": "time_limit", "nodes": "nodes",
      "constraint": "dropped_constraint",
    ]
    return fields[field].map { at("change.\($0)") } ?? self
  }
}
