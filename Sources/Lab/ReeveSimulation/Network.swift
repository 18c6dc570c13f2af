import ReeveCore
import ReeveModel

/// A process of the simulation. Racks and agents keep their index when they restart.
enum ProcessID: Hashable, Sendable, CustomStringConvertible {
  case master
  case rack(Int)
  case agent(Int)
  case client(Int)
  case framework(Int)

  var description: String {
    switch self {
    case .master: "master"
    case .rack(let i): "rack-\(i)"
    case .agent(let i): "node-\(i)"
    case .client(let i): "client-\(i)"
    case .framework(let i): "framework-\(i)"
    }
  }

  /// The number for the hash of the trace.
  var code: UInt64 {
    switch self {
    case .master: 1
    case .rack(let i): 1_000 + UInt64(i)
    case .agent(let i): 2_000 + UInt64(i)
    case .client(let i): 3_000 + UInt64(i)
    case .framework(let i): 4_000 + UInt64(i)
    }
  }
}

struct ConnectionID: Hashable, Sendable, CustomStringConvertible {
  var index: Int
  var description: String { "#\(index)" }
}

/// A stream between two processes, which ends when one of them dies.
struct SimulatedConnection: Sendable {
  enum Kind: Sendable {
    case rackSession
    case nodeSession
    case directory
    case user
    case frameworkSession
  }

  /// An end of the stream.
  struct StreamEnd: Sendable {
    var process: ProcessID
    var incarnation: Int
    var isOpen: Bool
    /// The number of the session at this end.
    var session: SessionNumber?
    var heardAt: Instant
  }

  /// A direction of the stream. Messages keep their order, and each has its own delay.
  struct Pipe: Sendable {
    var sent = 0
    var arrived = 0
    /// Messages from here on never arrive.
    var limit = Int.max
    var lastArrival: Instant
  }

  var kind: Kind
  /// The node that has registered. Only for the session of a node.
  var node: NodeNumber?
  /// The generation of the rack scheduler. Only for the session of a node.
  var generation = Generation.none
  var client: StreamEnd
  var server: StreamEnd
  var up: Pipe
  var down: Pipe
  /// Whether messages still reach a process after it has closed its end, because they are in its mailbox.
  var isLeaky = false

  func end(_ toServer: Bool) -> StreamEnd { toServer ? server : client }
}

/// The connections that wait until a busy server accepts them.
struct AdmissionQueue: Sendable {
  /// The time that each connection takes.
  var pace = TimeSpan.zero
  /// The time at which all remaining connections are accepted.
  var slowUntil = Instant(microseconds: 0)
  /// The time at which the newest connection is accepted.
  var last = Instant(microseconds: 0)

  /// Returns the time at which a new connection is accepted.
  mutating func admit(arriving time: Instant) -> Instant {
    guard time < slowUntil else { return time }
    last = min(slowUntil, max(last, time) + pace)
    return last
  }
}

extension World {
  /// Draws the delay of a message.
  mutating func delay() -> TimeSpan {
    guard random.chance(faults.slowMessageShare) else {
      return random.skewedSpan(.microseconds(100), .milliseconds(4))
    }
    invariants.tally[.lateMessages] += 1
    return random.span(.milliseconds(1), faults.messageDelayMax)
  }

  /// The longest delay when a stream opens. Agents wait longer than that before they give up.
  private static var openingDelayMax: TimeSpan { .seconds(1) }

  /// Opens a stream. The client's end is open at once, before the server knows of the stream.
  mutating func dial(_ kind: SimulatedConnection.Kind, from client: ProcessID, to server: ProcessID)
    -> ConnectionID
  {
    let id = ConnectionID(index: connections.count)
    let reached = now + min(delay(), Self.openingDelayMax)
    let arrival = self[server].admission.admit(arriving: reached)
    connections.append(
      SimulatedConnection(
        kind: kind,
        client: SimulatedConnection.StreamEnd(
          process: client,
          incarnation: self[client].number,
          isOpen: true,
          heardAt: now
        ),
        server: SimulatedConnection.StreamEnd(
          process: server,
          incarnation: 0,
          isOpen: false,
          heardAt: arrival
        ),
        up: SimulatedConnection.Pipe(lastArrival: arrival),
        down: SimulatedConnection.Pipe(lastArrival: arrival),
        isLeaky: options.faults && !faults.isHealed && random.chance(0.5)
      )
    )
    self[client].connections.append(id)
    addTrace(client, 1, "dials \(server) \(id)")
    if isPartitioned(client, server) {
      queue.schedule(.closed(id, toServer: false), at: now + random.span(.milliseconds(200), .seconds(2)))
    } else {
      queue.schedule(.dialled(id), at: arrival)
    }
    return id
  }

  mutating func accept(_ id: ConnectionID) {
    let server = connections[id.index].server.process
    guard self[server].isUp, !isPartitioned(connections[id.index].client.process, server) else {
      let time = now + delay()
      queue.schedule(.closed(id, toServer: false), at: time)
      return
    }
    connections[id.index].server.incarnation = self[server].number
    connections[id.index].server.isOpen = true
    self[server].connections.append(id)
  }

