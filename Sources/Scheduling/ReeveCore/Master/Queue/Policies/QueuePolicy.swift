package import ReeveModel

/// Sorts ready tasks. Racks choose the nodes.
///
/// The order is strict, and a task's position doesn't depend on when it enters the queue. Retried tasks
/// return to their old position. If the first task doesn't fit, later ones may pass it.
package protocol QueuePolicy: Sendable {
  static var order: QueueOrder { get }
  /// Rank of a task. Lower ranks go first, and `ReadyQueue` decides between equal ones.
  ///
  /// The result must depend only on `task`.
  func rank(of task: Candidate) -> Double
  /// Parts of a task's rank, for explanations. Tasks with more points go first.
  ///
  /// `share` is the user's share relative to the user's weight.
  func terms(of task: Candidate, at now: WallTime, share: Double) -> [Explanation.PriorityPart]
  /// Rank penalty for a user with 100 % share. 0: shares don't change ranks.
  var fallback: Double { get }
  /// Whether new estimates of run times move queued tasks.
  var looksAtEstimates: Bool { get }
}

extension QueuePolicy {
  package func terms(of task: Candidate, at now: WallTime, share: Double) -> [Explanation.PriorityPart] { [] }
  package var fallback: Double { 0 }
  package var looksAtEstimates: Bool { false }
}

/// Properties of a ready task that policies can compare.
package struct Candidate: Sendable {
  package var priority: Int32
  package var submitted: WallTime
  package var resources: Resources
  /// Estimated run time. `nil`: unknown.
  package var estimate: TimeSpan?
  package var deadline: WallTime?
  /// Labels of the task and of its job, both sorted by name.
  package var labels: [TaskTemplate.Variable]
  package var jobLabels: [TaskTemplate.Variable]

  package init(
    priority: Int32 = 0,
    submitted: WallTime = .none,
    resources: Resources = .zero,
    estimate: TimeSpan? = nil,
    deadline: WallTime? = nil,
    labels: [TaskTemplate.Variable] = [],
    jobLabels: [TaskTemplate.Variable] = []
  ) {
    self.priority = priority
    self.submitted = submitted
    self.resources = resources
    self.estimate = estimate
    self.deadline = deadline
    self.labels = labels
    self.jobLabels = jobLabels
  }

  /// Value of a label. Labels of the task take precedence over those of its job.
  func label(_ name: String) -> String? {
    for labels in [labels, jobLabels] {
      let labelIndex = labels.partitioningIndex { $0.name >= name }
      if labelIndex < labels.count, labels[labelIndex].name == name { return labels[labelIndex].value }
    }
    return nil
  }
}

/// First come, first served.
package struct FirstComeFirstServed: QueuePolicy {
  package static let order = QueueOrder.fcfs
  package init() {}
  package func rank(of task: Candidate) -> Double { 0 }
}

/// Shortest estimated run time first. Tasks without an estimate come last, and equal ones are first come,
/// first served.
package struct ShortestFirst: QueuePolicy {
  package static let order = QueueOrder.sjf
  package init() {}
  package func rank(of task: Candidate) -> Double {
    task.estimate.map { Double($0.microseconds) } ?? .infinity
  }
  package func terms(of task: Candidate, at now: WallTime, share: Double) -> [Explanation.PriorityPart] {
    task.estimate.map { [Explanation.PriorityPart(name: "seconds", value: $0.seconds, weight: -1)] } ?? []
  }
  package var looksAtEstimates: Bool { true }
}

/// User with the smallest share first. Tasks of one user are first come, first served.
///
/// The share is the dominant share of the cluster, divided by the user's weight. Source: A. Ghodsi et al.,
/// "Dominant Resource Fairness", NSDI 2011.
package struct FairestFirst: QueuePolicy {
  package static let order = QueueOrder.fair
  package init() {}
  package func rank(of task: Candidate) -> Double { 0 }
  package func terms(of task: Candidate, at now: WallTime, share: Double) -> [Explanation.PriorityPart] {
    [Explanation.PriorityPart(name: PriorityCriteria.Factor.fairShare.word, value: 1 - share, weight: 1)]
  }
}

extension PolicySetting {
  package var policy: any QueuePolicy {
    switch order {
    case .fcfs: FirstComeFirstServed()
    case .priority: PriorityPolicy(criteria)
    case .sjf: ShortestFirst()
    case .fair: FairestFirst()
    }
  }
}
