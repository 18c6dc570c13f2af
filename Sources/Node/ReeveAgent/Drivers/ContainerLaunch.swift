import ReeveRuntime
import Foundation
import ReeveCore
import ReeveModel
import ReeveNode

/// Turns the request for a task's command into one for the command `run` of its driver.
struct ContainerLaunch {
  let spawn: AgentEffect.Spawn
  let container: ContainerSpec
  let imageUse: ImageUse
  /// The absolute path of the attempt's sandbox.
  let sandbox: String
  /// The absolute path of the attempt's temporary directory.
  let temporary: String
  let shares: [AgentOptions.SharedDirectoryOption]
  /// The programs and the directory of the step server.
  let stepMounts: [ContainerMount]
  let drivers: NodeDrivers

  /// The variables for which the agent only has defaults.
  private static let defaultVariableNames: Set<String> = [
    "PATH", "LANG", "TZ", "USER", "LOGNAME", "PYTHONUNBUFFERED",
  ]
  private static let agentUser = NSUserName()

  func apply(to request: inout SpawnRequest) throws {
    guard let program = drivers.caller.program(imageUse.driver) else {
      preconditionFailure("unknown driver \(imageUse.driver)")
    }
    // The master rejects this only if the task names the driver.
    if imageUse.driver == "kubernetes", !spawn.template.secrets.isEmpty {
      let problem = "a pod can't get secrets, because other users can read its variables"
      throw Refusal(.invalid, problem, hint: "choose another driver with --driver")
    }
    let account = request.rights.account
    let directory = request.directory.isEmpty ? sandbox : request.directory
    let mounts = mounts(in: directory, for: account)
    var settings = try variables(from: request.environment, with: mounts)
    settings["ATTEMPT"] = drivers.caller.name(of: spawn.attempt)
    settings["DIGEST"] = imageUse.digest
    settings["MOUNTS"] = try Self.lines(of: mounts)
    settings["TASK_MOUNTS"] = try Self.lines(of: container.mounts)
    settings["DIRECTORY"] = directory
    settings["DIRECTORY_IS_DEFAULT"] = spawn.template.namesDirectory ? "" : "yes"
    settings["TEMPORARY"] = temporary
    settings["USER"] = account?.name ?? Self.agentUser
    settings["DISK"] = "\(spawn.template.resources.disk)"
    settings["NETWORK"] = container.network.word
    settings["CPU_MILLIS"] = "\(spawn.template.resources.cpuMillis)"
    settings["GRACE_MILLIS"] = "\(spawn.template.grace.milliseconds)"
    settings["MEMORY"] = "\(request.limits.memory)"
    settings["GPUS"] = spawn.units.gpuIDs.joined(separator: ",")
    settings["ERROR"] = try drivers.attempts.begin(spawn.attempt, with: program, as: account)
    settings["USAGE"] = try drivers.caller.files.makeUsageFile(
      of: "\(spawn.attempt)",
      for: program.usesEngine ? nil : account
    )
    settings["STATE"] = try drivers.caller.files.makeStateDirectory(
      of: "\(spawn.attempt)",
      for: program.usesEngine ? nil : account
    )
    if mayStartInImage(request) {
      settings["FIND_DIRECTORY"] = "yes"
      request.directory = ""
    }
    let driverEnvironment = try drivers.caller.environment(of: program, for: account, pull: container.pull)
    request.environment =
      driverEnvironment.map { "\($0.key)=\($0.value)" }
      + settings.map { "REEVE_DRIVER_\($0.key)=\($0.value)" }
    request.arguments =
      [drivers.caller.builtIn, "--prepare"] + program.command + ["run", container.image] + request.arguments
    request.directory = container.mounts.pathOnNode(of: request.directory)
    request.rights.isForFiles = program.usesEngine
    // The container has its own /tmp, and the engine's socket may be in that of the node.
    if program.usesEngine {
      request.rights.hasOwnTmp = false
      request.rights.hasOwnSharedMemory = false
    }
    if container.mounts.contains(where: { $0.source.hasPrefix("/dev/shm") }) {
      request.rights.hasOwnSharedMemory = false
    }
  }

  /// Whether the task can start although the node lacks its directory.
  private func mayStartInImage(_ request: SpawnRequest) -> Bool {
    let files = [request.outputFiles.stdout, request.outputFiles.stderr]
    return !container.image.isEmpty && !request.directory.isEmpty
      && (spawn.template.namesDirectory || request.arguments.isEmpty)
      && container.mounts.mount(containing: request.directory) == nil
      && files.allSatisfy { $0?.hasPrefix("/") ?? true }
  }

  /// The variable `HOME` or `TMPDIR` in the container. `nil`: the variable is another one.
  private func privateDirectory(_ name: String, onNode value: String, with mounts: [ContainerMount])
    -> String?
  {
    switch name {
    case "HOME":
      let mount = mounts.mount(containing: value)
      return mount?.isReadOnly == false && mount?.source == mount?.target ? value : "\(temporary)/home"
    case "TMPDIR":
      let isAtUsualPath = !container.image.isEmpty && mounts.pathOnNode(of: "/tmp") == "\(temporary)/tmp"
      return isAtUsualPath ? "/tmp" : "\(temporary)/tmp"
    default: return nil
    }
  }

