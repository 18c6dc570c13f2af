/// The log of the master's decisions. It stores payloads in order, each under its position.
///
/// A payload contains the entries of one turn. The journal doesn't decode them. Positions begin at 1 and have
/// no gaps. Only one thread uses a journal, and writes one payload at a time. It therefore has no locks and
/// isn't `Sendable`.
package protocol Journal: AnyObject {
  /// The position of the next payload. In an empty journal without a snapshot, this is 1.
  var nextPosition: UInt64 { get }

  /// Passes all durable payloads after the snapshot to `body`, in order.
  /// - Throws: The error of `body`, at once. `JournalError` if the journal can't be read.
  func replay(_ body: (_ position: UInt64, _ payload: [UInt8]) throws -> Void) throws

  /// Appends a payload, and returns its position when it is durable.
  ///
  /// After a failure, the payload may or may not be in the journal, and all later calls fail. The process
  /// must end, because its core is ahead of the journal.
  /// - Throws: `JournalError`.
  func append(_ payload: [UInt8]) throws -> UInt64
}

/// Known properties of a journal before it is read.
package struct JournalExpectation: Sendable {
  /// The ID of the cluster. Journals of others are refused.
  package let cluster: UInt128
  /// The last position that the caller has from a snapshot. Earlier segments may be missing.
  package let after: UInt64
  /// The minimum last position of the journal. It comes from the newest snapshot, even if that can't be used.
  package let lastPositionMin: UInt64
  /// The record of the cluster's term file.
  package let termRecord: TermFile.Record?

  package init(
    cluster: UInt128,
    after: UInt64 = 0,
    lastPositionMin: UInt64 = 0,
    termRecord: TermFile.Record? = nil
  ) {
    self.cluster = cluster
    self.termRecord = termRecord
    self.after = after
    self.lastPositionMin = max(after, lastPositionMin)
  }
}
