package import ReeveAPI
package import ReeveModel

/// The messages of `reeve up` for people, as lines.
package enum LocalClusterNotice {
  /// More names would hide the hint below them.
  private static let namesMax = 5

  /// Says that the cluster is ready, and how to use and stop it.
  /// - Parameters:
  ///   - nodes: the number of nodes.
  ///   - racks: the number of racks.
  ///   - resources: the resources of all nodes together.
  ///   - page: the address of the web page. Empty: unknown.
  ///   - isVirtual: whether the nodes only simulate tasks.
  ///   - stopsTasks: whether running tasks stop with the cluster.
  ///   - stop: the keys or the command that stop the cluster.
  /// - Returns: a summary, and a line for each next step.
  package static func ready(
    nodes: Int,
    racks: Int,
    resources: Resources,
    page: String,
    isVirtual: Bool = false,
    stopsTasks: Bool = false,
    stop: String = "Ctrl-C"
  ) -> [String] {
    let nodesText = Amounts.count(nodes, "node") + (racks > 1 ? " in \(Amounts.count(racks, "rack"))" : "")
    let cpus = Amounts.cpuCount(resources.cpuMillis)
    let memory = "\(Amounts.size(resources.memory)) memory"
    let disk = "\(Amounts.size(resources.disk)) disk"
    let tasks = isVirtual ? "" : stopsTasks ? " (running tasks stop, too)" : " (running tasks continue)"
    let size = nodes == 0 ? nodesText : "\(nodesText) with \(cpus), \(memory), \(disk)"
    let first =
      nodes == 0
      ? "  Add machines:       reeve nodes invite, or reeve pools set"
      : "  Run a command:      reeve run -- echo hello"
    return ["reeve: the cluster is ready: \(size)"] + (isVirtual ? [] : [first])
      + ["  Open the web page:  reeve ui" + (page.isEmpty ? "" : " (http://\(page))")]
      + ["  Stop the cluster:   \(stop)\(tasks)"]
  }

  /// The line for a cluster that runs without root.
  package static let oneAccount =
    "reeve: without root, all tasks run as your user and aren't protected from each other"

  /// The lines for a cluster that runs under the systemd of a user who doesn't linger.
  package static let endsAtLogout = [
    "reeve: the cluster and its tasks stop when you log out",
    "hint: to keep them running, run `loginctl enable-linger`",
  ]

  /// Says which limits of tasks the nodes can't enforce, and the reason in their words. Empty: none.
  package static func missingLimits(of nodes: [Reeve_Api_V1_Node], reason: String?, isRoot: Bool) -> [String]
  {
    let values = nodes.compactMap { $0.attributes[Enforcement.attribute] }
    let missing = Set(values.flatMap(Enforcement.missing))
    let names = Enforcement.limits.filter(missing.contains).map { $0 == .cpus ? "CPUs" : $0.rawValue }
    guard !names.isEmpty else { return [] }
    let first = names.dropLast().joined(separator: ", ")
    let list = (first.isEmpty ? "" : "\(first) and ") + (names.last ?? "")
    let reasonSuffix = reason.map { ": \($0)" } ?? ""
    return ["reeve: can't limit the \(list) of tasks\(reasonSuffix)"]
      + (names.contains("memory")
        ? ["  Memory is measured instead. Tasks that use too much are killed."] : [])
      + (isRoot ? [] : ["hint: nodes can limit tasks if Reeve runs as root, for example as a service"])
  }

  /// Names the nodes that are up and take no tasks, with the reason.
  package static func unhealthy(_ nodes: [Reeve_Api_V1_Node]) -> [String] {
    nodes.filter { !$0.problem.isEmpty && $0.state != .failing && $0.state != .up }.prefix(namesMax).map {
      "reeve: \($0.name) gets no tasks: \($0.problem)"
    }
  }

  /// Says which tasks outlive the cluster, or that they are stopped now. Empty: no task is running.
  package static func end(runningTasks tasks: [String], stopsTasks: Bool) -> [String] {
    guard !tasks.isEmpty else { return [] }
    let overflowText = tasks.count > namesMax ? " and \(Amounts.count(tasks.count - namesMax)) more" : ""
    let names = tasks.prefix(namesMax).map(selector(of:)).joined(separator: ", ") + overflowText
    let count = Amounts.count(tasks.count, "task")
    guard !stopsTasks else {
      return [
        "reeve: stopping \(count): \(names)",
        "hint: the next `reeve up` requeues tasks that may run again; those with `--on-node-loss fail` fail",
      ]
    }
    return [
      "reeve: the cluster has stopped, and \(count) continue\(tasks.count == 1 ? "s" : ""): \(names)",
      "hint: the next `reeve up` takes \(pronoun(tasks)) over, and `reeve down --stop-tasks` stops \(pronoun(tasks))",
    ]
  }

  /// Replaces the file ID in `JOB/TASK` by the job's ID, unless it lacks a part of that. Commands accept both.
  private static func selector(of task: String) -> String {
    let id = JobID(String(task.prefix { $0 != "/" }))
    return (id.completeStem ?? id.text) + task.drop { $0 != "/" }
  }

  private static func pronoun(_ tasks: [String]) -> String { tasks.count == 1 ? "it" : "them" }
}
