import ReeveCore
import ReeveModel

/// A message between processes of the simulation.
enum Message: Sendable {
  case hello(RackHello)
  case rackRegistration(RackReport)
  case rackReport(RackReport)
  case assignment(RackAssignment)
  /// The last message on a rack's stream. The rack belongs to another process.
  case rackRefused
  case rackOrders(RackCommands)
  /// The registration of a node, and the rack to which the master has sent the node.
  case nodeRegistration(NodeRegistration, to: RackNumber)
  case nodeReport(NodeReport)
  case welcome(Generation)
  case nodeOrders(NodeCommands)
  case locate(node: String, rack: String?)
  case rackUnreachable(node: String, at: String, reached: String)
  case located(Result<NodeLocation, Refusal>)
  case request(Int, Request)
  /// An answer of the master's core, with the tag of the request.
  case answer(Int, MasterEffect)
  case framework(SimulatedFrameworkMessage)
  /// A heartbeat. Rack schedulers also report whether they have a master.
  case beat(hasMaster: Bool)

  /// Whether the message belongs to an open session. Messages that open a session are ignored on a closed
  /// stream.
  var isOfSession: Bool {
    switch self {
    case .rackReport, .rackOrders, .nodeReport, .nodeOrders: true
    case .framework(.subscribe): false
    case .framework: true
    default: false
    }
  }

  /// The text for the trace.
  var summary: String {
    switch self {
    case .hello(let hello): "hello of \(hello.rack)"
    case .rackRegistration(let report): "statement: \(report.summary)"
    case .rackReport(let report): "report: \(report.summary)"
    case .assignment(let assignment): "assignment \(assignment.generation)"
    case .rackRefused: "refusal"
    case .rackOrders(let commands): "orders: \(commands.summary)"
    case .nodeRegistration(let registration, _):
      "statement: \(registration.running.count) running \(registration.running.map(\.start.attempt)),"
        + " ends \(registration.ends.map(\.attempt))"
    case .nodeReport(let report):
      "report: starts \(report.starts.map(\.attempt)), ends \(report.ends.map(\.attempt)),"
        + " refused \(report.refused.map(\.attempt))"
    case .welcome(let generation): "welcome under \(generation)"
    case .nodeOrders(let commands):
      "orders: launches \(commands.launches.launches.map(\.attempt)), kills \(commands.kills.map(\.attempt)),"
        + " acknowledged \(commands.acknowledged)"
    case .rackUnreachable(let node, let address, let reached): "\(node) reaches \(reached), not \(address)"
    case .locate(let node, _): "where does \(node) belong"
    case .located(let result): "located: \(result)"
    case .request(let tag, let request): "request \(tag): \(request.summary)"
    case .answer(let tag, let effect): "answer \(tag): \(effect)"
    case .framework(let message): "\(message)"
    case .beat: "beat"
    }
  }
}

/// A request of a client.
enum Request: Sendable {
  case submit(JobSpec)
  case order(OperatorCommand, [TaskSelector])
  case watch(JobID)
  case follow(TaskSelector)
  case ask(Query)

  var summary: String {
    switch self {
    case .submit(let spec): "submit \(spec.id) of \(spec.count) tasks"
    case .order(let command, let selectors): "\(command) of \(selectors.map(\.description))"
    case .watch(let job): "watch \(job)"
    case .follow(let selector): "follow \(selector.description)"
    case .ask: "ask"
    }
  }
}

extension RackReport {
  var summary: String {
    var parts: [String] = ["counted in \(countedIn)"]
    if !waiting.isEmpty { parts.append("waiting \(waiting.map(\.attempt))") }
    if !started.isEmpty { parts.append("started \(started.map(\.attempt))") }
    if !ends.isEmpty { parts.append("ends \(ends.map(\.attempt))") }
    if !returned.isEmpty { parts.append("returned \(returned.map(\.attempt))") }
    if !lost.isEmpty { parts.append("lost \(lost.map(\.name.attempt))") }
    if !preempted.isEmpty {
      parts.append("preempted \(preempted.map { "\($0.attempt) for \($0.reservation)" })")
    }
    if !grantedReservations.isEmpty {
      parts.append("grants \(grantedReservations.map { "\($0.id) on \($0.node)" })")
    }
    if !lostReservations.isEmpty { parts.append("refuses \(lostReservations)") }
    if let offer {
      parts.append("offer of \(offer.nodes.map { "\($0.node) \($0.availability) \($0.free.cpuMillis)m" })")
    }
    if !nodes.isEmpty { parts.append("nodes \(nodes.map { "\($0.number) \($0.state)" })") }
    return parts.joined(separator: ", ")
  }
}

extension RackCommands {
  var summary: String {
    var parts: [String] = []
    if batch > 0 { parts.append("batch \(batch) launches \(launches.launches.map(\.attempt))") }
    if !kills.isEmpty { parts.append("kills \(kills.map(\.attempt))") }
    if !acknowledged.isEmpty { parts.append("acknowledged \(acknowledged)") }
    if !reservations.isEmpty {
      let requests = reservations.map { request in
        "\(request.id) for shape \(request.shape)" + (request.suggestedNode.map { " on \($0)" } ?? "")
      }
      parts.append("reservations \(requests)")
    }
    if !releases.isEmpty { parts.append("releases \(releases)") }
    if !recalls.isEmpty { parts.append("recalls \(recalls.map { "\($0.count) of \($0.shape)" })") }
    if let closedNodes { parts.append("reserved \(closedNodes)") }
    if !shapes.isEmpty { parts.append("shapes \(shapes.map(\.number))") }
    if !messages.isEmpty { parts.append("messages to \(messages.all.map(\.attempt))") }
    return parts.joined(separator: ", ")
  }
}
