package import ReeveModel

/// Keeps free room from less urgent tasks until the next short round or pass, while a task waits for the nodes with its inputs.
package enum InputWaitRule: ClaimRule {
  package static func claim(for count: Int, of needs: TaskNeeds, on node: Int) -> Claim {
    var claim = Claim(by: Self.self, on: node, for: needs)
    claim.count = count
    claim.start = .distantPast
    return claim
  }

  package static func explain(_: ClaimConflict) -> (code: Explanation.ReasonCode, sentence: String)? { nil }
}
