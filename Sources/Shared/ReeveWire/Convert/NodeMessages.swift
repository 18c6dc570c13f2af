package import ReeveModel
import SwiftProtobuf

extension Reeve_V1_NodeReport {
  package init(_ report: NodeReport) {
    self.init()
    if !report.starts.isEmpty { starts = Reeve_V1_StartColumns(report.starts) }
    if !report.ends.isEmpty { ends = Reeve_V1_EndColumns(report.ends) }
    if !report.refused.isEmpty { refused = Reeve_V1_AttemptColumns(report.refused) }
    if !report.data.isEmpty { data = Reeve_V1_NodeData(report.data) }
    if let reportedHealth = report.health { health = Reeve_V1_NodeHealth(reportedHealth) }
    if let nodeUsage = report.usage { use = Reeve_V1_NodeUse(nodeUsage) }
    resized = report.resized.map { Reeve_V1_ResizedAttempt($0) }
    sharedGpus = report.sharedGPUs.map { grant in
      .with {
        $0.attempt = grant.attempt.rawValue
        $0.device = UInt32(clamping: grant.device)
      }
    }
    if let allAttributes = report.attributes {
      attributes.attributes = allAttributes.map { Reeve_V1_Variable($0) }
    }
    if let allWaits = report.waits { waits.waits = allWaits.map { Reeve_V1_AttemptWait($0) } }
    if let bytes = report.usableDisk { usableDisk = bytes }
    if let nodeWrites = report.writes { writes = Reeve_V1_NodeWrites(nodeWrites) }
  }
}

extension Reeve_V1_NodeHealth {
  init(_ health: NodeHealth) {
    self.init()
    problem = health.problem
    interruption = health.interruption?.rawValue ?? ""
    stopMicros = health.stopTime.microseconds
    guard let failure = health.hookFailure else { return }
    hookFailure.prolog = failure.hook == .prolog
    hookFailure.task = failure.task.rawValue
    hookFailure.user = failure.user
  }
}

extension NodeHealth {
  init(wire: Reeve_V1_NodeHealth) throws(WireError) {
    let stage = InterruptionStage(rawValue: wire.interruption)
    guard stage != nil || wire.interruption.isEmpty else {
      throw WireError("interruption", "unknown stage \(wire.interruption.quoted)")
    }
    self.init(
      problem: wire.problem,
      interruption: stage,
      stopTime: try WallTime("stop_micros", wire: wire.stopMicros)
    )
    guard wire.hasHookFailure else { return }
    let failure = wire.hookFailure
    hookFailure = HookFailure(
      failure.prolog ? .prolog : .epilog,
      task: TaskNumber(failure.task),
      user: failure.user
    )
  }
}

extension Reeve_V1_ResizedAttempt {
  fileprivate init(_ resized: ResizedAttempt) {
    self.init()
    attempt = resized.attempt.rawValue
    resources = Reeve_V1_Resources(resized.resources)
  }
}

extension ResizedAttempt {
  fileprivate init(wire: Reeve_V1_ResizedAttempt) throws(WireError) {
    self.init(
      attempt: AttemptID(wire.attempt),
      resources: try Resources("resources", wire: wire.resources, in: Limits.amounts)
    )
  }
}

extension NodeReport {
  package init(wire: Reeve_V1_NodeReport) throws(WireError) {
    self.init(
      starts: wire.hasStarts ? try [TaskStart]("starts", wire: wire.starts) : [],
      ends: wire.hasEnds ? try [TaskEnd]("ends", wire: wire.ends) : [],
      refused: wire.hasRefused ? try [TaskAttempt]("refused", wire: wire.refused) : [],
      health: wire.hasHealth ? try NodeHealth(wire: wire.health) : nil
    )
    if wire.hasData { data = try NodeData("data", wire: wire.data) }
    if wire.hasUse { usage = NodeUse(wire: wire.use) }
    resized = try parts("resized", wire.resized, ResizedAttempt.init(wire:))
    sharedGPUs = wire.sharedGpus.map {
      SharedGPUGrant(attempt: AttemptID($0.attempt), device: Int($0.device))
    }
    if wire.hasAttributes { attributes = try NodeRegistration.attributes(wire.attributes.attributes) }
    if wire.hasWaits { waits = wire.waits.waits.compactMap { AttemptWait(wire: $0) } }
    if wire.hasUsableDisk { usableDisk = wire.usableDisk.clamped(to: Limits.nodeAmounts) }
    if wire.hasWrites { writes = try NodeWrites("writes", wire: wire.writes) }
  }
}

extension Reeve_V1_NodeOrders {
  package init(_ commands: NodeCommands) {
    self.init()
    if !commands.launches.isNothing { launches = Reeve_V1_LaunchColumns(commands.launches) }
    if !commands.kills.isEmpty { kills = Reeve_V1_KillColumns(commands.kills) }
    acknowledged = commands.acknowledged.map { $0.rawValue }
    recalled = commands.recalled.map { $0.rawValue }
    recordedPowerCut = commands.recordedPowerCut.rawValue
    confirmsDrain = commands.confirmsDrain
    excusedTask = commands.excusedTask?.rawValue ?? 0
    if let periods = commands.windows { windows.periods = periods.map { Reeve_V1_WallPeriod($0) } }
    if let promises = commands.promisedMemory { promisedMemory.promises = promises.map { .init($0) } }
    signals = commands.signals.map { Reeve_V1_AttemptSignal($0) }
    if !commands.messages.isEmpty { messages = Reeve_V1_MessageColumns(commands.messages) }
    if !commands.data.isEmpty { data = Reeve_V1_NodeDataOrders(commands.data) }
  }
}

extension NodeCommands {
  package init(wire: Reeve_V1_NodeOrders) throws(WireError) {
    self.init()
    if wire.hasLaunches { launches = try LaunchBatch("launches", wire: wire.launches) }
    if wire.hasKills { kills = try [KillCommand]("kills", wire: wire.kills) }
    acknowledged = wire.acknowledged.map { AttemptID($0) }
    recalled = wire.recalled.map { AttemptID($0) }
    recordedPowerCut = WriteEpoch(wire.recordedPowerCut)
    confirmsDrain = wire.confirmsDrain
    if wire.excusedTask != 0 { excusedTask = TaskNumber(wire.excusedTask) }
    if wire.hasWindows { windows = try parts("windows", wire.windows.periods, Range<WallTime>.init(period:)) }
    if wire.hasPromisedMemory { promisedMemory = wire.promisedMemory.promises.map { .init(wire: $0) } }
    signals = try parts("signals", wire.signals, AttemptSignal.init(wire:))
    if wire.hasMessages { messages = try TaskMessages("messages", wire: wire.messages) }
    if wire.hasData { data = try NodeDataCommands("data", wire: wire.data) }
  }
}

extension Reeve_V1_AttemptWait {
  init(_ wait: AttemptWait) {
    self.init()
    attempt = wait.attempt.rawValue
    cause = wait.cause.rawValue
  }
}

extension AttemptWait {
  /// `nil`: the cause is unknown. A wait only informs users, so it can be left out.
  init?(wire: Reeve_V1_AttemptWait) {
    guard let cause = Cause(rawValue: wire.cause) else { return nil }
    self.init(AttemptID(wire.attempt), for: cause)
  }
}
