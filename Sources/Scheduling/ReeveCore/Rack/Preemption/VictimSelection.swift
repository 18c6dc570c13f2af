package import ReeveModel

/// Chooses the attempts to preempt on a node so that the least work is lost.
///
/// This is a multidimensional knapsack problem, so three greedy orders are compared. After each, the attempts
/// that turn out to be unnecessary are removed, starting with the most work. The first order is the usual
/// one: the lowest priority first, then the latest launch. The result is never worse than that.
package struct VictimSelection: Sendable {
  /// An attempt that can be preempted.
  package struct Preemptible: Sendable {
    /// Identifies the attempt for the caller.
    package var index: Int
    package var role: RoleNumber
    package var priority: Int32
    package var resources: Resources
    /// Lost work since the start, in core-microseconds. An attempt without CPU counts as 0.001 cores.
    package var work: Double
    /// Sequence number of the launch. Within a priority, later launches have higher numbers.
    package var sequence: UInt64

    package init(
      index: Int,
      role: RoleNumber,
      priority: Int32,
      resources: Resources,
      ranFor: TimeSpan,
      sequence: UInt64
    ) {
      self.index = index
      self.role = role
      self.priority = priority
      self.resources = resources
      work = Double(max(0, ranFor.microseconds)) * Double(max(1, resources.cpuMillis)) / 1_000
      self.sequence = sequence
    }
  }

  /// Amounts that can be taken from roles. Missing role: no limit.
  package typealias Limits = [RoleNumber: Resources]

  package private(set) var indices: [Int] = []
  package private(set) var work = 0.0
  private var priority = Int32.min

  /// Chooses among the candidates. `nil`: preempting all of them isn't enough.
  ///
  /// - Parameters:
  ///   - candidates: attempts that can be preempted.
  ///   - missing: resources that the node lacks. Zero or less: enough is free.
  ///   - limits: the largest amounts that can be taken from some roles.
  ///   - owners: attempts that must end in any case.
  package init?(
    among candidates: [Preemptible],
    for missing: Resources,
    within limits: Limits = [:],
    besides owners: [Preemptible] = []
  ) {
    var (left, missing) = (limits, missing)
    for owner in owners {
      missing -= owner.resources
      guard let most = left[owner.role] else { continue }
      guard owner.resources.fits(in: most) else { return nil }
      left[owner.role] = most - owner.resources
    }
    let orders: [(Preemptible, Preemptible) -> Bool] = [
      { ($0.priority, -Int64($0.sequence)) < ($1.priority, -Int64($1.sequence)) },
      { ($0.work, -Int64($0.sequence)) < ($1.work, -Int64($1.sequence)) },
      { a, b in
        let (x, y) = (a.price(for: missing), b.price(for: missing))
        return x == y ? a.sequence > b.sequence : x < y
      },
    ]
    var best: VictimSelection?
    for order in orders {
      guard let found = VictimSelection(greedily: candidates.sorted(by: order), missing, left) else {
        continue
      }
      if best.map({ found.isCheaper(than: $0) }) ?? true { best = found }
    }
    guard let best else { return nil }
    self = best
    indices += owners.map(\.index)
    work += owners.reduce(0) { $0 + $1.work }
    priority = owners.reduce(priority) { max($0, $1.priority) }
  }

  /// Takes candidates in order until enough is free, then removes those that aren't needed.
  private init?(greedily sorted: [Preemptible], _ missing: Resources, _ limits: Limits) {
    var (left, missing) = (limits, missing)
    var taken: [Preemptible] = []
    for candidate in sorted {
      guard missing.orZero != .zero else { break }
      // Attempts that free none of the missing resources would end for nothing.
      guard candidate.resources.relieves(missing) else { continue }
      if let most = left[candidate.role] {
        guard candidate.resources.fits(in: most) else { continue }
        left[candidate.role] = most - candidate.resources
      }
      taken.append(candidate)
      missing -= candidate.resources
    }
    guard missing.orZero == .zero else { return nil }
    for candidate in taken.sorted(by: { ($0.work, $0.priority) > ($1.work, $1.priority) }) {
      if (missing + candidate.resources).orZero == .zero {
        missing += candidate.resources
      } else {
        indices.append(candidate.index)
        work += candidate.work
        priority = max(priority, candidate.priority)
      }
    }
  }

  /// Compares the lost work, then the highest priority, then the number of attempts.
  func isCheaper(than other: VictimSelection) -> Bool {
    (work, Int64(priority), indices.count) < (other.work, Int64(other.priority), other.indices.count)
  }
}

extension VictimSelection.Preemptible {
  /// Lost work per share of the missing resources that the attempt frees.
  fileprivate func price(for missing: Resources) -> Double {
    func share(_ own: Int64, of missing: Int64) -> Double {
      missing > 0 ? min(1, Double(own) / Double(missing)) : 0
    }
    let gain =
      share(resources.cpuMillis, of: missing.cpuMillis) + share(resources.memory, of: missing.memory)
      + share(resources.disk, of: missing.disk)
    return gain > 0 ? work / gain : .infinity
  }
}

extension Resources {
  /// Whether these resources contain some of the missing ones.
  fileprivate func relieves(_ missing: Resources) -> Bool {
    cpuMillis > 0 && missing.cpuMillis > 0 || memory > 0 && missing.memory > 0 || disk > 0 && missing.disk > 0
  }
}
