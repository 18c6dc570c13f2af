package import ReeveModel

/// A request to the agent of an idle machine to copy its files, so that the machine can stop.
package struct FileSaveRequest: Equatable, Sendable {
  package var node: NodeNumber
  package var name: String
  /// The address of the agent, as `node@host:port`.
  package var address: String
  /// The address of the agent that takes the node's data. `nil`: all files go to the object storage.
  package var keeper: String?
  /// Distinguishes the requests of one leader.
  package var ticket: UInt64
}

/// The nodes that have confirmed a copy of their files.
///
/// An agent notes the files of an attempt before it reports the end. So a confirmation covers all ends that
/// the master knew when it asked. Nothing is journaled: a new leader asks again.
struct FileSaves: Sendable {
  private var rows: [NodeNumber: FileSave] = [:]
  private var lastTicket: UInt64 = 0

  private struct FileSave: Sendable {
    var ticket: UInt64
    var keeper: NodeNumber?
    /// The size of the node's own data at the time of the request. Uploads change it without any attempt.
    var bytes: Int64
    var isConfirmed = false
    /// Whether the node has been silent since. It may have ended attempts that the master has given up.
    var wasAway = false
    /// The last answer, unless it was a confirmation.
    var problem = ""
    /// The time of the next request. `nil`: none is needed, or the last one is open.
    var retryAt: Instant?
    var pause = TimeSpan.seconds(1)
  }

  private static let longestPause = TimeSpan.seconds(8)

  func isConfirmed(_ node: NodeNumber) -> Bool { rows[node]?.isConfirmed == true }

  /// The last answer of a node that hasn't confirmed. Empty: there is none.
  func problem(of node: NodeNumber) -> String { rows[node]?.problem ?? "" }

  /// The node that was asked to take the data of another one.
  func keeper(of node: NodeNumber) -> NodeNumber? { rows[node]?.keeper }

  /// Forgets the confirmations of nodes on which attempts have ended.
  mutating func record(_ ends: [TaskEnd]) {
    guard !rows.isEmpty else { return }
    for end in ends { rows[end.node] = nil }
  }

  /// Forgets the confirmations that may be outdated.
  /// - Parameters:
  ///   - idle: the idle nodes of pools.
  ///   - keepers: the nodes that still keep the data that they have taken.
  mutating func review(_ idle: [NodeStatus], keepers: Set<NodeNumber>) {
    let oldRows = rows
    rows = [:]
    for status in idle {
      guard var row = oldRows[status.number], row.keeper.map(keepers.contains) ?? true else { continue }
      if status.state != .up {
        row.wasAway = true
      } else if row.wasAway || row.bytes != status.ownBytes {
        continue
      }
      rows[status.number] = row
    }
  }

  /// Asks a node, unless it has confirmed, hasn't answered yet, or has just failed.
  mutating func ask(_ status: NodeStatus, keeper: NodeStatus?, at now: Instant) -> FileSaveRequest? {
    guard status.state == .up else { return nil }
    var row = FileSave(ticket: lastTicket + 1, keeper: keeper?.number, bytes: status.ownBytes)
    if let last = rows[status.number] {
      guard let retryAt = last.retryAt, retryAt <= now else { return nil }
      row.problem = last.problem
      row.pause = min(last.pause + last.pause, Self.longestPause)
    }
    lastTicket = row.ticket
    rows[status.number] = row
    return FileSaveRequest(
      node: status.number,
      name: status.name,
      address: status.address,
      keeper: keeper?.address,
      ticket: row.ticket
    )
  }

  /// Notes an answer. `problem` says why some files have no copy. `nil`: all have one.
  mutating func record(_ request: FileSaveRequest, problem: String?, at now: Instant) {
    guard var row = rows[request.node], row.ticket == request.ticket else { return }
    row.isConfirmed = problem == nil
    row.problem = problem ?? ""
    if problem != nil { row.retryAt = now + row.pause }
    rows[request.node] = row
  }
}

extension NodeStatus {
  /// The size of the data that the node hasn't fetched from elsewhere, in bytes.
  var ownBytes: Int64 { data.bytes - data.cachedBytes }
}
