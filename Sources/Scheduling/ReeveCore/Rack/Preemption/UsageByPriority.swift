import ReeveModel

/// Resources held by attempts, by role and priority.
///
/// The sums are updated with each start and end, so that offers needn't recompute them.
package struct UsageByPriority: Equatable, Sendable {
  /// Sorted by role, then priority. There is usually one row.
  private var rows: [PriorityUsage] = []

  private struct PriorityUsage: Equatable, Sendable {
    var role: RoleNumber
    var priority: Int32
    var resources = Resources.zero
    var count = 0
  }

  package init() {}

  mutating func add(_ row: RackAttempts.RackAttempt) {
    guard row.holds else { return }
    let i = index(of: row)
    if i == rows.count || !isFor(row, i) {
      rows.insert(PriorityUsage(role: row.role, priority: row.priority), at: i)
    }
    rows[i].resources += row.resources
    rows[i].count += 1
  }

  mutating func remove(_ row: RackAttempts.RackAttempt) {
    guard row.holds else { return }
    let i = index(of: row)
    rows[i].resources -= row.resources
    rows[i].count -= 1
    if rows[i].count == 0 { rows.remove(at: i) }
  }

  private func index(of row: RackAttempts.RackAttempt) -> Int {
    rows.partitioningIndex { ($0.role, $0.priority) >= (row.role, row.priority) }
  }

  private func isFor(_ row: RackAttempts.RackAttempt, _ i: Int) -> Bool {
    rows[i].role == row.role && rows[i].priority == row.priority
  }

  /// The lowest priorities of each role, up to `reportedMax`.
  ///
  /// Higher ones are omitted to keep messages small, because they are preempted last.
  var lowest: [PriorityUse] {
    var found: [PriorityUse] = []
    var (role, count) = (RoleNumber(0), 0)
    for row in rows {
      count = found.isEmpty || row.role != role ? 1 : count + 1
      role = row.role
      guard count <= Self.reportedMax else { continue }
      found.append(PriorityUse(role: row.role, priority: row.priority, resources: row.resources))
    }
    return found
  }

  private static let reportedMax = 8
}
