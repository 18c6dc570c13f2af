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
    /// The number of its charges in `OfferedNodes`. `nil`: the slices are pinned.
    var charges: UInt64?
    var createdAt: Instant

    /// The demand that the offer is for.
    var name: RequestKey { RequestKey(.demand(framework, key: key), shape) }
  }

  private(set) var rows: [OfferID: OutstandingOffer] = [:]
  /// All offers since the oldest open one, in the order of their creation. Some may be answered.
  private var creationOrder = Deque<OfferID>()
  private var nextNumber: UInt64 = 1
  private var lastChargeNumber: UInt64 = 0

  subscript(id: OfferID) -> OutstandingOffer? { rows[id] }

  /// A number for the charges of slices, which are set aside before their offer has an ID.
  mutating func newChargeNumber() -> UInt64 {
    lastChargeNumber += 1
    return lastChargeNumber
  }

  mutating func make(_ row: OutstandingOffer, in term: Term) -> OfferID {
    let id = OfferID(term: term, number: nextNumber)
    nextNumber += 1
    rows[id] = row
    creationOrder.append(id)
    return id
  }

  /// Removes an offer that is answered or void.
  mutating func remove(_ id: OfferID) -> OutstandingOffer? {
    let row = rows.removeValue(forKey: id)
    while let first = creationOrder.first, rows[first] == nil { creationOrder.removeFirst() }
    return row
  }

  /// The creation time of the oldest open offer.
  var oldest: Instant? { creationOrder.first.flatMap { rows[$0]?.createdAt } }

  /// Open offers created at `cutoff` or before, the oldest first.
  func created(by cutoff: Instant) -> [OfferID] {
    creationOrder.lazy.prefix { id in rows[id].map { $0.createdAt <= cutoff } ?? true }.filter {
      rows[$0] != nil
    }
  }

  /// Open offers that meet a condition, the oldest first.
  func all(where isWanted: (OutstandingOffer) -> Bool) -> [OfferID] {
    creationOrder.filter { id in rows[id].map(isWanted) ?? false }
  }
}
