import FoundationEssentials
package import ReeveModel

extension InputPiece {
  package init(wire: Reeve_V1_WriteInputRequest) throws(WireError) {
    self.init(
      attempt: AttemptID(wire.attempt),
      offset: try check("offset", number: wire.offset),
      bytes: [UInt8](wire.data),
      isLast: wire.ends
    )
  }
}

extension Reeve_V1_WriteInputReply {
  package init(_ progress: InputBuffer.Receipt) {
    self.init()
    attempt = progress.attempt.rawValue
    taken = progress.taken
    closed = progress.isClosed
  }

  package init(problem: Refusal) {
    self.init()
    self.problem = Reeve_V1_Problem(problem)
  }
}
