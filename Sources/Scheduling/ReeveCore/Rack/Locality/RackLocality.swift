import ReeveModel

/// Files of the rack's nodes, and the state of delay scheduling.
struct RackLocality: Sendable {
  var catalogue = DataCatalogue()
  var lookups = PendingDataLookups<Int>()
  var releaseRates = SlotReleaseRates()
  /// The launch that others can pass to run near their data, and until when.
  var overtaken: (launch: UInt64, until: Instant)?
  /// The earliest deadline of launches that wait for a node with their data.
  var delayedUntil: Instant?
}
