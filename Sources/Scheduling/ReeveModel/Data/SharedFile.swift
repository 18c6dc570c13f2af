/// A file in a shared directory, as a node has it now.
package struct SharedFile: Hashable, Sendable {
  package var path: String
  package var size: Int64 = 0
  /// A hash of inode, size and times. It changes with each write.
  package var stamp: UInt64 = 0
  /// `nil`: not computed yet.
  package var checksum: DataChecksum?
  /// Why no task can read the path, as the rest of a sentence. Empty: it is a regular file.
  package var problem = ""

  /// The attribute in which an agent registers the names of its shares.
  package static let attribute = "share"

  package init(path: String) { self.path = path }

  /// Identifies the content. Without a checksum, no other copy has the same version.
  package var version: UInt64 { checksum?.firstWord ?? stamp }
}

/// A part of a node's index of a share. It has hashes instead of paths, so that a file takes 24 bytes.
package struct DataSetPage: Hashable, Sendable {
  package enum Kind: UInt8, Sendable { case file, link, directory }

  package struct Entry: Hashable, Sendable {
    /// `DataName.dataSetKey` of the path.
    package var key: UInt64
    /// The size, with everything below a directory.
    package var bytes: Int64
    /// Some bits of the checksum. 0: not computed yet.
    package var content: UInt32
    package var kind: Kind

    package init(key: UInt64, bytes: Int64, content: UInt32 = 0, kind: Kind) {
      self.key = key
      self.bytes = bytes
      self.content = content
      self.kind = kind
    }
  }

  package var set: String
  /// The first byte of all keys.
  package var number: UInt8
  /// Sorted by key.
  package var entries: [Entry]

  package static let count = 256
  /// A page must fit into one message.
  package static let entriesMax = 100_000

  package init(set: String, number: UInt8, entries: [Entry]) {
    self.set = set
    self.number = number
    self.entries = entries
  }

  package static func number(of key: UInt64) -> UInt8 { UInt8(key >> 56) }
}

/// Versions of shared files that a job has begun to read.
package struct DataSetPins: Hashable, Sendable {
  package var job: JobNumber
  /// Two columns of equal length.
  package var keys: [UInt64] = []
  package var versions: [UInt64] = []
  /// Sentences about nodes with other versions.
  package var warnings: [String] = []

  package init(job: JobNumber) { self.job = job }

  package var storedBytes: Int { 32 * keys.count + warnings.byteCount }
}

/// A node that shares a directory, or has shared it.
package struct SharingNode: Hashable, Sendable {
  package var name: String
  package var rack: String
  package var address: String
  package var state: NodeStatus.Liveness
  /// The size of a path by the node's last scan. 0: it lacks the path. `nil`: its rack has no index yet.
  package var bytes: Int64?
  /// `nil`: the node has reported no scan.
  package var inventory: DataSetInventory?

  package init(_ status: NodeStatus, rack: String) {
    name = status.name
    self.rack = rack
    address = status.address
    state = status.state
  }
}

/// The master's answer about shares.
package enum DataSetAnswer: Hashable, Sendable {
  /// No node shares the data set, but a job has its name.
  case job
  /// `isPinned`: the job has read the input before.
  case nodes([SharingNode], isPinned: Bool)
  /// The nodes of each share, ordered by name.
  case shares([String: [SharingNode]])
  /// The master has the inventory of a scan.
  case recorded
  /// The index of the job's version for each surveyed file. `nil`: the job doesn't read that file.
  case versions([Int?], readerRack: String)
}

extension NodeStatus {
  package var shares: [String] { attributes.compactMap { $0.name == SharedFile.attribute ? $0.value : nil } }
}

extension DataName {
  /// No term gets this high.
  private static let sharedOriginBit: UInt64 = 1 << 63

  /// Whether the name can be that of a file, a directory or a pattern in a share.
  package var mayBeShared: Bool {
    origin == .none && !isObject && !isImage && !isUpload && !JobID(self.set).isAbsolute
      && !JobID(self.set).isFileID
  }

  /// The name of a fetched copy of a shared file. Each content has its own, so a copy is never outdated.
  package func sharedVersion(_ checksum: DataChecksum) -> DataName {
    bound(to: AttemptID(checksum.firstWord | Self.sharedOriginBit))
  }

  package var isSharedVersion: Bool { origin.rawValue >= Self.sharedOriginBit }

  /// Whether a task has written the file.
  package var isWritten: Bool { origin != .none && !isSharedVersion }

  /// Hashes a path of a share (FNV-1a, mixed). The empty path is the share itself.
  package static func dataSetKey(_ set: String, _ path: String) -> UInt64 {
    var hash = StableHash(set)
    hash.add(0)
    hash.add(path)
    var mixer = SeededRandom(hash.value)
    return mixer.next()
  }
}
