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
    var settings = try settings(for: request)
    let errorFile = try drivers.attempts.begin(spawn.attempt, with: program, as: account)
    let runner = program.runner(for: account)
    settings["ERROR"] = errorFile
    settings["USAGE"] = try drivers.caller.files.makeUsageFile(of: "\(spawn.attempt)", for: runner)
    settings["STATE"] = try drivers.caller.files.makeStateDirectory(of: "\(spawn.attempt)", for: runner)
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
    adjust(&request.rights, for: program)
  }

  /// The settings that describe the container to its driver, by their names after `REEVE_DRIVER_`.
  private func settings(for request: SpawnRequest) throws(Refusal) -> [String: String] {
    let account = request.rights.account
    let directory = request.directory.isEmpty ? sandbox : request.directory
    let mounts = mounts(in: directory, for: account)
    let variables = ContainerVariables(
      of: spawn.template,
      hasImage: !container.image.isEmpty,
      mounts: mounts,
      temporary: temporary,
      sockets: drivers.caller.files.sockets
    )
    var settings = try variables.settings(from: request.environment)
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
    return settings
  }

  private func adjust(_ rights: inout ProcessRights, for program: DriverProgram) {
    rights.isForFiles = program.usesEngine
    // The container has its own /tmp, and the engine's socket may be in that of the node.
    if program.usesEngine {
      rights.hasOwnTmp = false
      rights.hasOwnSharedMemory = false
    }
    if container.mounts.contains(where: \.source.isInSharedMemory) { rights.hasOwnSharedMemory = false }
  }

  /// Whether the task can start although the node lacks its directory.
  private func mayStartInImage(_ request: SpawnRequest) -> Bool {
    let files = [request.outputFiles.stdout, request.outputFiles.stderr]
    return !container.image.isEmpty && !request.directory.isEmpty
      && (spawn.template.namesDirectory || request.arguments.isEmpty)
      && container.mounts.mount(containing: request.directory) == nil
      && files.allSatisfy { $0?.hasPrefix("/") ?? true }
  }

  /// The task's own mounts, and those that it needs to work like other tasks. Parents come first.
  private func mounts(in directory: String, for account: Account?) -> [ContainerMount] {
    // Inputs from shared directories are symbolic links.
    let usedShares = shares.filter { share in
      spawn.dataSetSearch.found?.local.keys.contains { $0.set == share.set } == true
    }
    // The task's directory is mounted for writing, and a share inside it stays writable.
    let separateShares = usedShares.filter { share in
      directory.pathParts.isEmpty || !share.directory.pathParts.starts(with: directory.pathParts)
    }
    var added = separateShares.map { ContainerMount(source: $0.directory, isReadOnly: true) }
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
