package import ReeveCore
package import ReeveModel

/// An attempt as it really ran on a node of a `VirtualCluster`.
package struct ObservedAttempt: Sendable {
  package let spawn: AgentEffect.Spawn
  /// The index of the node.
  package let node: Int
  package let start: TimeSpan
  /// The time after which the attempt ends by itself. `nil`: never.
  let runTime: TimeSpan?
  /// `nil`: the attempt still runs.
  package var end: TimeSpan?
  /// The reason of the kill. `.none`: the attempt wasn't killed.
  package var reason = FailureReason.none

  package var amounts: ResourceSet { spawn.template.shape.amounts }
}

/// A file that one node has fetched from another. Nodes are given by their indices.
package struct ObservedTransfer: Sendable {
  package let item: DataItem
  package let source: Int
  package let target: Int
}

extension [ObservedAttempt] {
  /// The mean over a period of the sum of `weight` over the running attempts.
  package func mean(during period: Range<TimeSpan>, of weight: (ObservedAttempt) -> Double) -> Double {
    guard !period.isEmpty else { return 0 }
    let sum = reduce(0.0) { sum, attempt in
      let end = Swift.min(attempt.end ?? period.upperBound, period.upperBound)
      let start = Swift.max(attempt.start, period.lowerBound)
      return end > start ? sum + (end.seconds - start.seconds) * weight(attempt) : sum
    }
    return sum / (period.upperBound.seconds - period.lowerBound.seconds)
  }
}

extension TaskTemplate {
  /// A task for a `VirtualCluster` that ends after `time`. `nil`: it never ends.
  package static func sleeping(_ time: TimeSpan?, cpus: Int = 1, gpuMillis: Int64 = 0) -> TaskTemplate {
    var template = TaskTemplate(command: ["sleep", time.map { "\($0.seconds)" } ?? "infinity"])
    template.resources.cpuMillis = Int64(cpus) * 1_000
    template.placement.units = .gpus(millis: gpuMillis)
    return template
  }
}

extension ObservedAttempt {
  /// The index of `JobSpec(index:user:of:)`.
  var jobIndex: Int? { Int(spawn.job.text.dropFirst()) }
}

extension JobSpec {
  /// Creates the job for a row of a trace. Its ID starts with a letter, because only the master assigns numbers.
  init(index: Int, user: String = "", of template: TaskTemplate) {
    self.init("j\(index)", user: user, of: template)
  }

  /// Creates a job with one array.
  package init(_ id: String, user: String = "", count: Int = 1, of template: TaskTemplate) {
    self.init(id: JobID(id), name: id, user: user)
    appendArray(count, of: template)
  }

  /// Adds an array with its own template.
  package mutating func appendArray(_ count: Int, of template: TaskTemplate) {
    let indices = TaskArray.IndexRun(first: 0, count: UInt32(count))
    arrays.append(TaskArray(entry: UInt32(entryCount), runs: [indices]))
    append(name: "t\(entryCount)", template: templates.count, arguments: [], after: [])
    templates.append(template)
  }
}

extension AgentEffect.Spawn {
  /// Whether the attempt runs the command of its task. In a gang, only the first member does.
  var runsCommand: Bool { (member?.rank ?? 0) == 0 }
}
