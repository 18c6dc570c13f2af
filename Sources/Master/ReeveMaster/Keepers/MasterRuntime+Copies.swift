import ReeveModel
import ReeveReplication
import ReeveRuntime
import ReeveWire
import SwiftProtobuf

// Finds the copies of an attempt's files on other nodes than its own.
extension MasterRuntime {
  /// A node that has the requested stream or sandbox. `nil`: none that is up has it.
  func findCopy(for request: Reeve_V1_ReadLogRequest, except origin: String) async -> String? {
    // Reeve doesn't keep a file outside the sandbox.
    guard !request.file.hasPrefix("/") else { return nil }
    let isInSandbox = request.hasFiles || !request.file.isEmpty
    let holdings = await holdings(of: request.fileID).filter { $0.node != origin }
    return holdings.first { (isInSandbox ? $0.sandboxes : $0.outputs).contains(request.attempt) }?.node
  }

  /// Redirects a request for a lost sandbox to a node that has all outputs of its attempt.
  /// - Returns: `nil` if the attempt has none, or if no node has them.
  func findOutputs(for request: Reeve_V1_ReadLogRequest) async
    -> (request: Reeve_V1_ReadLogRequest, node: String)?
  {
    guard request.hasFiles,
      let end = await onThread({ [history] in history.result(of: TaskNumber(request.task)) }),
      end.attempt == AttemptID(request.attempt)
    else { return nil }
    let names = (end.detail?.outputs.files ?? []).compactMap { $0.name(in: request.fileID)?.description }
    guard !names.isEmpty else { return nil }
    for holder in await holdings(of: request.fileID)
    where holder.publishers.contains(request.attempt) {
      let files = try? await nodes.listData(.with { $0.names = names }, on: holder.node)
      guard files?.count == names.count else { continue }
      var redirected = request
      redirected.files.outputs = names
      return (redirected, holder.node)
    }
    return nil
  }

  private func holdings(of job: JobID) async -> [CopySurveys.Holdings] {
    let disks = await nodeDisks()
    let realNodes = await livingNodes().values.filter { $0.state == .up && disks.contains($0.incarnation) }
    return await copySurveys.holdings(of: job, on: realNodes.map(\.name), through: nodes)
  }
}

extension Reeve_V1_ReadLogRequest {
  var fileID: JobID { JobID(String(keptAs.prefix { $0 != "/" })) }
}
