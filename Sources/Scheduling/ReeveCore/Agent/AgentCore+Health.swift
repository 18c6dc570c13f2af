import ReeveModel

// Health and use of the node.
extension AgentCore {
  mutating func checked(_ check: HealthCheck, _ problem: String?) {
    if record.recordCheck(check, problem: problem, settings) { healthChanged() }
    if check == .probe, !record.maintenance.hasBegun { checked(.maintenance, nil) }
  }

  /// Reports the health. If the node is unhealthy, waiting launches return to the rack.
  mutating func healthChanged() {
    outbox.enqueue(health)
    guard !health.isHealthy else { return }
    for name in queue.takeAll() { outbox.refuse(name) }
    unprepareAll()
  }

  mutating func used(_ usage: NodeUse) {
    guard rack.isSynchronized, rack.reportedUse.map({ usage.isWorthReporting(after: $0) }) ?? true else {
      return
    }
    rack.reportedUse = usage
    outbox.enqueue(usage)
  }
}
