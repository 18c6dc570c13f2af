package import Metrics

/// The metrics of a cluster's processes, by their names in Prometheus.
package enum Metric: String, Sendable, CaseIterable {
  // The leader.
  case tasks = "reeve_tasks"
  case jobs = "reeve_jobs"
  case nodes = "reeve_nodes"
  case racks = "reeve_racks"
  case cpus = "reeve_cpus"
  case memory = "reeve_memory_bytes"
  case disk = "reeve_disk_bytes"
  case assigned = "reeve_attempts_assigned_total"
  case started = "reeve_attempts_started_total"
  case ended = "reeve_tasks_ended_total"
  case retried = "reeve_attempts_retried_total"
  case offers = "reeve_offers_total"
  case journal = "reeve_journal_seconds"
  case journalBytes = "reeve_journal_bytes_total"
  case behind = "reeve_master_behind"
  case listeners = "reeve_event_listeners"
  // All roles.
  case decisions = "reeve_decision_seconds"
  case refused = "reeve_sessions_refused_total"
  // Rack schedulers and agents.
  case launches = "reeve_launches_total"
  // Agents.
  case nodeCPUs = "reeve_node_cpus_used"
  case nodeMemory = "reeve_node_memory_used_bytes"
  case nodeDisk = "reeve_node_disk_free_bytes"
  case nodeLoad = "reeve_node_load"

  package var help: String {
    switch self {
    case .tasks: "Tasks of all jobs, by phase."
    case .jobs: "Jobs, open and ended."
    case .nodes: "Nodes: up are those that take tasks."
    case .racks: "Racks, by whether their rack scheduler is there."
    case .cpus: "Cores of the nodes that take tasks."
    case .memory: "Memory of the nodes that take tasks."
    case .disk: "Disk of the nodes that take tasks."
    case .assigned: "Attempts that were given to racks."
    case .started: "Attempts that have started."
    case .ended: "Tasks that have ended, by reason; completed is that they have done so well."
    case .retried: "Attempts after which their task was tried again, by reason."
    case .offers: "Offers to frameworks."
    case .journal: "How long it took to make the records of one turn durable."
    case .journalBytes: "Bytes of records, before they are packed."
    case .behind: "Turns that a master which stands by does not have yet."
    case .listeners: "Streams of events that are open."
    case .decisions: "How long turns of a core took: all that is decided is decided in them."
    case .refused:
      "Sessions that were ended because another has taken their place: what they said was not obeyed."
    case .launches: "Tasks that were sent on to be started."
    case .nodeCPUs: "Cores of the node that are busy, with whatever."
    case .nodeMemory: "Memory of the node that is in use, by whatever."
    case .nodeDisk: "Disk that is free where the node keeps its data."
    case .nodeLoad: "Threads of the node that run or wait to, over a minute."
    }
  }

  package var counter: Counter { Counter(label: rawValue, dimensions: [], factory: MetricsRegistry.own) }
  package var timer: Metrics.Timer {
    Metrics.Timer(label: rawValue, dimensions: [], factory: MetricsRegistry.own)
  }
  package var meter: Meter { Meter(label: rawValue, dimensions: [], factory: MetricsRegistry.own) }
}
