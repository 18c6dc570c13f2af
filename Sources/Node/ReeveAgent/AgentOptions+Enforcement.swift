import Glibc
import Logging
import ReeveModel
import ReeveNode

extension AgentOptions {
  /// The node's attributes, including `enforces`. It logs the protections that the host lacks.
  /// - Throws: if the operator has claimed a protection that the node lacks.
  func attributes(with controls: HostControls, log: Logger) throws(Refusal) -> [TaskTemplate.Variable] {
    let wanted = Enforcement.allCases.filter(isWanted)
    logMissing(wanted.filter { !controls.supports($0) }, to: log)
    return try membership.attributes.adding(enforced: wanted.filter(controls.supports))
  }

  private func isWanted(_ enforcement: Enforcement) -> Bool {
    switch enforcement {
    case .accounts: rights.runAs == nil
    case .memory, .cpus, .processes: limits != .none
    case .gpus: membership.units.contains { $0.name == CustomResourceAmount.gpuName }
    case .ipc: true
    }
  }

  private func logMissing(_ missing: [Enforcement], to log: Logger) {
    guard !missing.isEmpty else { return }
    let names = missing.map(\.rawValue).joined(separator: ",")
    if missing.contains(where: Enforcement.limits.contains) {
      let reason = SupervisorLog.limitsProblem(in: data) ?? "see spawn.log"
      log.warning("task limits not enforced", metadata: ["missing": "\(names)", "reason": "\(reason)"])
    } else {
      let reason = geteuid() == 0 ? "see spawn.log" : "the agent isn't root"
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
    case .gpus: false
    case .ipc: false
    }
  }
}
