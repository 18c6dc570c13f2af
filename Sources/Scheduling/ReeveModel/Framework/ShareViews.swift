/// The actual share of a role or user, and its fair share.
package struct SharePair: Hashable, Sendable {
  /// The dominant share.
  package var share: Double
  package var fairShare: Double

  package init(share: Double = 0, fairShare: Double = 0) {
    self.share = share
    self.fairShare = fairShare
  }
}

/// The shares over time, since the master became the leader.
package struct ShareHistory: Hashable, Sendable {
  /// Mean of the last hour.
  package var mean: SharePair
  /// Means of each minute of the last hour, oldest first.
  package var minutes: [SharePair]

  package init(mean: SharePair = SharePair(), minutes: [SharePair] = []) {
    self.mean = mean
    self.minutes = minutes
  }
}

/// The smallest request of a role below its fair share that fits on no rack.
package struct BlockedShape: Hashable, Sendable {
  package var framework: JobID
  package var resources: ResourceSet

  package init(framework: JobID, resources: ResourceSet) {
    self.framework = framework
    self.resources = resources
  }
}

/// Work lost by preemption.
package struct WastedWork: Hashable, Sendable {
  /// Number of preempted attempts.
  package var preempted: Int
  /// Cores × microseconds.
  package var coreTime: TimeSpan

  package init(preempted: Int = 0, coreTime: TimeSpan = .zero) {
    self.preempted = preempted
    self.coreTime = coreTime
  }
}

/// A user with their shares, as shown to all users.
package struct UserView: Hashable, Sendable {
  package var name: String
  package var used: ResourceSet
  package var now: SharePair
  package var history: ShareHistory
  /// The limits that apply, including defaults.
  package var limits = UserLimits()
  package var isDisabled = false
  package var pendingTasks = 0
  package var storedBytes = 0

  package init(name: String, used: ResourceSet, now: SharePair, history: ShareHistory = ShareHistory()) {
    self.name = name
    self.used = used
    self.now = now
    self.history = history
  }
}
