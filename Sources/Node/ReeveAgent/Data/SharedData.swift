import ReeveCore
import ReeveNode
import ReeveModel

/// Shared directories of the machine, which are scanned regularly.
struct SharedData: Sendable {
  private let directories: [SharedDirectory]
  private let store: DataStore

  private static let interval = Duration.seconds(30)

  /// - Throws: `Refusal` if a path isn't a directory, or if a name is invalid or used twice.
  init(_ shares: [AgentOptions.DataShare], store: DataStore) throws(Refusal) {
    var directories: [SharedDirectory] = []
    for share in shares {
      guard !directories.contains(where: { $0.set == share.set }) else {
        throw Refusal(
          .duplicate,
          field: "--share",
          "duplicate share \(share.set.quoted)",
          hint: "give each directory its own name"
        )
      }
      directories.append(try SharedDirectory(set: share.set, path: share.directory, field: "--share"))
    }
    self.directories = directories
    self.store = store
  }

  /// Scans the directories until cancelled.
  @concurrent func watch(_ post: @Sendable (AgentEvent) -> Void) async {
    var directories = directories
    guard !directories.isEmpty else { return }
    while !Task.isCancelled {
      var isComplete = true
      for i in directories.indices {
        let scan = directories[i].scan(into: store)
        if !scan.removed.isEmpty { post(.dataLost(scan.removed)) }
        if !scan.stored.isEmpty { post(.stored(scan.stored)) }
        isComplete = isComplete && scan.isComplete
      }
      if isComplete { try? await Task.sleep(for: Self.interval) }
    }
  }
}
