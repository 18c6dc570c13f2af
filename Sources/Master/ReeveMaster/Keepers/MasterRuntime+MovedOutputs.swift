import ReeveCloud
import ReeveCore
import ReeveModel
import ReeveReplication
import ReeveRuntime
import ReeveWire
import SwiftProtobuf

// Finds the outputs of attempts whose node was removed. Nothing records where they have moved.
extension MasterRuntime {
  /// Redirects a request for a sandbox to a node that has all outputs of its attempt.
  /// - Returns: `nil` if the attempt's node is still listed, or if no node has them.
  func findMovedOutputs(for request: Reeve_V1_ReadLogRequest) async
    -> (request: Reeve_V1_ReadLogRequest, node: String)?
  {
    guard request.hasFiles,
      let end = await onThread({ [history] in history.result(of: TaskNumber(request.task)) }),
      end.attempt == AttemptID(request.attempt),
      await loop.read({ core, _ in !core.state.registry.has(end.node) })
    else { return nil }
    let names = (end.detail?.outputs.files ?? []).compactMap { $0.name(in: request.fileID)?.description }
    guard !names.isEmpty, let keeper = await findKeeper(of: names, from: end.node) else { return nil }
    var redirected = request
    redirected.files.outputs = names
    return (redirected, keeper)
  }

  private func findKeeper(of names: [String], from origin: NodeNumber) async -> String? {
    @Sendable func hasAll(_ node: String) async -> Bool {
      (try? await nodes.listData(.with { $0.names = names }, on: node))?.count == names.count
    }
    let last = keeperSearches.all[origin]
    if let keeper = last?.keeper, await hasAll(keeper) { return keeper }
    if let last, last.failed.map({ $0.duration(to: .now) < KeeperSearch.pause }) == true { return nil }
    let candidates = await livingNodes().filter { $0.value.state == .up }.keys.sorted()
    let answers = try? await candidates.concurrentMap(atMost: NodeTunnels.listsMax) { await hasAll($0) }
    let keeper = answers?.firstIndex(of: true).map { candidates[$0] }
    let search = KeeperSearch(keeper: keeper ?? last?.keeper, failed: keeper == nil ? .now : nil)
    keeperSearches.insert(search, for: origin)
    return keeper
  }
}

/// The last search for the outputs of a removed node.
struct KeeperSearch: Sendable {
  /// It usually has the next outputs, too. `nil`: none was found so far.
  var keeper: String?
  /// `nil`: the search has found the outputs.
  var failed: ContinuousClock.Instant?

  /// The pause after a search in vain. Otherwise each task of a large array would cost a call to all nodes.
  static let pause = Duration.seconds(5)
}

extension Reeve_V1_ReadLogRequest {
  var fileID: JobID { JobID(String(keptAs.prefix { $0 != "/" })) }
}
