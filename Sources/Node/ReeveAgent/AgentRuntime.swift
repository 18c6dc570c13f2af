import Foundation
import Logging
import Metrics
import ReeveCore
import ReeveRuntime
import ReeveWire
import ReeveModel

/// Connects an agent's core with its tasks and with the stream to its rack scheduler.
final class AgentRuntime<Tasks: Executor>: Sendable {
  let membership: AgentMembership
  let fence: FencingRecord
  let tunnel: MasterTunnel
  let sessions = SequenceGenerator()
  let racks = LockedDictionary<SessionNumber, Outbox<NodeUpMessage>>()
  let node = LatestValue<NodeNumber>()
  /// Posts an event to the core.
  let post: @Sendable (AgentEvent) -> Void
  private let acceptor: ConnectionAcceptor
  private let tasks: Tasks
  /// `nil`: the node has no files to lose.
  private let writeSyncer: WriteSyncer?
  private let hooks: HookRunner?
  /// `nil`: the node ends with this process.
  private let windows: WindowRecord?
  private let launches = Metric.launches.counter
  private let refusalCounter = Metric.refused.counter
  private let usageMeters = (
    cpus: Metric.nodeCPUs.meter, memory: Metric.nodeMemory.meter, disk: Metric.nodeDisk.meter,
    load: Metric.nodeLoad.meter
  )
  private let log: Logger

  init(
    _ membership: AgentMembership,
    tasks: Tasks,
    fence: FencingRecord,
    acceptor: ConnectionAcceptor,
    writes: WriteSyncer? = nil,
    hooks: HookRunner? = nil,
    windows: WindowRecord? = nil,
    log: Logger,
    post: @escaping @Sendable (AgentEvent) -> Void
  ) {
    self.membership = membership
    self.tasks = tasks
    self.fence = fence
    self.acceptor = acceptor
    tunnel = MasterTunnel(membership.dialer, servedBy: acceptor, log: log)
    self.writeSyncer = writes
    self.hooks = hooks
    self.windows = windows
    self.log = log
    self.post = post
  }

  /// Takes the IP address from which the machine reaches the masters now, for the next registration.
  func followRoute() async {
    let master = membership.masters.current
    guard let old = membership.address.value?.direct, let host = await onThread({ master.localHost() }) else {
      return
    }
    let new = Address(host: host, port: old.port)
    guard new != old, !new.isLoopback else { return }
    // This fails if the agent listens there already. After another failure, the master relays.
    try? await acceptor.listen(at: new)
    membership.address.value = NodeAddress(membership.node, at: new)
    log.info("address changed", metadata: ["address": "\(new)"])
  }

  /// Performs an effect on the core's thread.
  func perform(_ effect: AgentEffect) {
    switch effect {
    case .obey(let generation):
      do { try fence.obey(generation) } catch {
        log.critical(
          "fencing record not written, exiting",
          metadata: ["reason": "\(error)"]
        )
        exit(1)
      }
    case .storeWindows(let periods): windows?.write(periods)
    case .state(let session, var registration):
      for part in registration.removeParts() { racks[session]?.post(.part(part)) }
      racks[session]?.post(.statement(registration))
    case .report(let session, var report):
      if let usage = report.usage { measure(usage) }
      if let trace = StageTrace.shared, let end = report.ends.first {
        trace.end(.supervisor, at: end.started)
        trace.end(.process, at: end.ended)
        trace.end(.agentBack)
      }
      for part in report.removeParts() { racks[session]?.post(.part(part)) }
      racks[session]?.post(.report(report))
    case .spawn(let spawns):
      launches.increment(by: spawns.count)
      StageTrace.shared?.end(.agent)
      tasks.spawn(spawns, on: node.value ?? NodeNumber(0))
    case .notify(let messages): tasks.notify(messages)
    case .save(let attempt): tasks.save(attempt)
    case .resize(let attempt, let resources, let limit):
      tasks.resize(attempt, to: resources, timeLimit: limit)
    case .answer(let ticket, let result): tasks.answer(ticket, result)
    case .warn(let attempt, let signal): tasks.warn(attempt, signal)
    case .signal(let attempt, let signal): tasks.signal(attempt, signal)
    case .kill(let attempt, let reason, let grace): tasks.kill(attempt, reason, grace: grace)
    case .forget(let attempts): tasks.forget(attempts)
    case .fetch(let item, let address, let user): tasks.fetch(item, from: address, for: user)
    case .stopFetch(let name): tasks.stopFetch(name)
    case .findShared(let spawn, let names): tasks.findShared(names, for: spawn)
    case .findObjects(let attempt, let names): tasks.findObjects(names, for: attempt)
    case .searchStorage(let names): tasks.searchStorage(for: names)
    case .dropData(let names): tasks.drop(names)
    case .driver(let effect): tasks.perform(effect)
    case .hook(let effect): hooks?.perform(effect)
    case .handOver: tasks.handOver()
    case .sync(let sync): writeSyncer?.perform(sync)
    case .disconnect(let session, let reason):
      refusalCounter.increment()
      log.warning("leaving rack scheduler", metadata: ["reason": "\(reason)"])
      racks[session]?.close()
    }
  }

  private func measure(_ usage: NodeUse) {
    self.usageMeters.cpus.set(Double(usage.cpuMillis) / 1_000)
    self.usageMeters.memory.set(usage.memory)
    self.usageMeters.disk.set(usage.diskFree)
    self.usageMeters.load.set(Double(usage.load) / 1_000)
  }
}

/// A message to the rack scheduler. The stream's task encodes it.
indirect enum NodeUpMessage: Sendable {
  case statement(NodeRegistration)
  case report(NodeReport)
  case part(NodeReport)
  case heartbeat
}