  /// Sends a message if the sender's end is open. Otherwise the message is lost, and the sender learns why.
  mutating func send(_ message: Message, on id: ConnectionID, from process: ProcessID) {
    let toServer = connections[id.index].client.process == process
    guard connections[id.index].end(!toServer).isOpen else { return }
    let path: WritableKeyPath<SimulatedConnection, SimulatedConnection.Pipe> = toServer ? \.up : \.down
    let index = connections[id.index][keyPath: path].sent
    // Messages that open sessions have short delays. Otherwise a new session could overtake an older one, and
    // their content doesn't show which is newer.
    let delay = message.isOfSession ? delay() : min(delay(), Self.openingDelayMax)
    let arrival = max(connections[id.index][keyPath: path].lastArrival, now + delay)
    connections[id.index][keyPath: path].sent += 1
    connections[id.index][keyPath: path].lastArrival = arrival
    queue.schedule(.arrival(id, toServer: toServer, index, message), at: arrival)
  }

  mutating func arrive(_ id: ConnectionID, toServer: Bool, _ index: Int, _ message: Message) {
    let pipe = toServer ? connections[id.index].up : connections[id.index].down
    guard index < pipe.limit else { return }
    if toServer { connections[id.index].up.arrived += 1 } else { connections[id.index].down.arrived += 1 }
    let end = connections[id.index].end(toServer)
    guard self[end.process].isUp, self[end.process].number == end.incarnation else { return }
    if !end.isOpen {
      guard connections[id.index].isLeaky, message.isOfSession else { return }
      invariants.tally[.lateBytes] += 1
    }
    if toServer { noteNode(id, message) }
    post(.heard(id, message), to: end.process)
  }

  /// Notes the messages that have arrived from nodes, even if the rack scheduler hasn't handled them yet.
  private mutating func noteNode(_ id: ConnectionID, _ message: Message) {
    guard case .rack(let i) = connections[id.index].server.process else { return }
    if case .nodeRegistration(let registration, _) = message {
      connections[id.index].node = registration.node
      racks[i].earlierHearings[id] = SimulatedRackProcess.Hearing(
        newest: racks[i].newest[registration.node],
        heardAt: racks[i].heardAt[registration.node]
      )
      racks[i].newest[registration.node] = id
    }
    guard let node = connections[id.index].node, racks[i].newest[node] == id else { return }
    racks[i].heardAt[node] = now
  }

  /// Closes one end. The other end learns of that after all earlier messages.
  mutating func close(_ id: ConnectionID, by process: ProcessID) {
    let toServer = connections[id.index].client.process == process
    if toServer {
      connections[id.index].client.isOpen = false
    } else {
      connections[id.index].server.isOpen = false
    }
    self[process].connections.removeAll { $0 == id }
    let pipe = toServer ? connections[id.index].up : connections[id.index].down
    let time = max(pipe.lastArrival, now + delay())
    queue.schedule(.closed(id, toServer: toServer), at: time)
  }

  /// Breaks a connection. Each direction loses some of its last messages.
  ///
  /// `silently`: neither end is notified, so both must detect the silence.
  mutating func cut(_ id: ConnectionID, silently: Bool) {
    addTrace(
      connections[id.index].client.process,
      2,
      "is cut off \(connections[id.index].server.process) \(id)"
    )
    for toServer in [true, false] {
      let path: WritableKeyPath<SimulatedConnection, SimulatedConnection.Pipe> = toServer ? \.up : \.down
      let pipe = connections[id.index][keyPath: path]
      connections[id.index][keyPath: path].limit =
        min(pipe.limit, pipe.arrived + random.below(pipe.sent - pipe.arrived + 1))
      guard !silently else { continue }
      let shortDelay = random.span(.microseconds(100), random.chance(0.3) ? .seconds(4) : .milliseconds(20))
      queue.schedule(.closed(id, toServer: toServer), at: max(pipe.lastArrival, now + shortDelay))
    }
  }

  mutating func handleClosed(_ id: ConnectionID, toServer: Bool) {
    let end = connections[id.index].end(toServer)
    guard end.isOpen else { return }
    if toServer {
      connections[id.index].server.isOpen = false
    } else {
      connections[id.index].client.isOpen = false
    }
    guard self[end.process].isUp, self[end.process].number == end.incarnation else { return }
    self[end.process].connections.removeAll { $0 == id }
    post(.closed(id), to: end.process)
  }

  /// Breaks all connections of a dead process. If its machine has died, the other ends aren't notified.
  mutating func dropConnections(of process: ProcessID, silently: Bool) {
    for id in self[process].connections {
      cut(id, silently: silently)
      if connections[id.index].client.process == process {
        connections[id.index].client.isOpen = false
      } else {
        connections[id.index].server.isOpen = false
      }
    }
    self[process].connections.removeAll()
  }

  func isPartitioned(_ a: ProcessID, _ b: ProcessID) -> Bool {
    partitions.contains { now < $0.until && ($0.a == a && $0.b == b || $0.a == b && $0.b == a) }
  }
}

extension SimulatedConnection {
  /// Whether an end has received nothing for 3 s.
  func isSilent(for process: ProcessID, at now: Instant) -> Bool {
    now - (client.process == process ? client.heardAt : server.heardAt) > .seconds(3)
  }
}
