import ReeveCore
import ReeveModel

/// Checks that a node is declared lost only after its silence.
///
/// Time in which the rack scheduler was stopped doesn't count, and messages that have arrived are handled
/// before timeouts.
struct FailureDetectorCheck: Checker {
  static let invariant = "a node is taken for lost only after its silence"
  /// The simulator's own delays can make a turn late.
  private static let tolerance = TimeSpan.seconds(1)
  private let settings = RackSettings()
  let nodeTimeout: TimeSpan

  mutating func observe(_ event: SimulationEvent, _ ledger: ReferenceLedger) -> [String] {
    guard case .declaredLost(let node, let rack, let silence?, let stops) = event else { return [] }
    // Each stop can hide up to twice the delay from which a turn counts as late.
    let missed = TimeSpan(microseconds: 2 * settings.lateTurn.microseconds * Int64(stops))
    guard silence + missed + Self.tolerance < nodeTimeout else { return [] }
    return ["rack \(rack) takes node \(node) for lost, from which something had come \(silence) before"]
  }
}
