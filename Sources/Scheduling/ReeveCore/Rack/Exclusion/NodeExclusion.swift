package import ReeveModel

/// Whether a node is excluded, because tasks failed there and not elsewhere.
package enum NodeExclusion: Hashable, Sendable {
  case trusted
  /// The node gets no launches before this time.
  case resting(until: Instant)
  /// The node gets one launch as a trial.
  case onTrial
  /// The node gets no further launches during this trial.
  case trying(AttemptID, since: Instant)

  /// Whether the node can get at least one launch.
  package var takesLaunches: Bool { self == .trusted || self == .onTrial }
}
