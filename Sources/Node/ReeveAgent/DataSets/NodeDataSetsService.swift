import GRPCCore
import ReeveCore
import ReeveModel
import ReeveNode
import ReeveRuntime
import ReeveWire
import SwiftProtobuf

/// Tells the master about the files in the node's data sets.
struct NodeDataSetsService: Reeve_V1_NodeDataSets.SimpleServiceProtocol {
  let shares: [String: NodeDataSet]
  let accounts: TaskAccounts

  @concurrent func list(request: Reeve_V1_ListSharedRequest, context: ServerContext) async throws
    -> Reeve_V1_ListSharedReply
  {
    let input = try DataName(parsing: request.input)
    var reply = Reeve_V1_ListSharedReply()
    guard let share = shares[input.set] else { return reply }
    do {
      let (files, probes) = try await share.list(
        input.path,
        probing: request.directories,
        hashing: request.hashing,
        for: request.user,
        among: accounts
      )
      await share.scanner.awaitRecord(of: files ?? [])
      reply.probes = probes.map { Reeve_V1_DirectoryProbe($0) }
      reply.files = (files ?? []).map { Reeve_V1_SharedFile($0) }
      reply.tooMany = files == nil
    } catch { throw RPCError(code: .failedPrecondition, message: "\(error)") }
    return reply
  }

  @concurrent func readIndex(request: Reeve_V1_ReadDataSetIndexRequest, context: ServerContext) async throws
    -> Reeve_V1_ReadDataSetIndexReply
  {
    var reply = Reeve_V1_ReadDataSetIndexReply()
    // The master asks a node that had the data set, too.
    guard let share = shares[request.set] else {
      return .with {
        $0.scanned = true
        $0.hashed = true
      }
    }
    if request.rescan { await share.scanner.awaitScan() }
    if request.pageCount == 0 {
      do {
        reply.probes = try await share.access { $0.probe(request.directories) }.map {
          Reeve_V1_DirectoryProbe($0)
        }
      } catch { reply.problem = "\(error)" }
    }
    guard let (index, digest, lacksChecksums) = share.scanner.index.value else { return reply }
    reply.scanned = true
    reply.hashed = !lacksChecksums
    reply.digest = digest
    reply.files = index.files
    reply.bytes = index.bytes
    reply.pages = index.pages.dropFirst(Int(request.firstPage)).prefix(Int(request.pageCount)).map { page in
      var files = page
      files.entries.removeAll { $0.kind == .directory }
      return Reeve_V1_DataSetPage(files)
    }
    return reply
  }
}
