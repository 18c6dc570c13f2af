import Glibc
import ReeveAPI
package import ReeveConsole
package import ReeveJobFile
package import ReeveModel

// The one way from Slurm's options to a job, for `reeve submit`, `sbatch`, `srun` and `salloc`.
extension SlurmRequest {
  package var needsInventory: Bool { dependsOnNodes || self[.account] != nil }
  var dependsOnNodes: Bool {
    self[.nodelist] != nil || self[.exclude] != nil || !allocation.largerNodeCounts.isEmpty
  }

  package var variableChoice: VariableChoice { exports.exportsAll ? .allButSlurm : .none }

  /// The memory of each node. `nil`: no limit.
  package var memoryBytes: Int64? {
    allocation.memoryBytes(cpuMillis: allocation.cpuMillis ?? TaskTemplate.defaultResources.cpuMillis)
  }

  private static let localUser =
    getpwuid(getuid()).map { String(cString: $0.pointee.pw_name) } ?? "\(getuid())"

  /// Adds the request to a job with one entry. Its own array, dependencies, files and variables take precedence.
  /// - Parameters:
  ///   - job: the job, with its name and directory.
  ///   - directory: the directory of the submission. `nil`: the sandbox has a copy of it.
  ///   - inventory: the cluster. `nil`: the options that depend on it are left out.
  /// - Throws: a refusal with the field `--account` if the cluster lacks it.
  package mutating func apply(
    to job: inout JobSpec,
    submittedIn directory: String?,
    _ inventory: ClusterInventory?
  ) throws {
    if let notice = allocation.nodesNotice { warnings.append(notice) }
    if let warningNotice, time == nil { notices.append(warningNotice) }
    if let warningNotice, time != nil { warnings.append(warningNotice) }
    if let inventory {
      job.role = try role(among: inventory.accounts) ?? job.role
      resolveNodeNames(among: inventory.nodes)
      spread(job.templates[0], over: inventory)
    }
    job.isHeld = job.isHeld || self[.hold] != nil
    if job.arrays.isEmpty, let array {
      var indices = TaskArray(entry: 0, runs: [])
      (indices.runs, indices.parallel) = try TaskArray.parse(array, field: "--array")
      job.arrays = [indices]
    }
    if job.externalDependencies.isEmpty { dependencies.apply(to: &job) }
    if job.notes.comment.isEmpty { job.notes.comment = self[.comment]?.value ?? "" }
    applyMail(to: &job.notes.notify)
    job.notes.submitDirectory = directory ?? ""
    job.templates[0] = applied(to: job.templates[0])
    job.templates[0].outputFiles = outputFiles(of: job)
    job.templates[0].environment = try variables(of: job, submittedIn: directory)
  }

  /// The command that runs a script in the job of `apply`. With `isLiteral`, it has no placeholders.
  package func command(
    of script: Script,
    name: String,
    arguments: [String],
    in job: JobSpec,
    isLiteral: Bool = false
  ) -> [String] {
    // The signal would end the shell, and with it the steps that save their state.
    script.command(
      name: name,
      arguments: arguments,
      ignoring: stepSignal,
      input: path(input, in: job),
      isLiteral: isLiteral
    )
  }

  /// Scripts from other people often have a placeholder as their address.
  private mutating func applyMail(to rule: inout NotifyRule) {
    if rule.events.isEmpty, !mailEvents.isEmpty {
      rule.isBestEffort = rule.isEmpty
      rule.events = mailEvents
    }
    guard !rule.events.isEmpty, rule.recipients.isEmpty, let users = self[.mailUser] else { return }
    do throws(Refusal) {
      try MailAddress.validate([users.value].splitAtCommas, field: "")
      rule.recipients = [users.value].splitAtCommas
    } catch {
      warnings.append(users.notice("is ignored: \(error.message)"))
      if rule.isBestEffort { rule = NotifyRule() }
    }
  }

  private func applied(to template: TaskTemplate) -> TaskTemplate {
    var task = template
    task.nodes = Int(allocation.nodes)
    if self[.switches]?.value == "1" { task.sameRack = true }
    if let cpuMillis = allocation.cpuMillis { task.resources.cpuMillis = cpuMillis }
    if let memoryBytes {
      task.resources.memory = memoryBytes
      task.memoryLimit = memoryBytes
    }
    if let disk { task.resources.disk = disk }
    if allocation.needsWholeNode { task.placement.isExclusive = true }
    var units = allocation.units.filter { template.placement.units[$0.key] == nil }
    if allocation.gpuOverride != nil { units[CustomResourceAmount.gpuName] = nil }
    task.placement.units =
      (task.placement.units + units.map { CustomResourceAmount($0.key, $0.value) }).inOrder
    task.constraints = (task.constraints + allocation.constraints).normalised
    task.timeLimit = time
    task.beginTime = task.beginTime ?? begin
    task.warning = task.warning ?? warning
    if let priority { task.priority = priority }
    if let onNodeLoss { task.onNodeLoss = onNodeLoss }
    return task
  }

