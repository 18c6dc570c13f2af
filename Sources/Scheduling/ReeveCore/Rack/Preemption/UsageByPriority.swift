import ReeveModel

/// Number of attempts that hold resources, by role and priority.
///
/// The counts are updated with each start and end, so that offers needn't recompute them.
package struct UsageByPriority: Equatable, Sendable {
  /// Sorted by role, then priority. There is usually one row.
  private var rows: [PriorityUsage] = []

  private struct PriorityUsage: Equatable, Sendable {
    var role: RoleNumber
    var priority: Int32
    var count = 0
  }

  package init() {}

  mutating func add(_ row: RackAttempts.Attempt) {
    guard row.holds else { return }
    let i = index(of: row)
    if i == rows.count || !isFor(row, i) {
      rows.insert(PriorityUsage(role: row.role, priority: row.priority), at: i)
    }
    rows[i].count += 1
  }

  mutating func remove(_ row: RackAttempts.Attempt) {
    guard row.holds else { return }
    let i = index(of: row)
    rows[i].count -= 1
    if rows[i].count == 0 { rows.remove(at: i) }
  }

  private func index(of row: RackAttempts.Attempt) -> Int {
    rows.partitioningIndex { ($0.role, $0.priority) >= (row.role, row.priority) }
  }

  private func isFor(_ row: RackAttempts.Attempt, _ reservationIndex: Int) -> Bool {
    rows[reservationIndex].role == row.role && rows[reservationIndex].priority == row.priority
  }

  /// The lowest priority of each role.
  var lowest: [RackOffer.RolePriority] {
    rows.reduce(into: []) { collected, row in
      if collected.last?.role != row.role {
        collected.append(RackOffer.RolePriority(role: row.role, priority: row.priority))
      }
    }
  }
}
