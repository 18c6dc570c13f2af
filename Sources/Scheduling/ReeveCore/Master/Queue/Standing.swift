import ReeveModel

/// The use of a role, or of a user in a role, now and lately.
struct Standing: Sendable {
  var weight = 1.0
  /// The resources that count for the order.
  var used = ResourceSet.zero
  /// The dominant share of `used`, divided by the weight.
  var share = 0.0
  /// The part of `share` that is short tasks in backlogs. These only replace tasks of the same owner.
  var backlog = 0.0
  /// The share without `backlog`, integrated over the time in which tasks have waited, in seconds.
  private(set) var service = 0.0
  var isWaiting = false

  /// Service fades within about this time. That is long enough for large tasks of several hours to take turns.
  private static let memorySeconds = 86_400.0

  mutating func reset(weight: Double) {
    self.weight = weight
    used = .zero
    share = 0
    backlog = 0
  }

  mutating func add(_ resources: ResourceSet, of total: ResourceSet) {
    used += resources
    share = used.dominantShare(of: total) / weight
  }

  fileprivate mutating func subtract(_ resources: ResourceSet, backlog part: Double, of total: ResourceSet) {
    used -= resources
    share = used.dominantShare(of: total) / weight
    backlog = max(0, backlog - part)
  }

  mutating func addService(for seconds: Double) {
    service = (service + max(0, share - backlog) * seconds) / (1 + seconds / Self.memorySeconds)
  }

  /// Gives no credit for a time without demand. `least` is the least service of those who wait. `nil`: none do.
  mutating func keepUp(with least: Double?) { service = least.map { max($0, service) } ?? 0 }
}

/// The use of a role. When its next task needs no GPU, only its other tasks without GPUs count.
///
/// A role gets idle GPUs whatever its share is. If they counted, one user's GPUs would starve the role's other users.
/// See Bhattacharya et al., "Hierarchical Scheduling for Diverse Datacenter Workloads", SoCC 2013.
struct RoleStanding: Sendable {
  private var all = Standing()
  private var withoutGPUs = Standing()

  subscript(forGPUs needsGPUs: Bool) -> Standing {
    get { needsGPUs ? all : withoutGPUs }
    set { if needsGPUs { all = newValue } else { withoutGPUs = newValue } }
  }

  /// The least service with which tasks wait. `nil`: none do.
  var waitingService: Double? {
    guard withoutGPUs.isWaiting else { return all.isWaiting ? all.service : nil }
    return withoutGPUs.service
  }

  mutating func changeBoth(_ body: (inout Standing) -> Void) {
    body(&all)
    body(&withoutGPUs)
  }

  /// Counts tasks of which either all have GPUs, or none.
  ///
  /// GPUs cover at most the same part of the other resources. Otherwise a tiny fraction of one would hide any task.
  mutating func add(_ resources: ResourceSet, of total: ResourceSet, to part: inout RoleUse) {
    var uncovered = resources
    if resources.hasGPUs, total.hasGPUs {
      let gpus = Double(resources[CustomResourceAmount.gpuName]) / Double(total[CustomResourceAmount.gpuName])
      uncovered = ResourceSet((resources.standard - total.standard.scaled(by: gpus)).orZero)
    }
    all.add(resources, of: total)
    withoutGPUs.add(uncovered, of: total)
    part.all += resources
    part.withoutGPUs += uncovered
  }

  mutating func addBacklog(_ share: Double, hasGPUs: Bool, to part: inout RoleUse) {
    let backlog = share / all.weight
    all.backlog += backlog
    part.backlog.all += backlog
    guard !hasGPUs else { return }
    withoutGPUs.backlog += backlog
    part.backlog.withoutGPUs += backlog
  }

  mutating func subtract(_ part: RoleUse, of total: ResourceSet) {
    all.subtract(part.all, backlog: part.backlog.all, of: total)
    withoutGPUs.subtract(part.withoutGPUs, backlog: part.backlog.withoutGPUs, of: total)
  }
}

/// The amounts that one account has added to its role, so that it can be weighed again alone.
struct RoleUse: Sendable {
  var committed = ResourceSet.zero
  fileprivate(set) var all = ResourceSet.zero
  fileprivate var withoutGPUs = ResourceSet.zero
  fileprivate var backlog = (all: 0.0, withoutGPUs: 0.0)
}

extension ResourceSet {
  var hasGPUs: Bool { !custom.isEmpty && self[CustomResourceAmount.gpuName] > 0 }
}

extension Int {
  /// The number of whole steps in a distance. Steps without a length fit any number of times.
  init(steps step: Double, in distance: Double) {
    self = step > 0 && distance / step < 1e9 ? Int(Swift.max(0, distance / step + 1e-6)) : 1_000_000_000
  }
}