  /// A cluster without roles of its own only stores the account, so that scripts from other sites run.
  private func role(among roles: Set<String>) throws(Refusal) -> String? {
    guard let account = self[.account], !roles.isEmpty else { return nil }
    guard let role = [account.value, account.value.lowercased()].first(where: roles.contains) else {
      throw Refusal(
        .invalid,
        field: "--account",
        "unknown role \(account.value.quoted)",
        hint: "list all roles with `reeve roles`"
      )
    }
    return role
  }

  /// Replaces the names of machines by those of their nodes.
  private mutating func resolveNodeNames(among nodes: [Reeve_Api_V1_Node]) {
    allocation.replaceNames(of: .nodelist) { nodes.named($0).map(\.name).nonEmpty ?? [$0] }
    var unknown: [String] = []
    allocation.replaceNames(of: .exclude) { name in
      let matches = nodes.excluded(by: name)
      if matches.isEmpty { unknown.append(name) }
      return matches.map(\.name).nonEmpty ?? [name]
    }
    guard let first = unknown.first, let argument = self[.exclude] else { return }
    warnings.append(argument.notice("names the unknown node \(first.quoted)"))
  }

  /// Chooses the fewest nodes that can hold the processes.
  private mutating func spread(_ task: TaskTemplate, over inventory: ClusterInventory) {
    let counts = allocation.largerNodeCounts
    let processes = allocation.processes
    guard !counts.isEmpty else { return }
    let fewest = ([allocation.nodes] + counts).first { count in
      var request = self
      request.allocation.nodeOverride = count
      return inventory.canHold(request.applied(to: task), in: self[.partition]?.value)
    }
    guard let fewest else {
      return notices.append("no set of nodes can hold the script's \(processes) processes")
    }
    guard fewest > allocation.nodes else { return }
    allocation.nodeOverride = fewest
    notices.append("the script gets \(fewest) nodes, because fewer can't hold its \(processes) processes")
  }

  private func path(_ name: SlurmFileName?, in job: JobSpec) -> String? {
    name?.path(jobName: job.name, user: Self.localUser, isArray: !job.arrays.isEmpty)
  }

  private func outputFiles(of job: JobSpec) -> OutputFiles {
    var files = job.templates[0].outputFiles
    files.stderr = files.stderr ?? path(error ?? (files.stdout == nil ? output : nil), in: job)
    files.stdout = files.stdout ?? path(output, in: job)
    // Under Slurm, tasks that share a file overwrite each other's output.
    for case let name? in [output, error] where appendsOutput || !job.arrays.isEmpty && name.isSharedByArray {
      files.appends = true
    }
    return files
  }

  /// The settings that only the script's variables record. As in Slurm, accounts and QOS are in lower case.
  private func labels(of job: JobSpec) -> [SlurmVariable: String?] {
    let constraint = job.templates[0].constraints.first {
      $0.attribute == AttributeConstraint.partitionAttribute && !$0.isNegated
    }
    let partition = constraint?.values.joined(separator: ",") ?? self[.partition]?.value
    return [
      .partition: partition ?? SlurmVariable.defaultPartition,
      .account: job.role.isEmpty ? self[.account]?.value.lowercased() : nil,
      .qos: self[.qos]?.value.lowercased() ?? SlurmVariable.defaultQOS,
      .openMode: self[.openMode].map { _ in appendsOutput ? "a" : "t" },
    ]
  }

  private func variables(of job: JobSpec, submittedIn directory: String?) throws -> [TaskTemplate.Variable] {
    var values: [String: String] = [:]
    for entry in exports.names {
      let parts = entry.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
      let value = parts.count > 1 ? parts[1] : try ProcessEnvironment.value(of: entry)
      values[parts[0]] = value.map(Placeholders.escaping)
    }
    let generated = slurmVariables(
      of: job,
      allocation,
      replacesCPUs: allocation.cpuMillisOverride != nil,
      directory: directory
    )
    for (variable, value) in labels(of: job) { values[variable.rawValue] = value.map(Placeholders.escaping) }
    values[SlurmVariable.stdin.rawValue] = path(input, in: job)
    for variable in generated + job.templates[0].environment { values[variable.name] = variable.value }
    return values.map { TaskTemplate.Variable(name: $0.key, value: $0.value) }.sorted { $0.name < $1.name }
  }
}
