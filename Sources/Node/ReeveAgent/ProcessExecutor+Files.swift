import Foundation
import ReeveCore
import ReeveModel
import ReeveNode
import ReeveRuntime
import ReeveWire
import Synchronization

// Puts large files into sandboxes before the start of their attempts.
extension ProcessExecutor {
  /// Fetches secrets, checks that inputs in shared directories are unchanged, and then starts the attempt.
  /// - Returns: `false` if it has neither, and only a few inputs. Nothing was done then.
  func prepareInBackground(_ spawn: AgentEffect.Spawn, on node: NodeNumber) -> Bool {
    let stamps = spawn.dataSetSearch.found?.local ?? [:]
    guard !stamps.isEmpty || spawn.needsSecrets || spawn.hasManyInputs else { return false }
    restoring.withLock { $0[spawn.attempt] = FailureReason.none }
    preparations.withLock { tasks in
      tasks[spawn.attempt] = Task(executorPreference: FileThreads.shared) { [self] in
        do {
          defer { preparations.withLock { $0[spawn.attempt] = nil } }
          let secrets = try await options.membership.secrets(of: spawn)
          var contact: GangContact?
          if let member = spawn.member { contact = try await GangContact(of: member, key: secrets.gangKey) }
          if let name = try await data.shared.firstChanged(among: stamps, within: PathThreads.usualDeadline) {
            var spawn = spawn
            guard spawn.dataSetSearch.restart() else { throw DataError(.damaged, "\(name) keeps changing") }
            restoring.withLock { $0[spawn.attempt] = nil }
            return post([.inputsLost(spawn)])
          }
          if let request = try prepare(spawn, on: node, secrets: secrets.variables, contact: contact) {
            if let member = spawn.member, member.rank > 0 { watchStart(of: spawn.attempt) }
            return fillSandbox(of: spawn, on: node, for: request)
          }
          restoring.withLock { $0[spawn.attempt] = nil }
        } catch {
          let killReason = restoring.withLock { $0.removeValue(forKey: spawn.attempt) } ?? .none
          guard killReason == .none else { return abandon(spawn, on: node, killReason, "") }
          guard error is PathThreads.Timeout else {
            return abandon(
              spawn,
              on: node,
              .couldNotStart,
              "\(error)",
              isRefusal: error is TaskAccounts.Unusable
            )
          }
          abandon(spawn, on: node, .dataUnavailable, "An input can't be read: \(error).")
        }
      }
    }
    return true
  }

  private func watchStart(of attempt: AttemptID) {
    steps.watchStart(of: attempt) { [self] in
      guard let tag = live.running[attempt] else { return false }
      // The master grants a login only after all members have started.
      return (try? await options.membership.login(of: attempt, tag)) != nil
    }
  }

  /// Unpacks uploaded files and the checkpoint of an earlier attempt, and then starts the new one.
  func fillSandbox(of spawn: AgentEffect.Spawn, on node: NodeNumber, for request: SpawnRequest) {
    restoring.withLock { $0[spawn.attempt] = $0[spawn.attempt] ?? FailureReason.none }
    guard spawn.inputs.contains(where: \.isUpload) else { return restore(spawn, on: node, for: request) }
    FileThreads.newQueue().async { [self] in
      do {
        let work = sandboxes.workDirectory(of: spawn.attempt, name: spawn.keptAs)
        try withArchive(of: request.rights.account, request.limits) {
          try data.unpackUploads(of: spawn, into: work, with: $0)
        }
        var request = request
        if request.input == .pipe,
          try live.inputs.takeUpload(of: spawn.attempt, from: work, of: request.rights.account)
        {
          request.input = .file
        }
        restore(spawn, on: node, for: request)
      } catch {
        start(spawn, on: node, request, problem: "The uploaded files couldn't be unpacked: \(error).")
      }
    }
  }

  /// `tar` and `zstd` need this many bytes, even if the task has requested fewer.
  private static let archiveMemoryMin: UInt64 = 128 << 20

  /// Packs or unpacks with the rights of an attempt, in a control group with its limits.
  func withArchive<Value>(
    of account: Account?,
    _ limits: ProcessLimits,
    _ body: (CheckpointArchive) throws -> Value
  ) rethrows -> Value {
    var archive = CheckpointArchive(of: account, below: drivers.caller.builtIn)
    // A node without limits has no control groups.
    guard limits.cpuMillis > 0 else { return try body(archive) }
    var limits = limits
    if limits.memory > 0 { limits.memory = max(limits.memory, Self.archiveMemoryMin) }
    limits.userProcesses = UInt64(options.userProcesses)
    return try supervisor.withGroup(of: account, limits) { groups in
      archive.groups = groups
      return try body(archive)
    }
  }

