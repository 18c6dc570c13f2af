package import ReeveModel

/// Decides when the rack sends an offer: with any other report, otherwise at intervals.
package struct OfferReporter: Sendable {
  /// The last offer sent in this session, without its nodes.
  private var offer: RackOffer?
  private var countedIn: UInt64 = 0
  private var offeredAt: Instant?
  private var figuresAt: Instant?
  /// Versions for which the last offer was computed, even if it wasn't sent.
  private var lastInputs = Inputs()

  /// Versions of everything that an offer depends on.
  package struct Inputs: Equatable, Sendable {
    package var nodes: UInt64 = 0
    package var backlog: UInt64 = 0
    package var master: UInt64 = 0
    package var priorities: UInt64 = 0

    package init(nodes: UInt64 = 0, backlog: UInt64 = 0, master: UInt64 = 0, priorities: UInt64 = 0) {
      self.nodes = nodes
      self.backlog = backlog
      self.master = master
      self.priorities = priorities
    }
  }

  package init() {}

  /// When an offer can leave without other news. `nil`: nothing has changed.
  package func offerDue(_ versions: Inputs, every interval: TimeSpan) -> Instant? {
    guard versions != lastInputs else { return nil }
    return offeredAt.map { $0 + interval } ?? Instant(microseconds: .min)
  }

  /// When the next figures of nodes can leave.
  package func figuresDue(every interval: TimeSpan) -> Instant {
    figuresAt.map { $0 + interval } ?? Instant(microseconds: .min)
  }

  /// Records an offer that is about to be sent.
  /// - Returns: `false` if the master already has the same offer.
  package mutating func isWorthReporting(
    _ offer: RackOffer,
    countedIn: UInt64,
    as versions: Inputs,
    at now: Instant
  ) -> Bool {
    lastInputs = versions
    guard offer != self.offer || countedIn != self.countedIn else { return false }
    self.offer = offer
    self.offer?.nodes = []
    self.countedIn = countedIn
    offeredAt = now
    return true
  }

  package mutating func reportedFigures(at now: Instant) { figuresAt = now }
}
