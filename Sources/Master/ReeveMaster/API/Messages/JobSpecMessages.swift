import Foundation
package import ReeveAPI
import ReeveCore
import ReeveGateway
import ReeveJobFile
package import ReeveModel
import ReeveOutput
import SwiftProtobuf

// The inverse of `JobSpecBuilder`. Settings with their default value are left out.

extension UserCall {
  /// No task has a shorter description, so a huge job is rejected before all its parts are read.
  private static let taskBytesMin = 16

  func spec(ofJob id: String) async throws -> Reeve_Api_V1_GetJobSpecResponse {
    let job = try await job(id)
    do throws(Refusal) { _ = try await cluster.authorize(.readJob, on: TaskSelector(job: id)) } catch {
      throw error.withRequestField
    }
    let head = try await head(of: job)
    var parts = [head.spec]
    var entryCount = 0
    try await forEachPart(of: job) { part in
      entryCount += part.spec.entryCount
      try Reeve_Api_V1_GetJobSpecResponse.check(bytes: entryCount * Self.taskBytesMin)
      if part.number != head.number { parts.append(part.spec) }
      return true
    }
    return try Reeve_Api_V1_GetJobSpecResponse(parts, forOwner: head.user == caller.user)
  }
}

extension Reeve_Api_V1_GetJobSpecResponse {
  /// Describes a job and its additions as one job.
  package init(_ parts: [JobSpec], forOwner isOwner: Bool) throws {
    self.init()
    guard let head = parts.first else { throw Refusal.unexpectedAnswer }
    let templates = parts.lazy.flatMap(\.templates)
    let inherited = templates.first?.inheritedEnvironment ?? []
    let isShared = templates.allSatisfy { $0.inheritedEnvironment == inherited }
    var job = Reeve_Api_V1_JobSpec()
    var bytes = JobSpec.bytesMax(of: inherited)
    job.name = head.name
    job.labels = head.labels.byName
    job.maxFailures = Int32(head.failuresMax)
    job.hold = head.isHeld
    job.allowPending = parts.contains(where: \.mayWaitForNodes)
    job.comment = head.notes.comment
    job.singleton = head.isSingleton
    job.submitDirectory = head.notes.submitDirectory
    job.scriptPath = head.notes.scriptPath
    if !head.notes.notify.isEmpty { job.notify = Reeve_Api_V1_NotifySpec(head.notes.notify) }
    job.role = head.role
    if isOwner, isShared, !inherited.isEmpty { job.defaults.inheritedEnv = inherited.byName }
    for part in parts {
      for entry in 0..<part.entryCount {
        // The values of a large array aren't even converted.
        let values = part.array(ofEntry: entry)?.values ?? PackedStrings()
        try Self.check(bytes: bytes + values.bytes.count + values.count)
        var task = Reeve_Api_V1_TaskSpec(entry: entry, of: part, fileID: head.fileID)
        if isOwner, !isShared {
          task.inheritedEnv = part.templates[Int(part.taskTemplates[entry])].inheritedEnvironment.byName
        }
        bytes += try (task.serializedBytes() as [UInt8]).count + 4
        job.tasks.append(task)
      }
    }
    try Self.check(bytes: bytes)
    spec = job
    if !isOwner, !isShared || !inherited.isEmpty {
      warnings.append("The variables that the job inherited from its owner, such as PATH, are left out.")
    }
    if templates.contains(where: \.hasTerminal) { warnings.append("The terminal of the task is left out.") }
    if templates.contains(where: { $0.standardInput == .stream }) {
      warnings.append("The standard input came from a client, so it is left out.")
    }
  }

  fileprivate static func check(bytes: Int) throws {
    if bytes > ListLimits.pageBytesMax {
      throw Refusal(
        .tooLarge,
        field: "job_id",
        "the job's description has more than \(ListLimits.pageBytesMax >> 20) MiB",
        hint: "submit it again from its job file"
      )
    }
  }
}

extension Reeve_Api_V1_TaskSpec {
  fileprivate init(entry: Int, of job: JobSpec, fileID: JobID) {
    self.init()
    let template = job.templates[Int(job.taskTemplates[entry])]
    let words = job.command(entry)
    taskID = job.taskNames[entry]
    let text = words.first { $0.hasPrefix("#!") } ?? words.last ?? ""
    if !text.isEmpty, let call = try? Script.command(ofText: text), call.shared + call.own == words {
      shellCommand = text
    } else {
      command = words
    }
    if let own = job.array(ofEntry: entry) {
      array.indices = own.runs.map { run -> String in
        run.count == 1 ? "\(run.first)" : "\(run.first)-\(run.last)\(run.step == 1 ? "" : ":\(run.step)")"
      }.joined(separator: ",")
      array.values = own.values.strings
      array.maxParallel = Int32(clamping: own.parallel)
      for axis in own.grid?.axes ?? [] {
        array.grid.append(
          .with {
            $0.name = axis.name
            $0.values = axis.values.strings
          }
        )
      }
    }
    for edge in job.dependencyRange(entry) {
      addDependency(on: job.taskNames[Int(job.dependencies[edge])], of: "", job.dependencyKind(edge))
    }
    for other in job.externalDependencies[job.outerRange(entry)] where !other.kind.isImplied {
      addDependency(on: other.task, of: other.job == job.id ? "" : other.job.text, other.kind)
    }
    addRequest(of: template)
    addRules(of: template)
    addFiles(of: template, fileID: fileID)
  }

