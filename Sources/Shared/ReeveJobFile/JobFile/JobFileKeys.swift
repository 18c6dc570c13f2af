/// The keys of a job.
package enum JobKey: String, CaseIterable {
  case id, name, labels, role, maxFailures, hold, allowPending, open, notify, params, defaults, tasks
}

/// The keys of `retries`, unless it is a number.
enum RetryKey: String, CaseIterable {
  case limit, delay, exitCodes, reasons
}

/// The keys of `memory`, unless it is an amount.
enum MemoryKey: String, CaseIterable {
  case request, max
}

/// The keys of `checkpoint`, unless it is a directory.
enum CheckpointKey: String, CaseIterable {
  case directory, every, warning
}

/// The keys of a dependency, unless it is a task's ID.
enum DependencyKey: String, CaseIterable {
  case task, job, when, each
}

/// The owner of the fields that are being read. Its path is created only for refusals.
enum FieldOwner {
  case defaults
  case task(Int)

  var path: String {
    switch self {
    case .defaults: "defaults"
    case .task(let index): "tasks[\(index)]"
    }
  }
}

/// A field of an owner, such as `tasks[4].memory`.
struct JobFileField {
  var owner: FieldOwner
  var key: TaskKey
  var path: String { "\(owner.path).\(key.rawValue)" }
}
