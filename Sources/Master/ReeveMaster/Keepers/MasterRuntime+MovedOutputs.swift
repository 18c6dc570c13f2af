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
    guard !names.isEmpty, let keeper = await findKeeper(of: names) else { return nil }
    lastKeeper.value = keeper
    var redirected = request
    redirected.files.outputs = names
    return (redirected, keeper)
  }

  private func findKeeper(of names: [String]) async -> String? {
    @Sendable func hasAll(_ node: String) async -> Bool {
      (try? await nodes.listData(.with { $0.names = names }, on: node))?.count == names.count
    }
    if let last = lastKeeper.value, await hasAll(last) { return last }
    let candidates = await livingNodes().keys.sorted()
    let answers = try? await candidates.concurrentMap(atMost: NodeTunnels.listsMax) { await hasAll($0) }
    return answers?.firstIndex(of: true).map { candidates[$0] }
  }
}

extension Reeve_V1_ReadLogRequest {
  var fileID: JobID { JobID(String(keptAs.prefix { $0 != "/" })) }
}
