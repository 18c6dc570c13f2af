import Glibc
import Logging
import ReeveModel
import ReeveNode
import ReeveRuntime

extension AgentOptions {
  /// The node's attributes, including `enforces`, `hook`, `host` and `share`. It logs the protections that the host lacks.
  /// - Throws: if the operator has claimed a protection that the node lacks.
  func attributes(with controls: HostControls, _ gpuFilter: GPUFilter?, log: Logger) throws(Refusal)
    -> [TaskTemplate.Variable]
  {
    let wanted = Enforcement.allCases.filter(isWanted)
    let enforced = wanted.filter { controls.supports($0) && ($0 != .gpus || gpuFilter != nil) }
    logMissing(wanted.filter { !enforced.contains($0) }, controls, to: log)
    let names = shares.map { TaskTemplate.Variable(name: SharedFile.attribute, value: $0.set) }
    let hooks = health.hooks.keys.map { TaskTemplate.Variable(name: "hook", value: $0.rawValue) }
    // Scripts for Slurm know their node by the name of its machine.
    let hasHost =
      membership.node == Address.machineName || membership.attributes.contains { $0.name == "host" }
    let host = hasHost ? [] : [TaskTemplate.Variable(name: "host", value: Address.machineName)]
    return try (membership.attributes + names + hooks + host).adding(enforced: enforced)
  }

  /// The filter for the node's GPUs. `nil`: tasks can open all of them.
  func gpuFilter(with controls: HostControls) -> GPUFilter? {
    guard isWanted(.gpus), controls.supports(.gpus), let gpus = GPUs.local else { return nil }
    return GPUFilter(GPUs(gpus.platform, ids: membership.units.gpuIDs))
  }

  private func isWanted(_ enforcement: Enforcement) -> Bool {
    switch enforcement {
    case .accounts: rights.runAs == nil
    case .memory, .cpus, .processes: limits != .none
    case .gpus:
      isolatesGPUs && limits != .none && (!membership.units.gpuIDs.isEmpty || GPUs.local != nil)
    case .ipc: true
    }
  }

  private func logMissing(_ missing: [Enforcement], _ controls: HostControls, to log: Logger) {
    guard !missing.isEmpty else { return }
    let names = missing.map(\.rawValue).joined(separator: ",")
    if missing.contains(where: Enforcement.limits.contains) {
      let reason = SupervisorLog.limitsProblem(in: data) ?? "see spawn.log"
      log.warning("task limits not enforced", metadata: ["missing": "\(names)", "reason": "\(reason)"])
    } else {
      let lacksFiles = missing.contains(.gpus) && (controls.supports(.gpus) || GPUs.local == nil)
      let hostReason = lacksFiles ? "the device files of an offered GPU are unknown" : "see spawn.log"
      let reason = geteuid() == 0 ? hostReason : "the agent isn't root"
      log.notice("tasks not fully isolated", metadata: ["missing": "\(names)", "reason": "\(reason)"])
    }
  }
}

extension HostControls {
  fileprivate func supports(_ enforcement: Enforcement) -> Bool {
    switch enforcement {
    case .accounts: geteuid() == 0
    case .memory: contains(.memory)
    case .cpus: contains(.cpu)
    case .processes: contains(.processes)
    case .gpus: contains(.devices)
    case .ipc: contains(.ipc)
    }
  }
}
