import ReeveModel

/// Finds the tasks because of which others never ran. Neighbouring tasks of an array mostly share the answer.
struct FailureOrigins {
  private var job = JobNumber(0)
  private var entry = 0
  private var sharedFailedDependency: TaskView.FailedDependency?
  /// Ranges and edges that may still be examined. It keeps long chains and large arrays from delaying others.
  private var scanBudget = Self.examinedMax

  private static let examinedMax = 10_000

  /// A task by its index in a job.
  private struct Member {
    var job: JobNumber
    var taskIndex: Int
  }

  /// Follows the dependencies of a task that never ran to the first one that ended by itself.
  /// - Returns: `nil` if the search takes too long.
  mutating func origin(of taskIndex: Int, in job: JobNumber, _ state: ClusterState) -> TaskView
    .FailedDependency?
  {
    let entry = state.jobs[job].layout.entry(at: taskIndex)
    if job == self.job, entry == self.entry { return sharedFailedDependency }
    var failedMember: Member?
    var next: Member? = Member(job: job, taskIndex: taskIndex)
    while let member = next {
      next = failure(before: member, state)
      failedMember = next ?? failedMember
      guard let next, state.jobs[next.job].unstartedEnds[next.taskIndex]?.reason == .dependencyFailed else {
        break
      }
    }
    let origin = failedMember.map { Self.describe($0, for: job, state) }
    let hasEach = !state.jobs[job].eachDependencies(ofEntry: entry).isEmpty
    if !hasEach {
      self.job = job
      self.entry = entry
      sharedFailedDependency = origin
    }
    return origin
  }

  /// The first failed or cancelled task that a task depends on. `nil`: none, or the search takes too long.
  private mutating func failure(before member: Member, _ state: ClusterState) -> Member? {
    guard scanBudget > 0 else { return nil }
    let dependencies = state.targets(of: member.taskIndex, in: member.job)
    // Listing an edge costs far less than examining it.
    defer { scanBudget -= dependencies.count / 64 }
    for dependency in dependencies {
      scanBudget -= 1
      guard scanBudget > 0 else { return nil }
      guard state.verdict(dependency.condition, by: dependency.target) == .dependencyFailed else { continue }
      if let failure = failure(in: dependency.target, state) { return failure }
    }
    return nil
  }

  private mutating func failure(in target: ExternalTarget, _ state: ClusterState) -> Member? {
    let parts = target.isWhole ? state.jobs.parts(of: target.job) : [target.job]
    for part in parts {
      var remainingIndices = target.isWhole ? 0..<state.jobs[part].count : target.indices
      while !remainingIndices.isEmpty {
        scanBudget -= 1
        guard scanBudget > 0 else { return nil }
        let run = state.jobs[part].states.run(in: remainingIndices)
        if run.state == .failed || run.state == .cancelled {
          return Member(job: part, taskIndex: run.indices.lowerBound)
        }
        remainingIndices = run.indices.upperBound..<remainingIndices.upperBound
      }
    }
    return nil
  }

  private static func describe(
    _ member: Member,
    for job: JobNumber,
    _ state: ClusterState
  ) -> TaskView.FailedDependency {
    let task = state.jobs[member.job].task(member.taskIndex)
    let isOwn = state.jobs[member.job].head == state.jobs[job].head
    return TaskView.FailedDependency(
      number: task,
      name: isOwn ? state.jobs[member.job].name(at: member.taskIndex) : state.fullName(of: task),
      state: state.jobs[member.job].states[member.taskIndex],
      reason: state.jobs[member.job].unstartedEnds[member.taskIndex]?.reason ?? .none
    )
  }
}

extension ClusterState {
  typealias TaskDependency = (target: ExternalTarget, condition: DependencyKind.Condition, isEach: Bool)

  /// All tasks, arrays and jobs that a task depends on, without archived ones.
  func targets(of taskIndex: Int, in job: JobNumber) -> [TaskDependency] {
    let spec = jobs[job].spec
    let layout = jobs[job].layout
    let entry = layout.entry(at: taskIndex)
    let inner = spec.dependencyRange(entry).filter { !spec.dependencyKind($0).isEach }.map { edge in
      (
        target: ExternalTarget(layout.indices(ofEntry: Int(spec.dependencies[edge])), of: job),
        condition: spec.dependencyKind(edge).condition, isEach: false
      )
    }
    let elements = jobs[job].eachDependencies(ofEntry: entry).map {
      (target: jobs.target(of: taskIndex, along: $0), condition: $0.condition, isEach: true)
    }
    let outer = spec.outerRange(entry).filter { !spec.externalDependencies[$0].kind.isEach }.map {
      (
        target: jobs[job].externalTargets[$0], condition: spec.externalDependencies[$0].kind.condition,
        isEach: false
      )
    }
    let others: [TaskDependency] = elements + outer
    return inner + others.filter { jobs.has($0.target.job) }
  }
}
