import ReeveRuntime
import Foundation
import ReeveCore
import ReeveModel
import ReeveNode
import Synchronization

/// Puts `reeve-step` before the commands of gangs and ranks, and reads its failures.
///
/// The README of `ReeveStep` describes its variables and files.
final class StepServers: Sendable {
  static let program = Executable.beside("reeve-step")
  private static let pmixProgram = Executable.beside("reeve-pmix")
  private static let startCheckInterval = Duration.seconds(5)

  private let directories: StepDirectories
  /// The attempts with a directory. It stays until the result is stored, because a restarted agent reads it again.
  private let attempts: Mutex<Set<AttemptID>>

  /// Removes the directories of attempts that the supervisor doesn't know.
  init(in directory: String, _ state: SupervisorState) {
    directories = StepDirectories(in: directory)
    let existing = Set(directories.attempts)
    let known = (state.running.map(\.attempt) + state.ended.map(\.attempt)).map { AttemptID($0) }
    attempts = Mutex(existing.intersection(known))
    for attempt in existing.subtracting(known) { directories.remove(attempt) }
  }

  /// Changes the request if the attempt needs a step server.
  /// - Returns: The mounts that a container needs for the server or for Slurm's commands.
  func apply(to request: inout SpawnRequest, of spawn: AgentEffect.Spawn, _ contact: GangContact?) throws
    -> [ContainerMount]
  {
    let account = request.rights.account
    guard spawn.needsStepServer else {
      let needsCommands = spawn.image != nil && !spawn.runsInPod && spawn.template.isForSlurm
      return needsCommands ? Self.programMounts(for: spawn, of: account) : []
    }
    try Self.check(request, of: spawn)
    attempts.withLock { _ = $0.insert(spawn.attempt) }
    let directory = try directories.make(for: spawn.attempt, of: account, key: contact?.key)
    var variables = [
      "REEVE_NODE_RANK=\(spawn.member?.rank ?? 0)", "REEVE_NODE_COUNT=\(spawn.member?.gang.count ?? 1)",
      "REEVE_STEP_DIRECTORY=\(directory)",
    ]
    if let ranks = spawn.template.ranksPerNode { variables.append("REEVE_STEP_PER_NODE=\(ranks)") }
    if spawn.member?.rank == 0 {
      variables.append("REEVE_STEP_OUTPUTS=\(try spawn.outputPatterns().joined(separator: "\n"))")
    }
    request.environment = request.environment.overridden(by: variables + (contact?.variables ?? []))
    request.arguments.insert(spawn.hasImage ? Self.pathInImage("reeve-step") : Self.program, at: 0)
    return Self.programMounts(for: spawn, of: account) + [ContainerMount(source: directory)]
  }

  private static func check(_ request: SpawnRequest, of spawn: AgentEffect.Spawn) throws(Refusal) {
    let subject = "a task with --nodes or --per-node"
    guard !spawn.runsInPod else {
      throw Refusal(.invalid, "\(subject) can't run in a pod", hint: "choose another driver with --driver")
    }
    guard !request.arguments.isEmpty else {
      throw Refusal(
        .invalid,
        "\(subject) can't use the command of its image",
        hint: "write a command after --"
      )
    }
    guard isUsable(program, by: request.rights.account) else {
      throw Refusal(
        .unavailable,
        "\(subject) needs the program \(program.quoted)",
        hint: "ask an operator to install Reeve in a directory that all users can enter"
      )
    }
  }

  private static func isUsable(_ path: String, by account: Account?) -> Bool {
    access(path, X_OK) == 0 && account?.firstClosed(onTheWayTo: path) == nil
  }

  private static func pathInImage(_ name: String) -> String { "/usr/local/bin/\(name)" }

  private static func programMounts(for spawn: AgentEffect.Spawn, of account: Account?) -> [ContainerMount] {
    var programs = [(name: "reeve-step", path: program), (name: "reeve-pmix", path: pmixProgram)]
    if spawn.hasImage {
      programs += SlurmCommands.programs.filter { $0.path == program || spawn.template.isForSlurm }
    }
    return programs.filter { isUsable($0.path, by: account) }.map {
      ContainerMount(
        source: $0.path,
        target: spawn.hasImage ? pathInImage($0.name) : $0.path,
        isReadOnly: true
      )
    }
  }

  /// Tells a waiting member when all have started. It can't tell a rejecting firewall from a slow first member.
  func watchStart(of attempt: AttemptID, isRunning: @escaping @Sendable () async -> Bool) {
    Task(executorPreference: FileThreads.shared) { [self] in
      repeat {
        try? await Task.sleep(for: Self.startCheckInterval)
        guard attempts.withLock({ $0.contains(attempt) }), !directories.hasJoined(attempt) else { return }
      } while await !isRunning()
      directories.markStarted(attempt)
    }
  }

  /// Replaces the exit code of a step server by the reason that it has given.
  ///
  /// The task can forge the report. It gains no endless retries, because losses of nodes are limited.
  func explain(_ end: inout TaskEnd, isMember: Bool) {
    guard end.reason == .exitCode || end.reason == .signal, let report = directories.failure(of: end.attempt)
    else { return }
    let code = report.prefix { $0 != " " }
    let text = report.dropFirst(code.count + 1)
    var detail = TaskEnd.Detail(
      message: text.prefix(1).uppercased() + text.dropFirst() + (text.hasSuffix(".") ? "" : ".")
    )
    switch FailureReason(code: String(code)) {
    case .nodeLost? where isMember:
      end.reason = .nodeLost
      end.status = 0
      detail.isDisconnected = true
    case .couldNotStart?: end.reason = .couldNotStart
    case .dataMissing?:
      end.reason = .dataMissing
      end.status = 0
    default: break
    }
    end.detail = detail
  }

  func forget(_ forgotten: [AttemptID]) {
    let removed = attempts.withLock { known in
      known.isEmpty ? [] : forgotten.compactMap { known.remove($0) }
    }
    guard !removed.isEmpty else { return }
    FileThreads.newQueue().async { [directories] in for attempt in removed { directories.remove(attempt) } }
  }
}

extension AgentEffect.Spawn {
  var needsStepServer: Bool { member != nil || template.ranksPerNode != nil }

  fileprivate var runsInPod: Bool { image?.driver == "kubernetes" }
  fileprivate var hasImage: Bool { template.container?.image.isEmpty == false }
}
