import DequeModule
import ReeveModel

/// Offers that frameworks haven't answered yet. Only the master has a timer for offers.
struct OfferTable: Sendable {
  struct OutstandingOffer: Sendable {
    var framework: FrameworkNumber
    /// The key of the framework's demand.
    var key: UInt32
    var shape: ShapeNumber
    var resources: Resources
    var count: Int
    var rack: RackNumber
    /// The node and the reservation of each slice, if the slices are pinned.
    var node: NodeNumber?
    var reservations: [ReservationID] = []
    /// The indices in `OfferedNodes` of a gang's nodes, by rank. Empty: each slice has one node.
    var members: [Int] = []
    /// The number of its charges in `OfferedNodes`. `nil`: the offer names its nodes.
    var charges: UInt64?
    var createdAt: Instant

    /// The demand that the offer is for.
    var name: RequestKey { RequestKey(.demand(framework, key: key), shape) }
  }

  private(set) var rows: [OfferID: OutstandingOffer] = [:]
  /// The offers of each framework since its oldest open one, in the order of their creation. Some may be answered.
  private var creationOrder: [FrameworkNumber: Deque<OfferID>] = [:]
  /// The open offers for gangs, the oldest first.
  private var gangIDs: [OfferID] = []
  private var nextNumber: UInt64 = 1
  private var lastChargeNumber: UInt64 = 0

  subscript(id: OfferID) -> OutstandingOffer? { rows[id] }

  var hasGangs: Bool { !gangIDs.isEmpty }
  var gangs: [OutstandingOffer] { gangIDs.compactMap { rows[$0] } }

  /// A number for the charges of slices, which are set aside before their offer has an ID.
  mutating func newChargeNumber() -> UInt64 {
    lastChargeNumber += 1
    return lastChargeNumber
  }

  mutating func make(_ row: OutstandingOffer, in term: Term) -> OfferID {
    let id = OfferID(term: term, number: nextNumber)
    nextNumber += 1
    rows[id] = row
    if !row.members.isEmpty { gangIDs.append(id) }
    creationOrder[row.framework, default: []].append(id)
    return id
  }

  /// Removes an offer that is answered or void.
  mutating func remove(_ id: OfferID) -> OutstandingOffer? {
    guard let row = rows.removeValue(forKey: id), var order = creationOrder.removeValue(forKey: row.framework)
    else { return nil }
    if !row.members.isEmpty { gangIDs.removeAll { $0 == id } }
    while let first = order.first, rows[first] == nil { order.removeFirst() }
    if !order.isEmpty { creationOrder[row.framework] = order }
    return row
  }

  /// When the first offer reaches the age that its framework is allowed.
  func deadline(ageMax: (FrameworkNumber) -> TimeSpan) -> Instant? {
    creationOrder.values.compactMap { $0.first.flatMap { rows[$0] } }.map {
      $0.createdAt + ageMax($0.framework)
    }.min()
  }

  /// Open offers that have reached the age that their framework is allowed, the oldest first.
  func overdue(at now: Instant, ageMax: (FrameworkNumber) -> TimeSpan) -> [OfferID] {
    var ids: [OfferID] = []
    for (framework, order) in creationOrder {
      let cutoff = now - ageMax(framework)
      ids += order.prefix { rows[$0]?.createdAt ?? cutoff <= cutoff }.filter { rows[$0] != nil }
    }
    return ids.sorted()
  }

  /// Open offers that meet a condition, the oldest first.
  func all(where isWanted: (OutstandingOffer) -> Bool) -> [OfferID] {
    rows.compactMap { isWanted($0.value) ? $0.key : nil }.sorted()
  }
}
