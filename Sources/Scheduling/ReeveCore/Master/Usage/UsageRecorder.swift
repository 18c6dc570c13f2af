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
    let table = allocation.cluster.state.frameworks
    let use = CurrentUse(allocation)
    let fairShares = allocation.fairDivision()
    var roles: [String: SharePair] = [:]
    for name in table.roleNames {
      roles[name] = SharePair(share: use.share(ofRole: name), fairShare: fairShares.roles[name] ?? 0)
    }
    roleShares.recordShares(roles, at: now)
    var frameworks: [String: SharePair] = [:]
    for number in table.live {
      frameworks[table[number].info.qualifiedID.text] = SharePair(
        share: use.share(ofFramework: number),
        fairShare: fairShares.frameworks[number] ?? 0
      )
    }
    frameworkShares.recordShares(frameworks, at: now)
    userShares.recordShares(allocation.competingUsers(use, fairShares).mapValues { $0.now }, at: now)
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
  func competingUsers(_ use: CurrentUse, _ fairShares: FairShares) -> [String: UserView] {
    let users = cluster.state.jobs.users
    let competing = users.all.filter {
      users[$0].used != .zero || users[$0].pendingCount > 0 && queue.ready.hasOwnQueue($0)
    }
    return competing.reduce(into: [:]) { views, user in
      let used = use.used(byUser: user)
      let pair = SharePair(share: use.share(of: used), fairShare: fairShares.users[user] ?? 0)
      views[users[user].name] = UserView(name: users[user].name, used: used, now: pair)
    }
  }
}
