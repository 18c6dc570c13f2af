import ReeveModel

/// The memory into which attempts can still grow without a master. It counts towards limits, but not towards shares.
struct MemoryHeadroom: Equatable, Sendable {
  private var bytesByUser: [String: Int64] = [:]
  private var bytesByRole: [String: Int64] = [:]

  subscript(user user: String) -> ResourceSet { ResourceSet(Resources(memory: bytesByUser[user] ?? 0)) }
  subscript(role role: String) -> ResourceSet { ResourceSet(Resources(memory: bytesByRole[role] ?? 0)) }

  mutating func add(_ bytes: Int64, user: String, role: String) {
    bytesByUser[user, default: 0] += bytes
    bytesByRole[role, default: 0] += bytes
    if bytesByUser[user] == 0 { bytesByUser[user] = nil }
    if bytesByRole[role] == 0 { bytesByRole[role] = nil }
  }
}

extension ResourceSet {
  /// These amounts with at least `memory` bytes.
  func grown(to memory: Int64) -> ResourceSet {
    var grown = self
    grown.standard.memory = Swift.max(standard.memory, memory)
    return grown
  }
}

// The sizes of attempts that differ from their requests.
extension ClusterState {
  mutating func apply(_ change: LimitChange) {
    if case .size(let task, let size) = change {
      guard let attempt = active[task] else { return }
      count(attempt, with: size.resources, insteadOf: resources(of: task, attempt).standard)
    }
    limits.apply(change)
  }

  /// The resources that an attempt holds now, on all its nodes.
  func resources(of task: TaskNumber, _ attempt: ActiveTask) -> ResourceSet {
    var resources = holdings[attempt.template.index].resources
    if let size = limits.sizes[task] { resources.standard = size.resources }
    return resources
  }

  /// The resources that a new size of an attempt adds to its limits.
  func growth(of task: TaskNumber, _ attempt: ActiveTask, to size: Resources) -> Resources {
    let counted = resources(of: task, attempt).grown(to: holdings[attempt.template.index].memoryMax)
    return (size - counted.standard).orZero
  }

  /// Makes an attempt that is over count with its request again.
  mutating func removeSize(of task: TaskNumber, _ attempt: ActiveTask) {
    guard let size = limits.sizes.removeValue(forKey: task) else { return }
    count(attempt, with: holdings[attempt.template.index].resources.standard, insteadOf: size.resources)
  }

  /// Counts attempts that have their requested memory. A negative number subtracts.
  @inline(__always) mutating func countHeadroom(_ count: Int, of template: TemplateNumber, in job: JobNumber)
  {
    guard holdings[template.index].memoryMax > 0 else { return }
    let bytes = holdings[template.index].memoryMax - holdings[template.index].resources.standard.memory
    limits.headroom.add(max(0, bytes) * Int64(count), user: owner(of: job), role: role(ofJob: job))
  }

  private mutating func count(_ attempt: ActiveTask, with new: Resources, insteadOf old: Resources) {
    let holding = holdings[attempt.template.index]
    frameworks.add(new - old, hasGPUs: holding.resources.hasGPUs, to: jobs[attempt.job].framework)
    jobs.add(new - old, hasGPUs: holding.resources.hasGPUs, to: attempt.job)
    let headroom = max(0, holding.memoryMax - new.memory) - max(0, holding.memoryMax - old.memory)
    limits.headroom.add(headroom, user: owner(of: attempt.job), role: role(ofJob: attempt.job))
  }
}
