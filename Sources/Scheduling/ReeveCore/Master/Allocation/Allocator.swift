import ReeveModel

/// Offers, reservations and preemptions in progress, and the requests that wait for resources.
struct Allocator: Sendable {
  let settings: MasterCore.Settings
  var offers = OfferTable()
  var reservations = ReservationTable()
  var starvation = StarvationTable()
  var failedPreemptions = FailedPreemptions()
  /// All live frameworks, without their use. `nil`: the sorter must be rebuilt.
  var sorter: DRFSorter?
  /// Frameworks with demand that fitted on no rack in the last allocation.
  var contenders: Set<FrameworkNumber> = []
  /// The first shape of the queue that fitted on no rack in the last allocation.
  var queueHead: ShapeNumber?

  init(settings: MasterCore.Settings) { self.settings = settings }
}

extension Allocator {
  /// Begins a round with the use and demand of all live frameworks.
  /// - Parameters:
  ///   - total: the resources of all nodes.
  ///   - table: the frameworks, with the use of their tasks.
  ///   - sessions: the demands and offers of the frameworks.
  ///   - queueWants: whether the queue has demand.
  ///   - now: current time.
  /// - Returns: the frameworks in fair order.
  mutating func fairShares(
    of total: ResourceSet,
    among table: FrameworkTable,
    _ sessions: FrameworkSessions,
    queueWants: Bool,
    at now: Instant
  ) -> DRFSorter {
    var shares = sorter ?? DRFSorter(of: .zero)
    if sorter == nil {
      for number in table.live { shares.add(number, of: table.role(of: number)) }
      sorter = shares
    }
    shares.begin(of: total)
    for (place, number) in table.live.enumerated() {
      let wants =
        number == .batch ? queueWants : sessions[number].wants(at: now) || !sessions[number].returned.isEmpty
      shares.update(place, use: table[number].used + sessions[number].offered, wants: wants)
    }
    shares.open()
    return shares
  }
}

// Offers that weren't answered in time.
extension Allocator {
  /// Offers that weren't answered within `offerExpiry`.
  func expiredOffers(at now: Instant) -> [OfferID] { offers.made(by: now - settings.offerExpiry) }

  /// Offers older than `offerPatience`, if another framework waits for resources.
  func hoardedOffers(at now: Instant) -> [OfferID] {
    guard !contenders.isEmpty else { return [] }
    return offers.made(by: now - settings.offerPatience).filter { id in
      guard let row = offers[id] else { return false }
      return contenders.contains { $0 != row.framework }
    }
  }

  /// The time at which the oldest offer expires.
  var offersDeadline: Instant? {
    offers.oldest.map { $0 + (contenders.isEmpty ? settings.offerExpiry : settings.offerPatience) }
  }
}
