import ReeveModel

/// The resources that roles, frameworks and users hold now, for views and their histories.
///
/// The allocator also charges tasks that wait in the backlogs of racks and nodes. They don't count here.
struct CurrentUse {
  private let cluster: Cluster
  private let frameworks: FrameworkSessions
  private let waitingFraction: Double
  private var backlogsByRole: [String: ResourceSet] = [:]

  init(_ allocation: AllocatorView) {
    cluster = allocation.cluster
    frameworks = allocation.frameworks
    waitingFraction = cluster.waitingFraction
    cluster.state.jobs.users.forEachJobUse { _, use in
      backlogsByRole[use.role, default: .zero] += use.unstarted.scaled(by: waitingFraction)
    }
  }

  /// The resources of a role's tasks and offers.
  func usedOrOffered(inRole name: String) -> ResourceSet {
    frameworks.usage(ofRole: name, in: cluster) - backlogsByRole[name, default: .zero]
  }

  /// The resources of a framework's tasks. The queue has the tasks of all jobs.
  func used(byFramework number: FrameworkNumber) -> ResourceSet {
    guard number == .batch else { return cluster.state.frameworks[number].used }
    var charged = ResourceSet.zero
    cluster.forEachChargedUse { _, _, used in charged += used }
    return backlogsByRole.values.reduce(charged, -)
  }

  func used(byUser user: UserNumber) -> ResourceSet {
    cluster.state.jobs.users[user].jobUses.reduce(cluster.chargedUse(of: user)) {
      $0 - $1.unstarted.scaled(by: waitingFraction)
    }
  }

  func share(ofRole name: String) -> Double { share(of: usedOrOffered(inRole: name)) }

  func share(ofFramework number: FrameworkNumber) -> Double {
    share(of: used(byFramework: number) + frameworks[number].offered)
  }

  /// The dominant share, up to 1. Tasks on lost nodes can exceed the rest of the cluster.
  func share(of resources: ResourceSet) -> Double { min(1, resources.dominantShare(of: cluster.total)) }
}

extension Cluster {
  /// The part of the jobs' unstarted attempts that holds no resources yet.
  ///
  /// Racks report their backlogs, but not the launches that wait on nodes. Those show only as use beyond the cluster.
  fileprivate var waitingFraction: Double {
    var charged = ResourceSet.zero
    var unstarted = ResourceSet.zero
    state.jobs.users.forEachJobUse { _, use in
      charged += use.used
      unstarted += use.unstarted
    }
    for number in state.frameworks.live where number != .batch { charged += state.frameworks[number].used }
    let excessShare = charged.dominantShare(of: total) - 1
    let unstartedShare = unstarted.dominantShare(of: total)
    guard unstartedShare > 0 else { return backlogFraction }
    return max(backlogFraction, min(1, excessShare / unstartedShare))
  }
}
