import ReeveModel

/// Statistics about the use of the cluster. They start when this master becomes the leader.
struct UsageRecorder: Sendable {
  private(set) var tally = Tally()
  var uploads = RecentUploads()
  private var roleShares = ShareRecorder()
  private var frameworkShares = ShareRecorder()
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
      let cores = state.holdings[activeTask.template.index].resources.standard.cpuMillis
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

  /// Records the shares of roles, frameworks and users.
  /// - Parameters:
  ///   - cluster: the resources, and the use of all frameworks.
  ///   - frameworks: the offers, which count as use.
  ///   - fairShares: the fair share of each role and framework.
  ///   - users: the shares of users.
  ///   - now: current time.
  mutating func sample(
    _ cluster: Cluster,
    _ frameworks: FrameworkSessions,
    fairShares: (roles: [String: Double], frameworks: [FrameworkNumber: Double]),
    users: [String: UserView],
    at now: Instant
  ) {
    let total = cluster.total
    var roles: [String: SharePair] = [:]
    for name in cluster.state.frameworks.roleNames {
      let usage = frameworks.usage(ofRole: name, in: cluster)
      roles[name] = SharePair(share: usage.dominantShare(of: total), fairShare: fairShares.roles[name] ?? 0)
    }
    roleShares.recordShares(roles, at: now)
    var shares: [String: SharePair] = [:]
    for number in cluster.state.frameworks.live {
      let row = cluster.state.frameworks[number]
      let share = (row.used + frameworks[number].offered).dominantShare(of: total)
      shares[row.info.qualifiedID.text] = SharePair(
        share: share,
        fairShare: fairShares.frameworks[number] ?? 0
      )
    }
    frameworkShares.recordShares(shares, at: now)
    userShares.recordShares(users.mapValues { $0.now }, at: now)
  }

  func history(ofRole name: String, at now: Instant) -> ShareHistory {
    roleShares.history(of: name, at: now)
  }

  func history(ofFramework id: JobID, at now: Instant) -> ShareHistory {
    frameworkShares.history(of: id.text, at: now)
  }

  func history(ofUser name: String, at now: Instant) -> ShareHistory {
    userShares.history(of: name, at: now)
  }
}

extension MasterCore {
  /// The users whose tasks hold resources or wait for their turn. The fair share divides their total use by weight.
  func competingUsers() -> [String: UserView] {
    var users: [(name: String, used: ResourceSet, weight: Double)] = []
    var (sum, weights) = (ResourceSet.zero, 0.0)
    let partsByUser = queue.ready.weightsThroughRoles
    for number in cluster.state.jobs.users.all {
      let user = cluster.state.jobs.users[number]
      guard user.used != .zero || user.pendingCount > 0 && queue.ready.hasOwnQueue(number) else { continue }
      let used = cluster.chargedUse(of: number)
      let weight = partsByUser[number] ?? 0
      users.append((name: user.name, used: used, weight: weight))
      sum += used
      weights += weight
    }
    let total = cluster.total
    var views: [String: UserView] = [:]
    for user in users {
      var used = user.used
      // Tasks in the backlogs of racks count as use, so the sum can exceed the cluster.
      used.standard = Resources(
        cpuMillis: Self.scaled(
          used.standard.cpuMillis,
          from: sum.standard.cpuMillis,
          to: total.standard.cpuMillis
        ),
        memory: Self.scaled(used.standard.memory, from: sum.standard.memory, to: total.standard.memory),
        disk: Self.scaled(used.standard.disk, from: sum.standard.disk, to: total.standard.disk)
      )
      var pair = SharePair(share: min(1, used.dominantShare(of: total)))
      if weights > 0 { pair.fairShare = min(1, sum.dominantShare(of: total)) * user.weight / weights }
      views[user.name] = UserView(name: user.name, used: used, now: pair)
    }
    return views
  }

  private static func scaled(_ amount: Int64, from sum: Int64, to total: Int64) -> Int64 {
    guard total > 0, sum > total else { return amount }
    return Int64(Double(amount) * Double(total) / Double(sum))
  }
}
