import ReeveCore
import ReeveModel
import ReeveRuntime

/// Requests to change the resources of running attempts. The agent's core decides about them.
struct ResizeRequests: Sendable {
  let uses: UsageSampler
  let post: @Sendable (AgentEvent) -> Void
  private let tickets = SequenceGenerator()
  private let waiting = LockedDictionary<UInt64, Promise<Result<Resources, Refusal>>>()

  /// - Returns: The new resources of the attempt.
  func resize(_ attempt: AttemptID, _ change: ResourceChange) async throws(Refusal) -> Resources {
    let ticket = tickets.next()
    let reply = Promise<Result<Resources, Refusal>>()
    waiting.insert(reply, for: ticket)
    let used = uses[attempt]?.live.memory.last ?? 0
    post(.resizeAsked(ResizeRequest(ticket: ticket, attempt: attempt, change: change, memoryUsed: used)))
    return try await reply.value.get()
  }

  func answer(_ ticket: UInt64, _ result: Result<Resources, Refusal>) { waiting.remove(ticket)?.give(result) }
}
