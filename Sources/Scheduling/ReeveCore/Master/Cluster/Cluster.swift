import ReeveModel

/// The journaled state, the sessions of racks, and the numbers that racks know instead of names.
struct Cluster: Sendable {
  private(set) var state: ClusterState
  var racks = RackSessions()
  var nodes = OfferedNodes()
  var occupancy = NodeOccupancy()
  var shapes = ShapeTable()
  var templateInterner = TemplateInterner()
  var pastUsage = PastUsage()
  var archive = ArchiveTracker()

  init(restoring state: ClusterState) { self.state = state }

  /// Makes a copy of the cluster show other jobs on the same nodes. Only queries may use it then.
  mutating func replaceJobs(by other: ClusterState) {
    var other = other
    other.registry = state.registry
    other.pools = state.pools
    state = other
  }

  /// Changes `state`. Only `MasterCore` calls this, because it also journals the entry.
  mutating func apply(_ entry: JournalEntry, queued: inout [TaskRange]) {
    state.apply(entry, queued: &queued)
  }
}

// Look-ups that need both the state and the racks' reports.
extension Cluster {
  /// Whether the node has registered with its rack.
  func isUp(_ node: NodeNumber) -> Bool { racks[state.registry[node].rack].nodes[node]?.state == .up }

  /// Whether some nodes are enough for one task of a shape.
  func suffice(_ candidates: NodeBitset, for shape: ShapeNumber) -> Bool {
    guard shapes.isGang(shape) else { return !candidates.isEmpty }
    guard shapes[shape].sameRack else { return candidates.count >= shapes[shape].nodes }
    return !nodes.domains(of: candidates.members(), for: shapes[shape]).isEmpty
  }

  /// The number of the template that is sent to racks. Equal templates of an open job share one.
  mutating func sharedTemplate(_ jobTemplate: TemplateNumber, of job: JobNumber) -> TemplateNumber {
    guard state.jobs[job].isOfOpenJob else { return jobTemplate }
    return templateInterner.shared(jobTemplate, state.templates[jobTemplate.index], of: state.jobs[job].head)
  }

  /// Whether a rack is expected back soon, as after a change of the leader. A search would miss its files.
  func awaitsRack(within timeout: TimeSpan, at now: Instant) -> Bool {
    racks.rows.contains { rack in
      !rack.isSynchronized && rack.disconnectedSince.map { now < $0 + timeout } ?? true
    }
  }

  func chargedAmounts(of task: TaskNumber) -> ResourceSet {
    chargedAmounts(of: state.template(of: task), in: state.jobs.job(of: task))
  }

  /// Whether a task can't start until an operator changes the settings of its user.
  func isStuckAtLimit(_ task: TaskNumber) -> Bool {
    guard state.limits.hasQuotas else { return false }
    let user = state.jobs[state.jobs.job(of: task)].spec.user
    return state.limits[user].isDisabled
      || state.limits.quota(of: user)?.count(of: limitedAmounts(of: task), usage: .zero) == 0
  }
}
