import FoundationEssentials
package import ReeveModel

extension Reeve_V1_WriteInputRequest {
  package init(_ piece: InputPiece, job: JobID, task: String) {
    self.init()
    self.job = job.text
    self.task = task
    attempt = piece.attempt.rawValue
    offset = piece.offset
    data = Data(piece.bytes)
    ends = piece.isLast
  }
}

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
  package init(_ progress: InputBuffer.InputReceipt) {
    self.init()
    attempt = progress.attempt.rawValue
    taken = progress.taken
    closed = progress.isClosed
  }
}

extension Reeve_V1_WriteInputReply {
  package init(problem: Refusal) {
    self.init()
    self.problem = Reeve_V1_Problem(problem)
  }
}

extension InputBuffer.InputReceipt {
  /// - Throws: the refusal, if the reply contains one.
  package init(wire: Reeve_V1_WriteInputReply) throws {
    if wire.hasProblem { throw try Refusal(wire: wire.problem) }
    let taken = try check("taken", number: wire.taken)
    self.init(attempt: AttemptID(wire.attempt), taken: taken, isClosed: wire.closed)
  }
}
