import GRPCCore
import ReeveCore
import ReeveModel
import ReeveNode
import ReeveRuntime
import ReeveWire

/// Requests to change the resources of running attempts. The master admits them, and the agent's core finds the room.
struct ResizeRequests: Sendable {
  let membership: AgentMembership
  let running: LockedDictionary<AttemptID, AttemptMetadata>
  let usageSampler: UsageSampler
  let post: @Sendable (AgentEvent) -> Void
  private let tickets = SequenceGenerator()
  private let pendingReplies = LockedDictionary<UInt64, Promise<Result<Resources, Refusal>>>()
  /// Requests take turns. Otherwise several could pass the owner's limit with the same old resources.
  private let turns = AsyncSemaphore(1)
  /// The keys of the last changes of each attempt. A new leader repeats the command of one that has died.
  private let appliedKeys = LatestValue<[AttemptID: [UInt64]]>()
  /// The attempts whose size the master may not know.
  private let unreported = AsyncStream<AttemptID>.makeStream()

  /// More than the changes that an attempt gets during a fail-over.
  private static let keysMax = 100
  private static let admissionTimeout = TimeSpan.seconds(3)
  /// Longer than a fail-over.
  private static let masterWait = Duration.seconds(30)
  private static let retryPause = Duration.milliseconds(200)

  /// - Returns: The new resources of the attempt, after its limits have changed.
  func resize(_ attempt: AttemptID, _ change: ResourceChange, key: UInt64 = 0) async throws(Refusal)
    -> Resources
  {
    let pass = await turns.pass()
    defer { pass.release() }
    guard key != 0 else { return try await admitAndApply(change, to: attempt) }
    var keys = (appliedKeys.value ?? [:]).filter { running[$0.key] != nil }
    if keys[attempt]?.contains(key) == true, let current = running[attempt] { return current.resources }
    let resources = try await admitAndApply(change, to: attempt)
    keys[attempt] = [key] + keys[attempt, default: []].prefix(Self.keysMax - 1)
    appliedKeys.value = keys
    return resources
  }

  private func admitAndApply(_ change: ResourceChange, to attempt: AttemptID) async throws(Refusal)
    -> Resources
  {
    guard let old = running[attempt] else { return try await apply(change, to: attempt) }
    try change.checkLimitsExist(of: old.resources, hasMemoryLimit: old.hasMemoryLimit)
    let requested = change.applied(to: old.resources)
    try requested.validate(at: "")
    defer { noteSize(of: attempt) }
    // The master counts the larger amounts until the result is known.
    let counted = requested.maximum(old.resources)
    if counted != old.resources { try await awaitAdmission(counted, for: attempt, of: old.task) }
    // The memory may have grown meanwhile.
    var admitted = change
    if change.memory != nil { admitted.memory = .to(requested.memory) }
    return try await apply(admitted, to: attempt)
  }

  /// Makes sure that the master learns the size of an attempt.
  func noteSize(of attempt: AttemptID) { unreported.continuation.yield(attempt) }

  /// Reports the noted sizes, and those that an earlier agent may have left unreported.
  func runUntilCancelled() async {
    for attempt in running.all.keys { noteSize(of: attempt) }
    for await attempt in unreported.stream where await !reportSize(of: attempt) {
      try? await Task.sleep(for: Self.retryPause)
      noteSize(of: attempt)
    }
  }

  /// - Returns: `false` if no master has answered.
  private func reportSize(of attempt: AttemptID) async -> Bool {
    let pass = await turns.pass()
    defer { pass.release() }
    guard let current = running[attempt] else { return true }
    do throws(Refusal) {
      try await admit(current.resources, for: attempt, of: current.task)
      return true
    } catch { return error.code != .unavailable }
  }

  /// Repeats `admit` until a master answers. No attempt grows without that, because it could exceed a limit.
  private func awaitAdmission(_ resources: Resources, for attempt: AttemptID, of task: TaskNumber)
    async throws(Refusal)
  {
    let deadline = ContinuousClock.now + Self.masterWait
    while true {
      do throws(Refusal) { return try await admit(resources, for: attempt, of: task) } catch {
        guard error.code == .unavailable, .now < deadline,
          (try? await Task.sleep(for: Self.retryPause)) != nil
        else { throw error }
      }
    }
  }

  /// Lets the master check the limits, and journal the new size.
  @concurrent private func admit(_ resources: Resources, for attempt: AttemptID, of task: TaskNumber)
    async throws(Refusal)
  {
    var request = Reeve_V1_AdmitResizeRequest()
    request.task = task.rawValue
    request.attempt = attempt.rawValue
    request.node = membership.node
    request.resources = Reeve_V1_Resources(resources)
    var options = callOptions
    options.timeout = .microseconds(Self.admissionTimeout.microseconds)
    do {
      _ = try await membership.directory.call(within: Self.admissionTimeout) { [request, options] in
        try await $0.admitResize(request, options: options)
      }
    } catch {
      if !MasterEndpoints.isGone(error), let refusal = Refusal(error) { throw refusal }
      throw Refusal(
        .unavailable,
        "no master has admitted the new size",
        hint: "try again when a master leads"
      )
    }
  }

  private func apply(_ change: ResourceChange, to attempt: AttemptID) async throws(Refusal) -> Resources {
    let ticket = tickets.next()
    let reply = Promise<Result<Resources, Refusal>>()
    pendingReplies.insert(reply, for: ticket)
    let usedBytes = await memoryUsed(by: attempt, before: change)
    post(.resizeAsked(ResizeRequest(ticket: ticket, attempt: attempt, change: change, memoryUsed: usedBytes)))
    let resources = try await reply.value.get()
    // A task may use its new memory at once, so the supervisor must have raised the limit by then.
    await usageSampler.measureNow()
    return resources
  }

  /// The memory that an attempt uses, in bytes. A change of its limit needs a new measurement.
  private func memoryUsed(by attempt: AttemptID, before change: ResourceChange) async -> Int64 {
    if change.memory != nil,
      let usage = await usageSampler.measureNow()?.first(where: { $0.attempt == attempt.rawValue })
    {
      return Int64(clamping: usage.memoryBytes)
    }
    return usageSampler[attempt]?.live.memory.last ?? 0
  }

  func answer(_ ticket: UInt64, _ result: Result<Resources, Refusal>) {
    pendingReplies.remove(ticket)?.fulfill(result)
  }
}
