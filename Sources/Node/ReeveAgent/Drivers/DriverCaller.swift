import Foundation
import ReeveModel
import ReeveNode

/// Prepares calls to drivers, with the account and the variables that each gets.
struct DriverCaller: Sendable {
  let programs: [DriverProgram]
  /// The path of `reeve-driver`.
  let builtIn: String
  let files: DriverDirectory
  let accounts: TaskAccounts
  /// The time limit of all commands except `fetch` and `run`.
  let timeout: TimeSpan
  private let node: String
  /// Tells the containers of this node from those of other clusters that use the same engine.
  private let containerNameSuffix: String
  private let variables = ProcessInfo.processInfo.environment

  private static let defaultPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
  /// The beginnings of the agent's variables that configure container tools. Others may be secrets.
  private static let toolPrefixes = [
    "DOCKER_", "CONTAINER", "PODMAN_", "KUBE", "APPTAINER_", "CH_", "SSL_CERT_",
  ]

  init(
    _ programs: [DriverProgram],
    builtIn: String,
    files: DriverDirectory,
    accounts: TaskAccounts,
    timeout: TimeSpan,
    node: String,
    incarnation: UInt64
  ) {
    self.programs = programs
    self.files = files
    self.accounts = accounts
    self.timeout = timeout
    self.builtIn = builtIn
    containerNameSuffix = String(UInt32(truncatingIfNeeded: incarnation), radix: 16)
    // Labels of Kubernetes have at most 63 characters.
    self.node = "\(node.prefix(50))-\(containerNameSuffix)"
  }

  func program(_ name: String) -> DriverProgram? { programs.first { $0.name == name } }

  /// The name under which drivers know an attempt.
  func name(of attempt: AttemptID) -> String { "\(attempt)-\(containerNameSuffix)" }

  /// Runs a command of a driver, and waits for it. `account` is the task's user. `nil`: the agent's.
  func call(_ program: DriverProgram, _ arguments: String..., for account: Account?) -> DriverCall.Reply {
    do {
      let limit = Duration.microseconds(timeout.microseconds)
      return try prepare(program, arguments, for: account, .total(limit)).run()
    } catch { return DriverCall.Reply(ending: .broke("\(error)")) }
  }

  /// The built-in drivers that can't work, each with the name of its missing program, socket or setting.
  func missingTools() -> [String: String] {
    let visible = variables.filter { name, _ in
      name == "PATH" || (Self.toolPrefixes + ["REEVE_KUBERNETES_"]).contains(where: name.hasPrefix)
    }
    let call = DriverCall(
      [builtIn, "--missing"],
      below: builtIn,
      environment: ["PATH": Self.defaultPath].merging(visible) { $1 },
      asTaskUser: false,
      .total(.microseconds(timeout.microseconds))
    )
    var missingByDriver: [String: String] = [:]
    for line in call.run().output.split(separator: "\n") {
      let words = line.split(separator: " ", maxSplits: 1).map(String.init)
      if words.count == 2 { missingByDriver[words[0]] = words[1] }
    }
    return missingByDriver
  }

  /// Whether a program or socket of `missingTools` exists now. This starts no process.
  func isInstalled(_ tool: String) -> Bool {
    guard !tool.hasPrefix("/") else {
      return tool.split(separator: " or ").contains { access(String($0), F_OK) == 0 || errno != ENOENT }
    }
    let directories = (variables["PATH"] ?? Self.defaultPath).split(separator: ":")
    return directories.contains { $0.hasPrefix("/") && access("\($0)/\(tool)", X_OK) == 0 }
  }

  func prepare(
    _ program: DriverProgram,
    _ arguments: [String],
    for account: Account?,
    pull: PullPolicy = .missing,
    _ timeout: DriverCall.Timeout
  ) throws(FileError) -> DriverCall {
    DriverCall(
      program.command + arguments,
      below: builtIn,
      environment: try environment(of: program, for: account, pull: pull),
      asTaskUser: account != nil && !program.usesEngine,
      timeout
    )
  }

  /// The variables that all commands of a driver get. None of them comes from a job.
  func environment(of program: DriverProgram, for account: Account?, pull: PullPolicy) throws(FileError)
    -> [String: String]
  {
    let runner = program.runner(for: account)
    let ownPrefix = "REEVE_\(String(program.name.uppercased().map { $0 == "-" || $0 == "." ? "_" : $0 }))_"
    var keptVariables = variables.filter { name, _ in
      if ["PATH", "LANG", "TZ"].contains(name) { return true }
      if ["HOME", "USER", "XDG_RUNTIME_DIR"].contains(name) { return runner == nil }
      // Users can read the variables of programs that run as them.
      guard runner == nil || !["PASSWORD", "SECRET", "TOKEN"].contains(where: name.contains) else {
        return false
      }
      return name.uppercased().hasSuffix("_PROXY")
        || (Self.toolPrefixes + [ownPrefix]).contains(where: name.hasPrefix)
    }
    keptVariables["PATH"] = keptVariables["PATH"] ?? Self.defaultPath
    if let runner {
      keptVariables["HOME"] = runner.home
      keptVariables["USER"] = runner.name
    }
    let groups = account?.groups ?? Self.ownGroups
    let settings = [
      "NODE": node, "CACHE": try files.cache(of: program.name, for: runner), "PULL": pull.word,
      "UID": "\(account?.user ?? geteuid())", "GID": "\(groups[0])",
      "GROUPS": groups.map(String.init).joined(separator: ","),
      "HOME": account?.home ?? variables["HOME"] ?? NSHomeDirectory(),
    ]
    for (name, value) in settings { keptVariables["REEVE_DRIVER_\(name)"] = value }
    if program.isBuiltIn, program.usesEngine { keptVariables["REEVE_DRIVER_NODES"] = files.nodes }
    return keptVariables
  }

  /// The groups of this process, the primary one first.
  private static let ownGroups: [UInt32] = {
    var groups = [gid_t](repeating: 0, count: Int(max(0, getgroups(0, nil))))
    let count = Int(max(0, getgroups(Int32(groups.count), &groups)))
    return [getegid()] + groups.prefix(count).filter { $0 != getegid() }
  }()
}

extension DriverCall.Reply {
  /// The exit code of a driver that doesn't support a command.
  private static let notSupported: Int32 = 64

  var hasSucceeded: Bool { ending == .exited(0) }
  var isUnsupported: Bool { ending == .exited(Self.notSupported) }

  /// Why the call has failed, without a final period.
  func problem(limit: TimeSpan) -> String {
    switch ending {
    case .exited(let code):
      lastLine.map { $0.hasSuffix(".") ? String($0.dropLast()) : $0 } ?? "it exited with \(code)"
    case .late: "it didn't answer within \(Quantity.text(limit))"
    case .stopped: "it was stopped"
    case .broke(let reason): reason
    }
  }
}
