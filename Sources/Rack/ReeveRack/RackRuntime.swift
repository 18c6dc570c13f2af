import Logging
import Metrics
import ReeveCore
import ReeveRuntime
import ReeveWire
import ReeveModel

/// Runs the core of one rack, and passes its effects on to the streams.
final class RackRuntime: Sendable {
  private let loop: CoreLoop<RackCore>
  private let settings: RackSettings
  private let log: Logger
  private let launches = Metric.launches.counter
  private let refusalCounter = Metric.refused.counter
  let master = LockedDictionary<SessionNumber, Outbox<MasterMessage>>()
  let nodes = LockedDictionary<SessionNumber, Outbox<NodeMessage>>()
  /// The last session that the core has accepted for each node.
  private let nodeSessions = LockedDictionary<NodeNumber, SessionNumber>()
  /// The time at which the rack lost its master. `nil`: it has one.
  let orphanedSince = LatestValue<Instant>()

  /// Whether the nodes should ask a master for another rack scheduler.
  ///
  /// The rack waits a few seconds first, because a new leader is usually ready sooner. Otherwise all nodes
  /// would ask it at once.
  var isOrphaned: Bool { orphanedSince.value.map { BootClock.boot() - $0 > Self.successionTime } ?? false }
  private static let successionTime = TimeSpan.seconds(4)

  /// A message to the master. The stream's task encodes it.
  indirect enum MasterMessage: Sendable {
    case statement(RackReport)
    case report(RackReport)
    case part(RackReport)
    case heartbeat
  }

  /// A message to a node.
  indirect enum NodeMessage: Sendable {
    case welcome(Generation)
    case orders(NodeCommands)
    case part(NodeCommands)
    case tunnel(request: UInt64)
    case heartbeat
    case refused(String)
  }

  init(_ settings: RackSettings, log: Logger) {
    self.settings = settings
    self.log = log
    loop = CoreLoop(clock: BootClock())
  }

  func start() {
    loop.start("rack core", core: RackCore(settings)) { [self] effects in
      for effect in effects { perform(effect) }
    }
  }

  /// Passes the master's requests for tunnels on to the nodes of this rack.
  func requestTunnels(_ idsByNode: [UInt32: UInt64]) {
    for (node, id) in idsByNode {
      if let session = nodeSessions[NodeNumber(node)] { nodes[session]?.post(.tunnel(request: id)) }
    }
  }

  /// Stops the core, and closes the streams to its nodes.
  func stop() {
    loop.stop()
    for node in nodes.removeAll() { node.close() }
  }

  func post(_ event: RackEvent) { loop.post(event) }

  private func perform(_ effect: RackEffect) {
    switch effect {
    case .state(let session, var report):
      for part in report.removeParts() { master[session]?.post(.part(part)) }
      master[session]?.post(.statement(report))
    case .report(let session, var report):
      for node in report.nodes where node.state == .lost {
        log.warning("node lost", metadata: ["name": "\(node.name)", "reason": "\(node.trialReason)"])
      }
      if !report.ends.isEmpty { StageTrace.shared?.end(.rackBack) }
      for part in report.removeParts() { master[session]?.post(.part(part)) }
      master[session]?.post(.report(report))
    case .welcome(let session, let node, let generation):
      nodeSessions.insert(session, for: node)
      nodes[session]?.post(.welcome(generation))
    case .order(let session, _, var commands):
      if !commands.launches.isEmpty {
        launches.increment(by: commands.launches.count)
        StageTrace.shared?.end(.rack)
      }
      for part in commands.removeParts() { nodes[session]?.post(.part(part)) }
      nodes[session]?.post(.orders(commands))
    case .refuse(let session, let node, let reason):
      refusalCounter.increment()
      log.warning("node rejected", metadata: ["node": "\(node)", "reason": "\(reason)"])
      nodes[session]?.post(.refused(reason))
    }
  }
}
