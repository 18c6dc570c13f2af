/// The reason why a journal can't be opened, read or written.
package struct JournalError: Error, Equatable, Sendable, CustomStringConvertible {
  /// Stable codes for scripts and the manual.
  package enum Code: String, CaseIterable, Sendable {
    /// Another process has the journal open.
    case locked = "journal.locked"
    /// Durable bytes have changed.
    case damaged = "journal.damaged"
    /// A segment between the first and the last position is missing.
    case segmentMissing = "journal.segmentMissing"
    /// The journal was written by a later version of Reeve.
    case newerFormat = "journal.newerFormat"
    /// The journal was written by an earlier version of Reeve that this one doesn't support.
    case olderFormat = "journal.olderFormat"
    /// The journal was written by another cluster.
    case otherCluster = "journal.otherCluster"
    /// The file system, the user's quota or the process's file size limit is exhausted.
    case diskFull = "journal.diskFull"
    /// The directory or a file in it isn't writable.
    case unwritable = "journal.unwritable"
    /// The payload is larger than a frame can be.
    case payloadTooLarge = "journal.payloadTooLarge"
    /// The system refused to read, write or sync for another reason.
    case inputOutput = "journal.inputOutput"
    /// The store doesn't answer. Another try may succeed.
    case unreachable = "journal.unreachable"
    /// An earlier append failed, so this process must end.
    case unusable = "journal.unusable"
  }

  package let code: Code
  /// The problem and its location, in the form of a `Refusal`.
  package let message: String
  /// The next step. Empty: there is none.
  package let hint: String
  /// Whether the process has lacked memory or descriptors, so that the error says nothing about the file.
  package var isExhaustion = false

  package init(_ code: Code, _ message: String, hint: String = "") {
    self.code = code
    self.message = message
    self.hint = hint
  }

  /// Whether the data is intact, but of another version.
  package var isAboutFormat: Bool { code == .newerFormat || code == .olderFormat }

  package var description: String { hint.isEmpty ? message : "\(message); \(hint)" }
}
