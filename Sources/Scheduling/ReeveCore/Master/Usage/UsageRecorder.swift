import ReeveModel

/// Statistics about the use of the cluster. They start when this master becomes the leader.
struct UsageRecorder: Sendable {
  private(set) var tally = Tally()
  private var roleShares = ShareRecorder()
  private var userShares = ShareRecorder()
  /// Work lost by each role.
  private var wastedWorkByRole: [String: WastedWork] = [:]
  /// The task for which each attempt is being preempted.
  private var preemptors: [AttemptID: TaskNumber] = [:]

  /// Counts the tasks of a journal entry. Call this before the entry is applied to `state`.
  mutating func recordEntry(_ entry: JournalEntry, before state: ClusterState) {
    tally.recordEntry(entry, before: state)
  }

  // MARK: Preemption

  mutating func notePreemption(of attempt: AttemptID, for task: TaskNumber) { preemptors[attempt] = task }

  /// Removes an attempt that has ended, and returns its preemptor.
  mutating func takePreemptor(of attempt: AttemptID) -> TaskNumber? {
    preemptors.isEmpty ? nil : preemptors.removeValue(forKey: attempt)
  }

  /// Adds preempted attempts to the wasted work of their roles.
  mutating func noteWasted(_ ends: [TaskEnd], in state: ClusterState) {
    for end in ends where end.reason == .preempted {
      guard let activeTask = state.active[end.task] else { continue }
      let role = state.role(ofJob: activeTask.job)
      let cores = state.templates[activeTask.template.index].resources.cpuMillis
      let span = end.started == .none ? 0 : max(0, end.runTime.microseconds)
      let previousWaste = wastedWorkByRole[role] ?? WastedWork()
      // If the clock of a node was wrong, the times can be decades apart.
      let coreTime = previousWaste.coreTime.microseconds.saturatingAdd(cores.saturatingMultiply(span) / 1_000)
      wastedWorkByRole[role] = WastedWork(
        preempted: previousWaste.preempted + 1,
        coreTime: TimeSpan(microseconds: coreTime.clamped(to: Limits.amounts))
      )
    }
  }

  func wasted(ofRole name: String) -> WastedWork { wastedWorkByRole[name] ?? WastedWork() }

  // MARK: Shares

  /// Whether the next sample of the shares is due.
  func isSampleDue(at now: Instant) -> Bool { roleShares.isDue(at: now) }

  /// Records the shares of roles and users.
  /// - Parameters:
  ///   - cluster: the resources, and the use of all users.
  ///   - frameworks: the offers, which count as use.
  ///   - fairShares: the fair share of each role.
  ///   - now: current time.
  mutating func sample(
    _ cluster: Cluster,
    _ frameworks: FrameworkSessions,
    fairShares: [String: Double],
    at now: Instant
  ) {
    let total = cluster.total
    var roles: [String: SharePair] = [:]
    for name in cluster.state.frameworks.roleNames {
      let usage = frameworks.usage(ofRole: name, in: cluster.state.frameworks)
      roles[name] = SharePair(share: usage.dominantShare(of: total), fairShare: fairShares[name] ?? 0)
    }
    roleShares.recordShares(roles, at: now)
    userShares.recordShares(cluster.state.userShares(of: total), at: now)
  }

  func history(ofRole name: String, at now: Instant) -> ShareHistory {
    roleShares.history(of: name, at: now)
  }

  func userViews(in cluster: Cluster, at now: Instant) -> [UserView] {
    let shares = cluster.state.userShares(of: cluster.total)
    return cluster.state.jobs.users.active.sorted { $0.name < $1.name }.map { user in
      UserView(
        name: user.name,
        used: user.used,
        now: shares[user.name] ?? SharePair(),
        history: userShares.history(of: user.name, at: now)
      )
    }
  }
}

extension ClusterState {
  /// Shares of users whose tasks hold resources. The fair share divides their total use by weight.
  fileprivate func userShares(of total: ResourceSet) -> [String: SharePair] {
    let users = jobs.users.active
    let totalShare = users.reduce(ResourceSet.zero) { $0 + $1.used }.dominantShare(of: total)
    let entitledShares = users.map { policy.criteria.entitledShare(of: $0.name) }
    let sum = entitledShares.reduce(0, +)
    return Dictionary(
      zip(users, entitledShares).map { user, fairAmount in
        (
          user.name,
          SharePair(
            share: user.used.dominantShare(of: total),
            fairShare: sum > 0 ? totalShare * fairAmount / sum : 0
          )
        )
      }
    ) { first, _ in first }
  }
}
