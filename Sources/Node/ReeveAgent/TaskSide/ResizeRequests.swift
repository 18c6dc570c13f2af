import ReeveCore
import ReeveModel
import ReeveNode
import ReeveRuntime

/// Requests to change the resources of running attempts. The agent's core decides about them.
struct ResizeRequests: Sendable {
  let usageSampler: UsageSampler
  let post: @Sendable (AgentEvent) -> Void
  private let tickets = SequenceGenerator()
  private let pendingReplies = LockedDictionary<UInt64, Promise<Result<Resources, Refusal>>>()

  /// - Returns: The new resources of the attempt, after its limits have changed.
  func resize(_ attempt: AttemptID, _ change: ResourceChange) async throws(Refusal) -> Resources {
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

  /// The memory that an attempt uses, in bytes. A change that may lower the limit needs a new measurement.
  private func memoryUsed(by attempt: AttemptID, before change: ResourceChange) async -> Int64 {
    switch change.memory {
    case nil, .by(0...): break
    case .to, .by:
      if let usage = await usageSampler.measureNow()?.first(where: { $0.attempt == attempt.rawValue }) {
        return Int64(clamping: usage.memoryBytes)
      }
    }
    return usageSampler[attempt]?.live.memory.last ?? 0
  }

  func answer(_ ticket: UInt64, _ result: Result<Resources, Refusal>) {
    pendingReplies.remove(ticket)?.fulfill(result)
  }
}
