import ReeveModel

/// Sessions of racks, with their offers and the commands in transit.
///
/// None of this is journaled. Racks report it again when a session opens.
struct RackSessions: Sendable {
  private(set) var rows: [RackSession] = []
  /// Rack schedulers without a rack, the longest waiting first.
  private(set) var standbys: [StandbyScheduler] = []
  private var racksBySession: [SessionNumber: RackNumber] = [:]
  /// Whether sessions opened or closed since the racks were last spread evenly. Otherwise each turn would
  /// have to check that.
  var mayBeUneven = false

  subscript(rack: RackNumber) -> RackSession {
    @inline(__always) _read { yield rows.span[rack.index - 1] }
    @inline(__always) _modify { yield &rows[rack.index - 1] }
  }

  /// Rack of a session. `nil`: the rack has a newer session, or there is none.
  func rack(of session: SessionNumber) -> RackNumber? { racksBySession[session] }

  struct StandbyScheduler: Sendable {
    var session: SessionNumber
    var hello: RackHello
  }

  /// Adds rows for new racks.
  /// - Parameters:
  ///   - count: number of racks.
  ///   - since: time from which new racks count as disconnected.
  mutating func grow(to count: Int, disconnectedSince since: Instant) {
    while rows.count < count { rows.append(RackSession(disconnectedSince: since)) }
  }

  /// Adds a standby scheduler. A newer session of the same process replaces the older one.
  ///
  /// It ends the grace after a take-over, because it shows that rack schedulers have found this leader.
  mutating func offer(_ standby: StandbyScheduler, at now: Instant) {
    for i in rows.indices { rows[i].disconnectedSince = rows[i].disconnectedSince.map { min($0, now) } }
    standbys.removeAll { $0.hello.incarnation == standby.hello.incarnation }
    standbys.append(standby)
    mayBeUneven = true
  }

  /// Takes a standby scheduler of the process that serves the fewest racks.
  mutating func takeStandby() -> StandbyScheduler? {
    let rackCountsByAddress = rackCountsByAddress
    let counts = standbys.map { rackCountsByAddress[$0.hello.address] ?? 0 }
    guard let lowestCount = counts.min(), let emptiestIndex = counts.firstIndex(of: lowestCount) else {
      return nil
    }
    return standbys.remove(at: emptiestIndex)
  }

  /// Takes the longest waiting standby scheduler at an address.
  mutating func takeStandby(at address: String) -> StandbyScheduler? {
    standbys.firstIndex { $0.hello.address == address }.map { standbys.remove(at: $0) }
  }

  /// The addresses of other processes that could take a rack. A rack that is claimed by name has none.
  func alternatives(for rack: RackNumber) -> [String] {
    self[rack].isOwn ? [] : standbys.map(\.hello.address).filter { $0 != self[rack].address }
  }

  /// Number of racks that each process serves, by address. Includes standby processes without a rack.
  var rackCountsByAddress: [String: Int] {
    var rackCountsByAddress = Dictionary(standbys.map { ($0.hello.address, 0) }) { a, _ in a }
    for row in rows where row.session != nil { rackCountsByAddress[row.address, default: 0] += 1 }
    return rackCountsByAddress
  }

  mutating func extendDeadlines(by gap: TimeSpan) {
    for i in rows.indices { rows[i].disconnectedSince = rows[i].disconnectedSince.map { $0 + gap } }
  }

  /// Opens a session for a rack.
  /// - Returns: The session that it replaces.
  mutating func open(_ session: SessionNumber, rack: RackNumber, _ hello: RackHello) -> SessionNumber? {
    mayBeUneven = true
    let olderSession = self[rack].session
    if let olderSession { racksBySession[olderSession] = nil }
    let nodes = self[rack].nodes
    let expiringNodes = self[rack].expiringNodes
    self[rack] = RackSession()
    self[rack].session = session
    self[rack].isOwn = hello.claim == .own
    self[rack].address = hello.address
    self[rack].version = hello.version
    self[rack].nodes = nodes
    self[rack].expiringNodes = expiringNodes
    racksBySession[session] = rack
    return olderSession
  }

  mutating func close(_ session: SessionNumber, disconnectedSince time: Instant) {
    mayBeUneven = true
    standbys.removeAll { $0.session == session }
    guard let rack = racksBySession.removeValue(forKey: session) else { return }
    self[rack].session = nil
    self[rack].disconnectedSince = time
    self[rack].isSynchronized = false
  }
}