  /// Wraps the variables of the command, so that none of them can affect the driver.
  private func variables(from environment: [String], with mounts: [ContainerMount]) throws(Refusal)
    -> [String: String]
  {
    let explicitNames = Set(spawn.template.environment.map(\.name) + spawn.template.secrets)
    let inherited = Set(spawn.template.inheritedEnvironment.map { "\($0.name)=\($0.value)" })
    let sockets = drivers.caller.files.sockets
    let replaced = [
      "REEVE_SOCKET": TaskSocket.path(in: sockets), "REEVE_LOGIN_SOCKET": TaskLogins.path(in: sockets),
    ]
    var settings = [String: String]()
    var names = [String]()
    var defaults = [String]()
    let missingVariables = ["HOME=", "TMPDIR="].filter { start in
      !environment.contains { $0.hasPrefix(start) }
    }
    for variable in environment + missingVariables {
      let bytes = variable.utf8.prefix { $0 != UInt8(ascii: "=") }
      let name = String(decoding: bytes, as: UTF8.self)
      // Drivers may be shell scripts, which lose variables with other names.
      let isPlain = name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "_") }
      guard isPlain, !name.hasPrefix("REEVE_DRIVER_") else {
        guard explicitNames.contains(name) else { continue }
        throw Refusal(
          .invalid,
          "a container can't get the variable \(name.quoted)",
          hint: "use letters, digits and '_', and don't start with REEVE_DRIVER_"
        )
      }
      let value = String(decoding: variable.utf8.dropFirst(bytes.count + 1), as: UTF8.self)
      let directory = explicitNames.contains(name) ? nil : privateDirectory(name, onNode: value, with: mounts)
      if !explicitNames.contains(name),
        Self.defaultVariableNames.contains(name) || inherited.contains(variable),
        name != "PWD",
        directory == nil,
        !name.hasPrefix("REEVE_"), !name.hasSuffix("_VISIBLE_DEVICES")
      {
        if !container.image.isEmpty, name != "PYTHONUNBUFFERED",
          TaskTemplate.machinePrefixes.contains(where: variable.hasPrefix)
        {
          continue
        }
        defaults.append(name)
      }
      names.append(name)
      settings["SET_\(name)"] = replaced[name] ?? directory ?? value
    }
    let homeMark = GeneratedVariables.mark(of: "HOME", value: "\(temporary)/home")
    settings["SET_\(GeneratedVariables.listName)"]? += " \(homeMark)"
    settings["VARIABLES"] = names.joined(separator: " ")
    settings["DEFAULTS"] = defaults.joined(separator: " ")
    return settings
  }

  /// The task's own mounts, and those that it needs to work like other tasks. Parents come first.
  private func mounts(in directory: String, for account: Account?) -> [ContainerMount] {
    // Inputs from shared directories are symbolic links.
    var added = shares.filter { share in
      spawn.dataSetSearch.found?.local.keys.contains { $0.set == share.set } == true
    }
    .filter { !$0.directory.pathParts.starts(with: directory.pathParts) || directory.pathParts.isEmpty }
    .map { ContainerMount(source: $0.directory, isReadOnly: true) }
    added.append(ContainerMount(source: drivers.caller.files.sockets, isReadOnly: true))
    if case let program = Executable.beside("reeve"),
      account?.firstClosed(onTheWayTo: program) == nil,
      access(program, X_OK) == 0
    {
      let target = container.image.isEmpty ? program : "/usr/local/bin/reeve"
      added.append(ContainerMount(source: program, target: target, isReadOnly: true))
    }
    added += stepMounts
    var writable = [ContainerMount(source: sandbox), ContainerMount(source: temporary)]
    if directory != sandbox, !directory.pathParts.isEmpty,
      container.mounts.mount(containing: directory) == nil
    {
      writable.append(ContainerMount(source: directory))
    }
    let needed = added.overridden(by: writable).overridden(by: container.mounts)
    // `reeve-driver --prepare` creates these sources.
    let defaultMounts = [
      ContainerMount(source: "\(temporary)/tmp", target: "/tmp"),
      ContainerMount(source: "\(temporary)/var-tmp", target: "/var/tmp"),
    ]
    return (needed + defaultMounts.filter { needed.mount(containing: $0.target) == nil })
      .sorted { $0.target.pathParts.lexicographicallyPrecedes($1.target.pathParts) }
  }

  private static func lines(of mounts: [ContainerMount]) throws(Refusal) -> String {
    if let invalidMount = mounts.first(where: { $0.source.utf8.contains { $0 < 0x20 } }) {
      throw Refusal(
        .invalid,
        "a container can't mount \(invalidMount.source.quoted)",
        hint: "use a path without control characters"
      )
    }
    return mounts.map { "\($0.source)\t\($0.target)\t\($0.isReadOnly ? "ro" : "rw")" }.joined(separator: "\n")
  }
}
