package import ReeveModel

/// Decides which connections to a node's sockets stay open, and for which attempt each may speak.
///
/// The attempts of a connection are fixed when it opens, and only become fewer. Each user has separate limits.
package struct TaskConnectionTable: Sendable {
  package struct ID: Hashable, Sendable {
    /// `nil`: the user has no task here. Such users share their limits, because one person can have many IDs.
    package let user: UInt32?
    fileprivate let number: UInt64
  }

  private struct Row {
    /// `nil`: the process isn't identified yet.
    var attempts: Set<AttemptID>?
    var isBound = false
    var longestRequestBytes = 0
  }

  /// Connections per task. Each process of a parallel program may wait for a warning.
  private static let taskMax = 128
  /// Connections that each task gets beyond `userMax`, so that a few tasks can't lock the others out.
  private static let guaranteedConnections = 2
  /// The sum of the longest request of each connection of a user. The agent keeps incomplete requests in memory.
  private static let userBytesMax = 16 << 20

  /// Connections per user. As many again may wait for their identification.
  private let userMax: Int
  private var rows: [UInt32?: [ID: Row]] = [:]
  private var lastNumber: UInt64 = 0

  /// - Parameter descriptors: the agent's limit of open files.
  package init(descriptors: Int) { userMax = min(4 * Self.taskMax, descriptors / 8) }

  /// Counts a new connection until `close`. `nil`: too many wait for their identification.
  package mutating func open(for user: UInt32?) -> ID? {
    guard rows[user, default: [:]].values.count(where: { $0.attempts == nil }) < userMax else { return nil }
    lastNumber += 1
    let id = ID(user: user, number: lastNumber)
    rows[user, default: [:]][id] = Row()
    return id
  }

  /// Sets the attempts to which the process may belong.
  /// - Returns: `false` if they have too many connections.
  package mutating func identify(_ id: ID, among attempts: Set<AttemptID>) -> Bool {
    let others = rows[id.user, default: [:]].values.compactMap(\.attempts)
    let limit = others.count < userMax ? Self.taskMax : Self.guaranteedConnections
    guard others.count(where: { $0 == attempts || !$0.isDisjoint(with: attempts) }) < limit else {
      return false
    }
    rows[id.user]?[id]?.attempts = attempts
    return true
  }

  package func attempts(of id: ID) -> Set<AttemptID> { rows[id.user]?[id]?.attempts ?? [] }

  package func isBound(_ id: ID) -> Bool { rows[id.user]?[id]?.isBound == true }

  /// Restricts a connection to the attempt to which its process belongs.
  /// - Returns: `false` if it may not speak for this attempt.
  package mutating func bind(_ id: ID, to attempt: AttemptID) -> Bool {
    guard attempts(of: id).contains(attempt) else { return false }
    rows[id.user]?[id]?.attempts = [attempt]
    rows[id.user]?[id]?.isBound = true
    return true
  }

  /// - Returns: `false` if the user's requests would take too much memory.
  package mutating func reserve(requestBytes: Int, for id: ID) -> Bool {
    guard let reserved = rows[id.user]?[id]?.longestRequestBytes, requestBytes > reserved else { return true }
    let total = rows[id.user, default: [:]].values.reduce(0) { $0 + $1.longestRequestBytes }
    guard total - reserved + requestBytes <= Self.userBytesMax else { return false }
    rows[id.user]?[id]?.longestRequestBytes = requestBytes
    return true
  }

  /// - Returns: the connections that have lost their last attempt, in any order.
  package mutating func end(_ attempt: AttemptID) -> [ID] {
    let affected = rows.values.joined().filter { $0.value.attempts?.contains(attempt) == true }.map(\.key)
    for id in affected { rows[id.user]?[id]?.attempts?.remove(attempt) }
    return affected.filter { attempts(of: $0).isEmpty }
  }

  package mutating func close(_ id: ID) {
    rows[id.user]?[id] = nil
    if rows[id.user]?.isEmpty == true { rows[id.user] = nil }
  }
}
