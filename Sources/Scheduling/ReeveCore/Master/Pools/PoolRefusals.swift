import ReeveModel

/// The pools whose machines refuse a user. For a while, the user's tasks neither order nor keep such machines.
///
/// A bar isn't enough, because it ends with its node, and the next machine would refuse the user again.
struct PoolRefusals: Sendable {
  private struct Pause: Sendable {
    var reason: String
    var duration: TimeSpan
    var end: Instant
  }

  /// By user and pool.
  private var pauses: [String: [String: Pause]] = [:]

  /// Each try costs a machine, so the pause doubles. The limit lets Reeve notice a repair on the same day.
  private static let durations: ClosedRange<TimeSpan> = .seconds(600) ... .seconds(21_600)

  mutating func record(_ bar: NodeBar, in cluster: Cluster, at now: Instant) {
    guard bar.cause == .refusal, bar.phase == .active, let pool = cluster.pool(of: bar.node) else { return }
    var duration = Self.durations.lowerBound
    if let last = pauses[bar.user]?[pool] {
      duration =
        now < last.end ? last.duration : min(last.duration + last.duration, Self.durations.upperBound)
    }
    pauses[bar.user, default: [:]][pool] = Pause(reason: bar.reason, duration: duration, end: now + duration)
  }

  /// Notes that a node has run a task, so that its pool accepts the user.
  mutating func recordRun(of task: TaskNumber, on node: NodeNumber, in cluster: Cluster) {
    guard !pauses.isEmpty, let pool = cluster.pool(of: node), let job = cluster.state.jobs.number(of: task)
    else { return }
    forget(pool, of: cluster.state.owner(of: job))
  }

  /// Notes that a pool has new settings.
  mutating func forget(_ pool: String) {
    for user in pauses.keys { forget(pool, of: user) }
  }

  private mutating func forget(_ pool: String, of user: String) {
    pauses[user]?[pool] = nil
    if pauses[user]?.isEmpty == true { pauses[user] = nil }
  }

  /// The shape by which the scaler judges a user's tasks. It excludes pools instead of single nodes.
  func demand(for shape: Shape, of user: String, at now: Instant) -> Shape {
    var shape = shape.ignoringBars
    guard let pools = pauses[user]?.filter({ now < $0.value.end }).keys, !pools.isEmpty else { return shape }
    shape.constraints.append(AttributeConstraint(MachinePool.attribute, in: pools.sorted(), isNegated: true))
    return shape
  }

  /// Says why some pools start no machines for a user.
  func sentences(about pools: [MachinePool], for user: String, at now: Instant) -> [String] {
    pools.compactMap { pool in
      guard let pause = pauses[user]?[pool.name], now < pause.end else { return nil }
      return "Pool \(pool.name.quoted) has refused the tasks of \(user) (\(pause.reason)), "
        + "and tries again within \(Quantity.text(pause.duration))."
    }
  }
}

extension Cluster {
  /// `nil`: the node belongs to no pool.
  fileprivate func pool(of node: NodeNumber) -> String? {
    guard state.registry.has(node) else { return nil }
    let attributes = racks[state.registry[node].rack].nodes[node]?.attributes
    return attributes?.first { $0.name == MachinePool.attribute }?.value
  }
}
