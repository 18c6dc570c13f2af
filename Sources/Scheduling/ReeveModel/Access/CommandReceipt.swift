/// Identifies a command and its repeats. The IDs of different users never match.
package struct CommandID: Hashable, Sendable {
  package var user: String
  /// A hash of the request ID that the client has chosen.
  package var key: UInt64
  /// A hash of the method and its arguments. It reveals a request ID that is used for another command.
  package var fingerprint: UInt64

  /// The header of gRPC and HTTP that carries the request ID.
  package static let header = "idempotency-key"

  package init(user: String, key: UInt64, fingerprint: UInt64) {
    self.user = user
    self.key = key
    self.fingerprint = fingerprint
  }
}

/// The journaled outcome of a command, which answers its repeats. RIFL calls it a completion record (Lee, 2015).
package struct CommandReceipt: Hashable, Sendable {
  package enum Outcome: Hashable, Sendable {
    case count(Int)
    /// A secret lacks its value.
    indirect case credential(CredentialRecord)
    /// The encoded response of a method that also has steps outside of the core.
    case response([UInt8])
  }

  package var id: CommandID
  package var outcome: Outcome
  package var issued: WallTime
  /// Attempts from this one on were assigned after the command.
  package var nextAttempt: AttemptID

  package init(id: CommandID, outcome: Outcome, issued: WallTime, nextAttempt: AttemptID) {
    self.id = id
    self.outcome = outcome
    self.issued = issued
    self.nextAttempt = nextAttempt
  }
}

extension [JournalEntry] {
  /// The indices of each command's changes with its receipt, and of each run's with its record.
  ///
  /// They must become durable together. A range follows those that it contains.
  package var commandRanges: [ClosedRange<Int>] {
    indices.compactMap {
      switch self[$0] {
      case .receiptIssued(_, let changes), .scheduleChanged(.ran(_, _, let changes)): ($0 - changes)...$0
      default: nil
      }
    }
  }
}

extension Refusal {
  package static let reusedRequestID = Refusal(
    .conflict,
    field: "request_id",
    "the request ID was already used for a different request",
    hint: "use a new ID for each request"
  )
}
