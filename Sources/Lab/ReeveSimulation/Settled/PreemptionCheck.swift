import ReeveCore
import ReeveModel

/// Checks that a preemption takes the lowest priority in the whole cluster, and that it starts a task.
struct PreemptionCheck: Sendable {
  static let victimInvariant = "a preemption takes the lowest priority"
  static let startInvariant = "a preemption starts a task"
  /// The time in which the master learns of a change, and in which its launches arrive.
  private static let reportTime = TimeSpan.milliseconds(200)
  /// The longest time from the end of the last victim to the start, including the transfer of inputs.
  private static let startTime = TimeSpan.seconds(6)

  private struct WatchedPreemption: Sendable {
    let request: ReservationRequest
    let shape: Shape
    let priority: Int32
    let requestedAt: Instant
    var victims: [AttemptID] = []
    /// The last time at which a victim was seen running.
    var victimsRanAt: Instant
    /// Nodes with victims of lower priority. They count unless a launch was on its way to them, or a claim closes them.
    var cheaper: [(node: NodeNumber, startCount: Int)] = []
    /// Whether a command or a more urgent task may have taken the purpose of the preemption.
    var isSuperseded = false
  }

  private var openPreemptions: [WatchedPreemption] = []
  /// Starts that no preemption has been credited with.
  private var uncreditedStarts: [(shape: Shape, priority: Int32, time: Instant)] = []
  /// The last time at which a rack refused a reservation, or a command changed the tasks.
  private var disturbedAt = Instant(microseconds: 0)

  mutating func noteRequest(_ request: ReservationRequest, for shape: Shape, at now: Instant) {
    guard let priority = request.preemption?.below else { return }
    for index in openPreemptions.indices where openPreemptions[index].priority < priority {
      openPreemptions[index].isSuperseded = true
    }
    openPreemptions.append(
      WatchedPreemption(
        request: request,
        shape: shape,
        priority: priority,
        requestedAt: now,
        victimsRanAt: now
      )
    )
  }

  mutating func noteStart(of index: Int, _ ledger: ReferenceLedger, at now: Instant) {
    if !openPreemptions.isEmpty {
      uncreditedStarts.append((ledger.tasks[index].shape, ledger.urgencies[index], now))
    }
  }

  mutating func noteCommand(at now: Instant) {
    disturbedAt = now
    for index in openPreemptions.indices { openPreemptions[index].isSuperseded = true }
  }

  /// The master doesn't ask a rack again for a while after a refusal.
  mutating func noteRefusal(at now: Instant) {
    disturbedAt = now + MasterCore.Settings().preemptionRetryDelay
  }

  /// A node that is paused after failures loses its reservations, so their victims have stopped in vain.
  mutating func notePause(of node: NodeNumber, losing reservations: [ReservationID]) {
    for (index, preemption) in openPreemptions.enumerated()
    where preemption.request.suggestedNode == node && reservations.contains(preemption.request.id) {
      openPreemptions[index].isSuperseded = true
    }
  }

  /// Compares the victims that a rack has just chosen with those of all other nodes.
  mutating func noteVictims(
    _ preempted: [PreemptedAttempt],
    in cluster: SettledCluster,
    _ tally: inout CoverageTally
  ) {
    for index in openPreemptions.indices {
      let victims = preempted.filter { $0.reservation == openPreemptions[index].request.id }.map(\.attempt)
      let priorities = victims.compactMap(cluster.ledger.task(of:)).map {
        cluster.ledger.urgencies[$0.index - 1]
      }
      let preemption = openPreemptions[index]
      openPreemptions[index].victims += victims
      // A preemption that has begun stays on its node.
      guard let highest = priorities.max(), preemption.victims.isEmpty,
        disturbedAt + Self.reportTime < cluster.now,
        cluster.frameworkShapes.isEmpty, cluster.queueRoles.count <= 1
      else { continue }
      let nodes = eligibleNodes(for: preemption, in: cluster).filter {
        canFree(preemption.shape, on: $0, below: preemption.priority, cluster.ledger)
      }
      if Set(nodes.map(\.rack)).count > 1 { tally[.victimsComparedOverRacks] += 1 }
      openPreemptions[index].cheaper = nodes.filter {
        canFree(preemption.shape, on: $0, below: highest, cluster.ledger)
      }
      .map { ($0.number, $0.startCount) }
    }
  }

  /// The suitable nodes whose attempts are all reported, and that no other task waits for.
  private func eligibleNodes(for preemption: WatchedPreemption, in cluster: SettledCluster) -> [SettledNode] {
    cluster.suitableNodes(for: preemption.shape).filter { node in
      !node.hasLaunches && !node.isClosed && node.changedAt + Self.reportTime < cluster.now
        && node.processes.allSatisfy { $0.kill == .none && $0.spawn.template.memoryMax == nil }
        && !openPreemptions.contains {
          $0.request.id != preemption.request.id && $0.request.suggestedNode == node.number
        }
    }
  }

  private func canFree(_ shape: Shape, on node: SettledNode, below priority: Int32, _ ledger: ReferenceLedger)
    -> Bool
  {
    let sparedProcesses = node.processes.filter {
      let index = $0.spawn.task.index - 1
      return ledger.urgencies[index] >= priority || ledger.tasks[index].isOfFramework
        || ledger.tasks[index].preemptions >= MasterCore.Settings().preemptionsMax
    }
    return node.fits(shape, beside: sparedProcesses)
  }

  mutating func inspect(_ cluster: SettledCluster, _ tally: inout CoverageTally) -> (
    invariant: String, sentence: String
  )? {
    var finishedReservations: Set<ReservationID> = []
    for (index, preemption) in openPreemptions.enumerated()
    where preemption.requestedAt + Self.reportTime < cluster.now {
      for node in cluster.nodes
      where !node.hasLaunches && !node.isClosed
        && preemption.cheaper.contains(where: { $0 == (node.number, node.startCount) })
      {
        return (Self.victimInvariant, "\(node.name) has cheaper victims than \(preemption.victims)")
      }
      openPreemptions[index].cheaper = []
      if preemption.victims.contains(where: cluster.running.contains) {
        openPreemptions[index].victimsRanAt = cluster.now
      } else if preemption.victims.isEmpty || preemption.isSuperseded {
        finishedReservations.insert(preemption.request.id)
      } else if takeStart(for: preemption) {
        tally[.preemptorStarted] += 1
        finishedReservations.insert(preemption.request.id)
      } else if preemption.victimsRanAt + Self.startTime < cluster.now, !cluster.awaitsInputs {
        return (Self.startInvariant, "\(preemption.victims) were preempted for nothing")
      }
    }
    openPreemptions.removeAll { finishedReservations.contains($0.request.id) }
    if openPreemptions.isEmpty { uncreditedStarts = [] }
    return nil
  }

  private mutating func takeStart(for preemption: WatchedPreemption) -> Bool {
    let index = uncreditedStarts.firstIndex {
      $0.time > preemption.requestedAt && $0.priority >= preemption.priority
        && $0.shape == preemption.shape.ignoringBars
    }
    if let index { uncreditedStarts.remove(at: index) }
    return index != nil
  }
}
