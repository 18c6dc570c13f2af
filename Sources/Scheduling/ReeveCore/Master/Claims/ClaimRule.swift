package import ReeveModel

/// A reason to keep room. A rule turns values into claims, and reads no other rule.
package protocol ClaimRule: Sendable {
  /// Tells a user why a claim keeps a task from a node. `nil`: the task only waits for room.
  static func explain(_ conflict: ClaimConflict) -> (code: Explanation.ReasonCode, sentence: String)?
}

/// A rule whose claims follow from the state of the cluster. Each pass makes them again, and each short round those of changed nodes.
package protocol StandingRule: ClaimRule {
  static func claims(in cluster: ClaimInputs) -> [Claim]
}

/// All standing rules. On each node, a claim leaves room for those of earlier rules.
let standingRules: [any StandingRule.Type] = [
  MaintenanceRule.self,
  OfferRule.self,
  ReturnedGangRule.self,
  IdleGPURule.self,
]

/// The values that standing rules read. Nodes are indices in `rooms`.
package struct ClaimInputs: Sendable {
  package var now: Now
  package var rooms: CapacityIndex
  /// The nodes whose claims are needed. `nil`: all.
  package var nodes: [Int]?
  /// The nodes of each rack, in the order of their first offers. They include those that are out of service.
  package var racks: [[Int]] = []
  package var windows: [NodeNumber: [MaintenanceWindow]] = [:]
  package var offeredGangs: [OfferRule.Offer] = []
  package var returnedMembers: [ReturnedGangRule.Member] = []
  /// The most urgent first.
  package var gpuDemands: [IdleGPURule.Demand] = []

  package init(rooms: CapacityIndex, at now: Now) {
    self.rooms = rooms
    self.now = now
  }
}

/// A claim and a task that it keeps waiting, in words for users.
package struct ClaimConflict: Sendable {
  /// The quoted name of the node.
  let node: String
  /// The name of the claim's owner, and its needs. Empty: it has none.
  let owner: String
  let ownerNeeds: String
  /// Whether a short enough time limit would admit the task.
  let mayBackfill: Bool
  /// A sentence about the next maintenance window of the node. `nil`: it has none.
  let window: String?
  let timeNeed: TimeNeed
}

/// Makes the type of a rule comparable.
package struct RuleReference: Equatable, Sendable {
  let type: any ClaimRule.Type

  package static func == (a: Self, b: Self) -> Bool { a.type == b.type }
}
