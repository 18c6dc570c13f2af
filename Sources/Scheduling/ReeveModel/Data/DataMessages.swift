/// Changes to a node's data since its last report.
package struct NodeData: Hashable, Sendable {
  /// New files. The first reports of a session list all files.
  package var stored: [DataItem] = []
  package var dropped: [DataName] = []
  /// Missing inputs of launches. The rack replies with their locations.
  package var missingInputs: [DataName] = []
  /// `nil`: unchanged.
  package var figures: DataFigures?
  /// All images on the node, at most `Limits.nodeImages`. `nil`: unchanged. A session starts with none.
  package var images: [NodeImage]?
  /// The changed pages of shares. The first reports of a session have all pages.
  package var dataSetPages: [DataSetPage] = []

  package init() {}

  package var isEmpty: Bool {
    stored.isEmpty && dropped.isEmpty && missingInputs.isEmpty && figures == nil && images == nil
      && dataSetPages.isEmpty
  }
}

/// Information for a node about its data.
package struct NodeDataCommands: Hashable, Sendable {
  /// Locations of the requested inputs.
  package var located: [DataLocation] = []
  /// The files that the master has chosen for requested inputs with unbound names.
  package var bound: [DataName] = []
  /// Files on this node that a later attempt has replaced.
  package var superseded: [DataName] = []

  package init() {}

  package var isEmpty: Bool { located.isEmpty && bound.isEmpty && superseded.isEmpty }
}

/// Messages about data between racks. The master relays them in both directions.
package struct DataExchange: Hashable, Sendable {
  /// Files that the sender is looking for on other racks.
  package var soughtNames: [DataName] = []
  package var located: [DataLocation] = []
  /// From the master: inputs of queued tasks. The rack answers each query once.
  package var queries: [InputQuery] = []
  /// From a rack: the nodes that have some of these inputs.
  package var holders: [InputHolder] = []
  /// From a rack: the ID of the last query that it has answered. 0: none in this message.
  package var lastAnswered: UInt64 = 0
  /// From the master: outputs of tasks that run again, which nodes must delete.
  package var withdrawn: [DataName] = []
  /// From the master: the files that tasks have written under sought names.
  package var bound: [DataName] = []

  package init() {}

  package var isEmpty: Bool {
    soughtNames.isEmpty && located.isEmpty && queries.isEmpty && holders.isEmpty && lastAnswered == 0
      && withdrawn.isEmpty && bound.isEmpty
  }
}

/// Asks a rack which of its nodes have the inputs of a task.
package struct InputQuery: Hashable, Sendable {
  /// Counted from 1 by the leader.
  package var id: UInt64
  /// At least one file, or a single image.
  package var names: [DataName]

  package init(id: UInt64, names: [DataName]) {
    self.id = id
    self.names = names
  }
}

/// A node that has some of the inputs of a query, or is fetching them.
package struct InputHolder: Hashable, Sendable {
  package var query: UInt64
  package var node: NodeNumber
  package var bytes: Int64

  package init(query: UInt64, node: NodeNumber, bytes: Int64) {
    self.query = query
    self.node = node
    self.bytes = bytes
  }
}

/// Data on a node, and data transferred since its agent started.
package struct DataFigures: Hashable, Sendable {
  /// Number and total size of all files.
  package var files: Int64 = 0
  package var bytes: Int64 = 0
  /// Bytes fetched from other nodes. They may be deleted.
  package var cachedBytes: Int64 = 0
  /// Input bytes of started tasks: already on the node, or fetched for them.
  package var localBytes: Int64 = 0
  package var fetchedBytes: Int64 = 0
  /// Bytes that other nodes fetched from this one.
  package var servedBytes: Int64 = 0

  package init() {}
}
