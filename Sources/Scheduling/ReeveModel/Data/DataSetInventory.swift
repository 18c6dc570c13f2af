/// The names and sizes of the files that one node has in a data set. The master remembers it.
///
/// Its size is bounded, so it names only the top levels of a large data set, and has summaries of the directories below.
package struct DataSetInventory: Hashable, Sendable {
  package struct Entry: Hashable, Sendable {
    /// A `summary` is a directory whose content has no entries.
    package enum Kind: UInt8, Sendable { case file, directory, summary }

    /// Empty: the shared directory itself.
    package var path: String
    package var kind: Kind
    /// In bytes, with everything below a directory.
    package var size: Int64 = 0
    /// The sum of a hash of path and size for each file, here or below. 0: a directory has no file.
    package var digest: UInt64 = 0
    /// The `DirectoryProbe.identity` of a directory, or the first word of a file's checksum. 0: it has none yet.
    package var identity: UInt64 = 0
    /// Whether the directory is the data set itself, or on another file system than its parent.
    package var isMountPoint = false
    /// Whether the node has lost the directory. The entries then show its earlier content.
    package var isLost = false

    package init(path: String, kind: Kind) {
      self.path = path
      self.kind = kind
    }

    package init(file path: String, size: Int64) {
      self.init(path: path, kind: .file)
      var mixer = SeededRandom(StableHash(path).value ^ UInt64(truncatingIfNeeded: size))
      self.size = size
      digest = mixer.next()
    }

    /// Counts a file or a directory towards this directory.
    package mutating func add(_ child: Entry) {
      size = size.saturatingAdd(child.size)
      digest &+= child.digest
    }

    /// Whether a path is that of this entry, or below it.
    package func contains(_ other: String) -> Bool {
      guard other.utf8.starts(with: path.utf8) else { return false }
      let slash = UInt8(ascii: "/")
      return path.isEmpty || other.utf8.dropFirst(path.utf8.count).first ?? slash == slash
    }

    var depth: Int { path.isEmpty ? 0 : path.utf8.count { $0 == UInt8(ascii: "/") } + 1 }
    var storedBytes: Int { 48 + path.utf8.count }
  }

  /// Keeps as many levels of a scan as fit, and the mount points below them. The order of entries doesn't matter.
  package struct Builder {
    private var levels: [[Entry]] = []
    private var levelBytes = 0
    private var depthMax = Int.max
    private var mountPoints: [Entry] = []
    private var mountPointBytes = 0

    /// Enough for about 500 names. Each change of an inventory is journaled as a whole.
    fileprivate static let bytesMax = 32 << 10

    package init() {}

    /// Whether `add` would keep the entry for now.
    package func needs(_ entry: Entry) -> Bool { entry.isMountPoint || entry.depth <= depthMax }

    package mutating func add(_ entry: Entry) {
      if entry.isMountPoint, mountPointBytes + entry.storedBytes <= Self.bytesMax {
        mountPoints.append(entry)
        mountPointBytes += entry.storedBytes
      }
      let depth = entry.depth
      guard depth <= depthMax else { return }
      while levels.count <= depth { levels.append([]) }
      levels[depth].append(entry)
      levelBytes += entry.storedBytes
      while levelBytes > Self.bytesMax {
        levelBytes -= DataSetInventory(levels.removeLast()).storedBytes
        depthMax = levels.count - 1
      }
    }

    package var inventory: DataSetInventory {
      var entries = levels.flatMap { $0 } + mountPoints.filter { $0.depth > depthMax }
      for i in entries.indices where entries[i].kind == .directory && entries[i].depth >= depthMax {
        entries[i].kind = .summary
      }
      return DataSetInventory(entries.sorted { $0.path.utf8.lexicographicallyPrecedes($1.path.utf8) })
    }
  }

  package var entries: [Entry]

  /// Leaves room for the levels and the mount points of a scan, and for those of lost directories.
  package static let bytesMax = 4 * Builder.bytesMax

  package init(_ entries: [Entry] = []) { self.entries = entries }

  package var storedBytes: Int { entries.reduce(0) { $0 + $1.storedBytes } }
}

/// The inventory of one node and data set, in the journal. An empty one removes the record.
package struct DataSetRecord: Hashable, Sendable {
  package var set: String
  package var node: NodeNumber
  package var inventory: DataSetInventory

  package init(_ inventory: DataSetInventory, of set: String, on node: NodeNumber) {
    self.inventory = inventory
    self.set = set
    self.node = node
  }
}

/// A directory of a data set, as a node has it now.
package struct DirectoryProbe: Hashable, Sendable {
  /// A hash of file system, inode and time of creation. It stays the same while files come and go.
  package var identity: UInt64
  package var isEmpty: Bool

  package static let absent = DirectoryProbe(identity: 0, isEmpty: false)
  package static let unreadable = DirectoryProbe(identity: 1, isEmpty: true)

  package init(identity: UInt64, isEmpty: Bool) {
    self.identity = identity
    self.isEmpty = isEmpty
  }
}
