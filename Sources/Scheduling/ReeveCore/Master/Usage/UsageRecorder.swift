import ReeveModel

/// Statistics about the use of the cluster. They start when this master becomes the leader.
struct UsageRecorder: Sendable {
  private(set) var tally = Tally()
  var uploads = RecentUploads()
  var serials = SerialBudgets()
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
    for i in ends.indices where ends[i].reason == .preempted {
      let end = ends[i]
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
  mutating func sample(_ allocation: AllocatorView, at now: Instant) {
    let cluster = allocation.cluster
    let frameworks = allocation.frameworks
    let fairShares = allocation.fairDivision()
    let total = cluster.total
    let backlogs = allocation.backlogsByRole
    var roles: [String: SharePair] = [:]
    for name in cluster.state.frameworks.roleNames {
      let usage = frameworks.usage(ofRole: name, in: cluster) - backlogs[name, default: .zero]
      roles[name] = SharePair(
        share: min(1, usage.dominantShare(of: total)),
        fairShare: fairShares.roles[name] ?? 0
      )
    }
    roleShares.recordShares(roles, at: now)
    var shares: [String: SharePair] = [:]
    for number in cluster.state.frameworks.live {
      let row = cluster.state.frameworks[number]
      let used = number == .batch ? allocation.useOfQueue : row.used
      let share = (used + frameworks[number].offered).dominantShare(of: total)
      shares[row.info.qualifiedID.text] = SharePair(
        share: min(1, share),
        fairShare: fairShares.frameworks[number] ?? 0
      )
    }
    frameworkShares.recordShares(shares, at: now)
    userShares.recordShares(allocation.competingUsers(fairShares).mapValues { $0.now }, at: now)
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

extension AllocatorView {
  /// The users whose tasks hold resources or wait for their turn.
  func competingUsers(_ fairShares: FairShares) -> [String: UserView] {
    let users = cluster.state.jobs.users
    let total = cluster.total
    let competing = users.all.filter {
      users[$0].used != .zero || users[$0].pendingCount > 0 && queue.ready.hasOwnQueue($0)
    }
    let waitingPart = waitingFraction
    return competing.reduce(into: [:]) { views, user in
      // Tasks in backlogs are charged, but hold nothing yet.
      let used = users[user].jobUses.reduce(cluster.chargedUse(of: user)) {
        $0 - $1.unstarted.scaled(by: waitingPart)
      }
      let pair = SharePair(
        share: min(1, used.dominantShare(of: total)),
        fairShare: fairShares.users[user] ?? 0
      )
      views[users[user].name] = UserView(name: users[user].name, used: used, now: pair)
    }
  }
}
