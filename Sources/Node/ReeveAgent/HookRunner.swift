import Foundation
import Logging
import ReeveCore
import ReeveModel
import ReeveNode
import ReeveRuntime

/// Runs the operator's prolog and epilog, each time on a new thread.
///
/// The next agent continues from the directory `hooks`:
///
/// | File | Content |
/// |---|---|
/// | `ATTEMPT` | the variables of an attempt that still needs its epilog |
/// | `ATTEMPT-process` | the stamp of its last program |
/// | `failure` | a failure that the master hasn't answered |
struct HookRunner: Sendable {
  private let options: HealthOptions
  private let node: String
  private let directory: String
  private let accounts: TaskAccounts
  private let variables = LockedDictionary<AttemptID, [String: String]>()
  private let log: Logger
  private let post: @Sendable (AgentEvent) -> Void

  /// - Returns: `nil` if the node has neither program.
  init?(
    _ agent: AgentOptions,
    _ accounts: TaskAccounts,
    log: Logger,
    post: @escaping @Sendable (AgentEvent) -> Void
  ) {
    options = agent.health
    node = agent.membership.node
    directory = agent.data + "/hooks"
    self.accounts = accounts
    self.log = log
    self.post = post
    guard !options.hooks.isEmpty else {
      try? FileManager.default.removeItem(atPath: directory)
      return nil
    }
    mkdir(directory, 0o700)
    for name in (try? FileManager.default.contentsOfDirectory(atPath: directory)) ?? [] {
      guard let attempt = AttemptID(text: name), let text = read(name),
        let stored = try? JSONDecoder().decode([String: String].self, from: Data(text.utf8))
      else { continue }
      variables.insert(stored, for: attempt)
    }
  }

  /// Tells a new core about the unfinished work of an earlier agent.
  func recover(_ core: inout AgentCore, _ state: SupervisorState) {
    let ended = (state.ended.map(\.attempt) + state.failed.map(\.attempt)).map { AttemptID($0) }
    let owners = variables.all.mapValues { $0["REEVE_JOB_USER"] ?? "" }
    core.useHooks(unfinished: owners, ended: Set(ended), failure: read("failure"))
  }

  func perform(_ effect: HookEffect) {
    Thread.detachNewThread {
      switch effect {
      case .prolog(let spawn): post(.hookEnded(spawn.attempt, runProlog(of: spawn)))
      case .epilog(let attempt, let result): post(.hookEnded(attempt, runEpilog(of: attempt, after: result)))
      case .forgetFailure: unlink("\(directory)/failure")
      }
    }
  }

  private func runProlog(of spawn: AgentEffect.Spawn) -> HookOutcome {
    // Otherwise a user without an account could drain each node on which the prolog needs one.
    let account: Account?
    do { account = try accounts.account(of: spawn.shared.user) } catch { return .rejected("\(error)") }
    var values = [
      "REEVE_NODE": node, "REEVE_JOB_ID": Self.plain(spawn.job.plain.text),
      "REEVE_TASK_ID": Self.plain(spawn.name),
      "REEVE_ATTEMPT": "\(spawn.attempt)", "REEVE_JOB_USER": spawn.shared.user,
    ]
    values["REEVE_JOB_UID"] = "\(account?.user ?? geteuid())"
    values["REEVE_NODE_RANK"] = "\(spawn.member?.rank ?? 0)"
    values["REEVE_GPUS"] = Quantity.text(unitMillis: spawn.units[CustomResourceAmount.gpuName]?.millis ?? 0)
    values["REEVE_GPU_IDS"] = spawn.units.gpuIDs.joined(separator: ",")
    variables.insert(values, for: spawn.attempt)
    return run(.prolog, of: spawn.attempt, with: values)
  }

  /// Makes a name that a user has chosen safe as an unquoted argument, and as the name of a file.
  private static func plain(_ name: String) -> String {
    String(
      name.enumerated().map { i, character -> Character in
        let isAlphanumeric = character.isASCII && (character.isLetter || character.isNumber)
        return isAlphanumeric || i > 0 && "-.".contains(character) ? character : "_"
      }
    )
  }

  private func runEpilog(of attempt: AttemptID, after result: HookEffect.AttemptResult) -> HookOutcome {
    var values = variables.remove(attempt) ?? [:]
    switch result {
    case .ended(let reason, let status):
      values["REEVE_RESULT"] = reason == .none ? "completed" : reason.code
      if reason == .none || status != 0 {
        values["REEVE_EXIT_CODE"] = "\(status < 0 ? 128 - status : status)"
      }
    case .notStarted: values["REEVE_RESULT"] = "not-started"
    case .unknown: values["REEVE_RESULT"] = values["REEVE_RESULT"] ?? "unknown"
    }
    values["REEVE_EXIT_CODE"] = values["REEVE_EXIT_CODE"] ?? ""
    defer { for name in ["\(attempt)-process", "\(attempt)"] { unlink("\(directory)/\(name)") } }
    if let stamp = read("\(attempt)-process"), !ProcessStamp.awaitEnd(of: stamp, within: timeout) {
      return fail(attempt, "the prolog or epilog of an earlier agent timed out")
    }
    return run(.epilog, of: attempt, with: values)
  }

  private var timeout: Duration { .microseconds(options.hookTimeout.microseconds) }

  private func run(_ hook: TaskHook, of attempt: AttemptID, with values: [String: String]) -> HookOutcome {
    if let json = try? JSONEncoder().encode(values) {
      write(String(decoding: json, as: UTF8.self), to: "\(attempt)")
    }
    guard let line = options.hooks[hook] else { return .passed }
    let command = ShellCommand(line, environment: values, timeout: timeout)
    let problem = command.check(hook.rawValue) { pid in
      // No process outlives a power cut, so this file needs no sync.
      try? ProcessStamp.text(of: pid)?
        .write(toFile: "\(directory)/\(attempt)-process", atomically: false, encoding: .utf8)
    }
    return problem.map { fail(attempt, "\(hook.rawValue) failed: \($0)") } ?? .passed
  }

  private func fail(_ attempt: AttemptID, _ problem: String) -> HookOutcome {
    log.error("prolog or epilog failed", metadata: ["attempt": "\(attempt)", "reason": "\(problem)"])
    write(problem, to: "failure")
    return .failed(problem)
  }

  private func read(_ name: String) -> String? {
    try? String(contentsOfFile: "\(directory)/\(name)", encoding: .utf8)
  }

  /// An error doesn't drain the node, because any task can fill the disk.
  private func write(_ text: String, to name: String) {
    do { try writeWhole(text, to: "\(directory)/\(name)") } catch {
      log.warning("state of epilog not stored", metadata: ["reason": "\(error)"])
    }
  }
}
