package import ReeveModel

/// The store for snapshots of the master's state. Each consists of parts in order, and belongs to a position
/// of the journal.
///
/// A snapshot replaces all payloads of the journal up to its position. The store doesn't decode the parts.
package protocol Snapshots {
  /// Lists all complete snapshots.
  /// - Parameter warn: Called with a sentence for each snapshot that is damaged or can't be read now.
  /// - Returns: The snapshots.
  /// - Throws: `JournalError` if a snapshot belongs to another cluster or has a later format. This version
  ///   must not use the directory then.
  func list(warn: (String) -> Void) throws -> SnapshotList

  /// Passes all parts to `body`, in order.
  /// - Throws: The error of `body`. `JournalError`, with the code `damaged` if a part is damaged.
  func read(_ snapshot: SnapshotManifest, _ body: (_ part: [UInt8]) throws -> Void) throws

  /// Creates a snapshot from the parts that `parts` passes to its argument. It is complete and durable on
  /// return.
  /// - Throws: `JournalError`, or the error of `parts`.
  func write(
    position: UInt64,
    version: ReleaseVersion,
    parts: (_ add: (_ part: [UInt8]) throws -> Void) throws -> Void
  ) throws -> SnapshotManifest

  /// Deletes the snapshots of earlier positions.
  func removeOlder(than position: UInt64) throws
}

/// The snapshots in a store.
package struct SnapshotList: Sendable {
  /// The complete snapshots, the newest first.
  package var complete: [SnapshotManifest] = []
  /// The position of the newest snapshot whose manifest can't be read now but may be intact. 0: there is
  /// none.
  package var unreadable: UInt64 = 0
}

/// The content of a snapshot. The manifest is written last, so a snapshot without one is incomplete.
package struct SnapshotManifest: Hashable, Codable, Sendable {
  package struct Part: Hashable, Codable, Sendable {
    package let name: String
    /// The length of the compressed file.
    package let bytes: Int
    package let unpackedBytes: Int
    /// The CRC-32C checksum of the compressed file.
    package let checksum: UInt32
  }

  /// The number of the version whose format the parts have.
  package let version: UInt32
  /// The cluster's ID in hexadecimal.
  package let cluster: String
  /// The last position of the journal that is included.
  package let position: UInt64
  package let parts: [Part]

  package var unpackedBytes: Int { parts.reduce(0) { $0 + $1.unpackedBytes } }
}
