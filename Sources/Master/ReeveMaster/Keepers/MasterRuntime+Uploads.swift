import Logging
import ReeveCloud
import ReeveCore
import ReeveModel
import ReeveRuntime
import ReeveWire
import SwiftProtobuf

// Restores lost copies of the uploads that schedules and unfinished tasks need.
extension MasterRuntime {
  /// The pause after a change of the nodes. It doubles while copies are lacking.
  private static let shortestPause = Duration.seconds(2)
  /// Checks without a cause find the copies that full or damaged disks have lost.
  private static let longestPause = Duration.seconds(3_600)
  /// A check calls each node with files, which would slow a fail-over down.
  private static let firstPause = Duration.seconds(60)

  /// Checks the copies whenever a node or its disk is gone, until the process ends.
  @concurrent func maintainUploads() async {
    var knownDisks = await nodeDisks()
    var pause = Self.firstPause
    var due = ContinuousClock.now + pause
    while (try? await Task.sleep(for: .seconds(1))) != nil {
      let disks = await nodeDisks()
      // A new node matters only if the last check has left something to do.
      if disks != knownDisks, pause < Self.longestPause || !knownDisks.isSubset(of: disks) {
        pause = Self.shortestPause
        due = min(due, .now + pause)
      }
      knownDisks = disks
      guard due <= .now, !disks.isEmpty else { continue }
      pause = await restoreUploads() ? Self.longestPause : min(pause * 2, Self.longestPause / 2)
      due = .now + pause
    }
  }

  /// Identifies the disks of the real nodes that aren't lost.
  func nodeDisks() async -> Set<UInt64> {
    await loop.read { core, _ in
      let nodes = core.state.registry.nodes.lazy.filter { !$0.isVirtual && !$0.isLost && !$0.isForgotten }
      return Set(nodes.map { $0.incarnation }.filter { $0 != 0 })
    }
  }

  /// - Returns: Whether all nodes have answered, and each needed upload has enough copies now.
  private func restoreUploads() async -> Bool {
    guard case .nodes(let views) = await answer(.nodes) else { return false }
    let asked = views.map(\.status).filter { $0.state == .up && $0.data.files > 0 }
    let lists = try? await asked.concurrentMap(atMost: NodeTunnels.listsMax) { [nodes] in
      try? await nodes.listData(.with { $0.uploads = true }, on: $0.name)
    }
    guard let lists else { return false }
    var isComplete = !lists.contains(nil) && views.allSatisfy { [.up, .lost].contains($0.status.state) }
    var holders: [DataItem: [(node: NodeStatus, isCopy: Bool)]] = [:]
    for (node, list) in zip(asked, lists) {
      for held in list ?? [] { holders[held.item, default: []].append((node, held.isCopy)) }
    }
    // Nodes delete fetched copies at any time, so these count only as a source.
    let lacking = holders.filter { $0.value.count { !$0.isCopy } < UserCall.uploadCopyCount }
    guard !lacking.isEmpty else { return isComplete }
    let query = Query.fileNeeds(lacking.keys.map { JobID($0.name.set) }, withInputs: true)
    guard case .fileNeeds(let needs) = await answer(query) else { return false }
    let neededSets = Set(needs.inputs)
    let disks = await nodeDisks()
    for (upload, holders) in lacking where neededSets.contains(JobID(upload.name.set)) {
      let keepers = holders.filter { !$0.isCopy }.map(\.node.name)
      let others = views.filter { !keepers.contains($0.status.name) }.keepers(ofBytes: upload.size, on: disks)
      let count = UserCall.uploadCopyCount - keepers.count
      // Repeated checks try other sources, in case a keeper can't reach one.
      guard let source = holders.randomElement()?.node else { continue }
      if await copy(upload, from: source, to: others.prefix(count)) < count { isComplete = false }
    }
    return isComplete
  }

  /// - Returns: The number of new copies.
  private func copy(_ upload: DataItem, from source: NodeStatus, to keepers: ArraySlice<NodeStatus>) async
    -> Int
  {
    var count = 0
    for keeper in keepers {
      var metadata: Logger.Metadata = ["upload": "\(upload.name.set)", "node": "\(keeper.name)"]
      do {
        try await nodes.copyData([upload.name], from: source, to: keeper)
        log.info("copy of upload restored", metadata: metadata)
        count += 1
      } catch {
        metadata["reason"] = "\(error)"
        log.warning("copy of upload not restored", metadata: metadata)
      }
    }
    return count
  }
}