  private mutating func addDependency(on task: String, of job: String, _ kind: DependencyKind) {
    dependencies.append(Reeve_Api_V1_Dependency(on: task, of: job, kind))
  }

  private mutating func addRequest(of template: TaskTemplate) {
    let resources = template.resources
    let request = template.placement
    cpus = Double(resources.cpuMillis) / 1_000
    if template.memoryLimit != nil || resources.memory != TaskTemplate.defaultResources.memory {
      memoryBytes = resources.memory
    }
    if let most = template.memoryMax {
      memoryBytes = resources.memory
      maxMemoryBytes = most
    }
    if resources.disk > 0 { diskBytes = resources.disk }
    (gpus, customResources) = request.units.gpusAndOthers
    if gpus == 0 { clearGpus() }
    prefer = template.preferences.map { Reeve_Api_V1_Constraint($0) }
    constraints = template.constraints.map { Reeve_Api_V1_Constraint($0) }
    if let rule = request.rule { placement = Reeve_Api_V1_PlacementRule(rule) }
    if request.isExclusive { exclusive = true }
    if !request.antiAffinity.isEmpty { apart = request.antiAffinity }
    if request.antiAffinityDomain == .rack { apartBy = .rack }
    if template.isGang { nodes = Int32(clamping: template.nodes) }
    if template.sameRack { sameRack = true }
    if let ranks = template.ranksPerNode { perNode = Int32(clamping: ranks) }
    guard let container = template.container else { return }
    let details = Reeve_Api_V1_TaskDetails.with { $0.add(container) }
    if template.hasImage {
      image = details.image
      pull = details.pull
    }
    if let name = container.driver { driver = name }
    mounts = details.mounts
    network = details.network
  }

  private mutating func addRules(of template: TaskTemplate) {
    env = template.environment.byName
    secrets = template.secrets
    labels = template.labels.byName
    if template.priority != 0 { priority = template.priority }
    if let span = template.timeLimit { timeLimit = Google_Protobuf_Duration(span) }
    if let span = template.deadline { deadline = Google_Protobuf_Duration(span) }
    if let time = template.beginTime { beginTime = Google_Protobuf_Timestamp(time) }
    if let signal = template.warning { warning = Reeve_Api_V1_SignalWarning(signal) }
    if template.grace != TaskTemplate.defaultGrace { gracePeriod = Google_Protobuf_Duration(template.grace) }
    if template.onNodeLoss != .requeue { onNodeLoss = template.onNodeLoss == .wait ? .wait : .fail }
    if template.retry != RetryRule() {
      retry.limit = Int32(template.retry.limit)
      retry.delay = Google_Protobuf_Duration(template.retry.delay)
      retry.exitCodes = template.retry.exitCodes.map { Int32($0) }
      retry.reasons = template.retry.reasons.map { Reeve_Api_V1_FailureReason($0) }
    }
    guard let rule = template.checkpoint else { return }
    checkpoint.directory = rule.directory
    checkpoint.interval = Google_Protobuf_Duration(rule.interval)
    if let signal = rule.warning { checkpoint.warning = Reeve_Api_V1_SignalWarning(signal) }
  }

  private mutating func addFiles(of template: TaskTemplate, fileID: JobID) {
    if let path = template.directory { directory = path }
    if let bits = template.umask { umask = Int32(bits) }
    if case .bytes(let bytes) = template.standardInput { stdin = Data(bytes) }
    if let path = template.outputFiles.stdout { stdoutPath = path }
    if let path = template.outputFiles.stderr { stderrPath = path }
    if template.outputFiles.appends { appendOutput = true }
    outputs = template.outputs
    for input in template.inputs {
      let path = String(input.drop { $0 != ":" })
      if DataName.isUpload(input) {
        uploads.append(String(path.dropFirst()).replacing(".tar", with: ""))
      } else {
        // A copy of the job must read its own files.
        inputs.append(input == fileID.text + path && !path.isEmpty && !path.hasPrefix("://") ? path : input)
      }
    }
  }
}

extension Reeve_Api_V1_SignalWarning {
  fileprivate init(_ warning: TimeWarning) {
    self.init()
    signal = warning.signalName
    leadTime = Google_Protobuf_Duration(warning.before)
  }
}
