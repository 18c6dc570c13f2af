package import Metrics

/// The metrics of a cluster's processes, by their names in Prometheus.
package enum Metric: String, Sendable, CaseIterable {
  // The leader.
  case tasks = "reeve_tasks"
  case jobs = "reeve_jobs"
  case nodes = "reeve_nodes"
  case racks = "reeve_racks"
  case cpus = "reeve_cpus"
  case gpus = "reeve_gpus"
  case memory = "reeve_memory_bytes"
  case disk = "reeve_disk_bytes"
  case assigned = "reeve_attempts_assigned_total"
  case started = "reeve_attempts_started_total"
  case ended = "reeve_tasks_ended_total"
  case retried = "reeve_attempts_retried_total"
  case inputStarts = "reeve_input_starts_total"
  case remoteBytes = "reeve_input_remote_bytes_total"
  case cpuUsage = "reeve_usage_cpu_seconds_total"
  case memoryUsage = "reeve_usage_memory_byte_seconds_total"
  case gpuUsage = "reeve_usage_gpu_seconds_total"
  case offers = "reeve_offers_total"
  case journal = "reeve_journal_seconds"
  case journalBytes = "reeve_journal_bytes_total"
  case behind = "reeve_master_behind"
  case impaired = "reeve_master_impaired"
  case listeners = "reeve_event_listeners"
  case waits = "reeve_task_wait_seconds"
  case rejected = "reeve_jobs_rejected_total"
  case storeFull = "reeve_store_full"
  // All masters.
  case leader = "reeve_master_leader"
  case term = "reeve_master_term"
  case store = "reeve_store_bytes"
  case backup = "reeve_backup_timestamp_seconds"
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
    case .tasks: "Number of tasks, by phase."
    case .jobs: "Number of jobs, by state."
    case .nodes: "Number of nodes, by state. Only nodes that are up get tasks."
    case .racks: "Number of racks, by whether their rack scheduler is connected."
    case .cpus: "CPUs of the nodes that are up."
    case .gpus: "GPUs of the nodes that are up."
    case .memory: "Memory of the nodes that are up, in bytes."
    case .disk: "Disk space of the nodes that are up, in bytes."
    case .assigned: "Attempts assigned to racks."
    case .started: "Attempts started."
    case .ended: "Tasks ended, by reason. Successful tasks have the reason completed."
    case .retried: "Attempts that were followed by a retry, by reason."
    case .inputStarts: "Ended attempts with inputs, by the source of most of their input bytes."
    case .remoteBytes: "Bytes of inputs fetched from other racks, S3 or the object storage."
    case .cpuUsage: "CPU seconds of ended attempts."
    case .memoryUsage: "Memory of ended attempts, multiplied by their run times."
    case .gpuUsage: "GPU seconds of ended attempts."
    case .offers: "Offers made to frameworks."
    case .journal: "Time to make one batch of journal entries durable, in seconds."
    case .journalBytes: "Bytes of journal entries before compression."
    case .behind: "Journal positions that a standby master is behind the leader."
    case .impaired: "1 if this part of a master is impaired."
    case .listeners: "Number of open event streams."
    case .waits: "Time from the submission of a task to its first start, in seconds."
    case .rejected: "Submissions rejected, by error code."
    case .storeFull: "1 if the leader accepts no jobs because its disk or etcd is nearly full."
    case .leader: "1 if this master is the leader, 0 if it is a standby."
    case .term: "Term of the latest leader that this master knows."
    case .store: "Space on the master's disk and in etcd, in bytes."
    case .backup: "Unix time of the last backup from this master's data directory, or 0."
    case .decisions: "Time that the scheduler takes for one batch of events, in seconds."
    case .refused:
      "Sessions closed because a newer session replaced them."
    case .launches: "Tasks forwarded to be started."
    case .nodeCPUs: "Busy CPUs of the node, including processes outside Reeve."
    case .nodeMemory: "Used memory of the node in bytes, including processes outside Reeve."
    case .nodeDisk: "Free disk space in the node's data directory, in bytes."
    case .nodeLoad: "Load average of the node over one minute."
    }
  }

  package var counter: Counter { Counter(label: rawValue, dimensions: [], factory: MetricsRegistry.shared) }
  package func counter(reason: String) -> Counter {
    Counter(label: rawValue, dimensions: [("reason", reason)], factory: MetricsRegistry.shared)
  }
  package var timer: Metrics.Timer {
    Metrics.Timer(label: rawValue, dimensions: [], factory: MetricsRegistry.shared)
  }
  package var meter: Meter { Meter(label: rawValue, dimensions: [], factory: MetricsRegistry.shared) }
}