  private func restore(_ spawn: AgentEffect.Spawn, on node: NodeNumber, for request: SpawnRequest) {
    guard let rule = spawn.template.checkpoint else { return start(spawn, on: node, request, problem: nil) }
    let attempt = spawn.attempt
    let name = spawn.keptAs
    live.checkpoints.prepare(attempt, spawn.task, called: name) { [self] preparation in
      let directory = "\(sandboxes.workDirectory(of: attempt, name: name))/\(rule.directory)"
      do {
        try preparation.get()
        try withArchive(of: request.rights.account, request.limits) {
          try live.checkpoints.restore(
            attempt,
            notBefore: spawn.firstValidCheckpoint,
            into: directory,
            with: $0
          )
        }
        start(spawn, on: node, request, problem: nil)
      } catch { start(spawn, on: node, request, problem: "The checkpoint couldn't be read: \(error).") }
    }
  }

  /// Starts an attempt whose sandbox is ready, unless it was killed meanwhile.
  ///
  /// `problem` says why its files are missing. `nil`: they are complete.
  private func start(
    _ spawn: AgentEffect.Spawn,
    on node: NodeNumber,
    _ request: SpawnRequest,
    problem: String?
  ) {
    // The lock makes sure that a kill command is handled either before or after the start.
    let killReason = restoring.withLock { restoring in
      let killReason = restoring.removeValue(forKey: spawn.attempt) ?? .none
      if killReason == .none, problem == nil { supervisor.spawn([request]) }
      return killReason
    }
    if killReason != .none {
      abandon(spawn, on: node, killReason, "")
    } else if let problem {
      abandon(spawn, on: node, .couldNotStart, problem)
    }
  }

  /// Reports the end of an attempt that was never sent to the supervisor.
  func abandon(
    _ spawn: AgentEffect.Spawn,
    on node: NodeNumber,
    _ reason: FailureReason,
    _ message: String,
    isRefusal: Bool = false
  ) {
    let name = spawn.keptAs
    live.remove(spawn.attempt)
    drivers.attempts.discard(spawn.attempt)
    let work = sandboxes.workDirectory(of: spawn.attempt, name: name)
    _ = data.collect(spawn.attempt, in: work, publishing: false)
    UploadMark.removeUploads(from: work)
    sandboxes.giveBack(spawn.attempt, [.stdout, .stderr, .work], name: name, hasFailed: true)
    let now = WallTime(Date())
    var end = TaskEnd(
      attempt: spawn.attempt,
      task: spawn.task,
      node: node,
      reason: reason,
      started: now,
      ended: now,
      detail: TaskEnd.Detail(message: message)
    )
    end.detail?.isRefusal = isRefusal
    post([.ended(end)])
  }
}

extension TaskData {
  /// Unpacks uploaded archives, which are linked into the sandbox like other inputs.
  fileprivate func unpackUploads(
    of spawn: AgentEffect.Spawn,
    into sandbox: String,
    with archive: CheckpointArchive
  ) throws {
    let uploads = spawn.inputs.filter(\.isUpload)
    // Existing files stay, and later archives take precedence.
    for name in uploads.reversed() { try archive.unpack(upload: "\(sandbox)/\(name.path)", into: sandbox) }
    store.noteUse(ofUploads: uploads)
    unlinkUploads(of: spawn.attempt, from: sandbox)
    try UploadMark.set(on: sandbox)
  }
}

extension AgentEffect.Spawn {
  /// The name `JOB/TASK`, under which the attempt's files are kept.
  var keptAs: String { "\(fileID)/\(name)" }

  /// The checkpoints of earlier attempts come from outdated inputs.
  fileprivate var firstValidCheckpoint: AttemptID {
    outputs.first { $0.name == RepeatRecord.checkpointKey }.flatMap { AttemptID(text: $0.value) } ?? .none
  }

  /// Whether files must be unpacked before the start.
  var needsFiles: Bool { template.checkpoint != nil || inputs.contains(where: \.isUpload) }
}
