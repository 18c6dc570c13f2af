import OrderedCollections
import ReeveModel

/// The kinds of lanes that have found no node in a round of a busy master, so that it skips those of other users.
///
/// A skipped lane gets no claim, and no exemption of its user. So each lane is still examined in some rounds.
struct EqualLanes: Sendable {
  /// The examined lane of each kind with the best rank.
  fileprivate var refusals: [UserQueue.LaneKey: (reason: WaitReason, rank: Double)] = [:]
  /// The requests that would lose a claim or their patience if they were skipped. `nil`: not needed yet.
  fileprivate var claimants: Set<RequestKey>?
  fileprivate(set) var skipped: [RequestKey] = []

  /// Whether the round may skip a lane.
  @inline(__always) fileprivate static func maySkip(
    _ lane: ReadyQueue.LaneIndex,
    inCompleteRound number: Int,
    period: Int
  ) -> Bool {
    !(lane.queue + lane.lane + number).isMultiple(of: period)
  }
}

extension Allocator {
  /// Passes over the next lanes of a request's queue, too, as long as equal ones have found no node.
  mutating func skipEqualLanes(
    after request: AllocationRequest,
    passedFor reason: WaitReason,
    _ cluster: Cluster,
    _ queue: inout SchedulingQueue
  ) {
    guard round.passedLaneCount > settings.budgets.shallowDepth, isBusy, let run = request.run,
      !queue.ready.shares.isBelowGuarantee(request.role), preemption(for: run, cluster, queue) == nil
    else { return }
    let claimants = round.equalLanes.claimants ?? requestsWithClaims()
    round.equalLanes.claimants = claimants
    let refusedKind = queue.ready.queues[run.laneIndex.queue].lanes[run.laneIndex.lane].kind.ofAnyUser
    let bestRank: Double = round.equalLanes.refusals[refusedKind]?.rank ?? .infinity
    let lacksNodes = if case .awaitingRack = reason { false } else { reason.concernsNodes }
    if lacksNodes, run.cappedRank < bestRank, !claimants.contains(request.key),
      !round.postponed.contains(request.key)
    {
      round.equalLanes.refusals[refusedKind] = (reason, run.cappedRank)
    }
    queue.ready.passOverLanes(of: run.laneIndex.queue) { lane, kind in
      let key = RequestKey(.lane(lane), kind.shape)
      guard
        EqualLanes.maySkip(lane, inCompleteRound: completeRoundCount, period: settings.budgets.skipPeriod),
        let refusal = round.equalLanes.refusals[kind.ofAnyUser], refusal.rank <= run.cappedRank,
        !claimants.contains(key)
      else { return false }
      round.reasons.append((key, refusal.reason))
      round.equalLanes.skipped.append(key)
      return true
    }
  }

  private func requestsWithClaims() -> Set<RequestKey> {
    var keys = Set(claims.nodesByRequest.keys)
    for (key, wait) in waits where wait.obstacle != nil { keys.insert(key) }
    for kept in round.formerKeptLimits.values { keys.insert(kept.owner) }
    return keys
  }
}

extension UserQueue.LaneKey {
  fileprivate var ofAnyUser: Self {
    var kind = self
    kind.limitedUser = nil
    return kind
  }
}
