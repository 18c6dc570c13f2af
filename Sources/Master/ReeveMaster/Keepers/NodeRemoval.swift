import GRPCCore
import ReeveAPI
import ReeveCloud
import ReeveCore
import ReeveGateway
import ReeveModel
import ReeveRuntime
import ReeveWire
import SwiftProtobuf

/// Removes a node after its files have moved elsewhere. Each step can be repeated.
struct NodeRemoval {
  let name: String
  let call: UserCall

  /// The longest wait for stopped tasks. Those that take longer know of their stop, so they can't complete.
  private static let stopWait = Duration.seconds(5)
  private static let pollInterval = Duration.milliseconds(100)
  /// The most jobs that a rejection names.
  private static let namedJobsMax = 8
  /// One node moves its files at a time. Otherwise they could go to a node that has made its last copy.
  private static let moves = AsyncSemaphore(1)

  private var runtime: MasterRuntime { call.runtime }

  func run(discardsFiles: Bool) async throws -> Reeve_Api_V1_RemoveNodeResponse {
    var response = Reeve_Api_V1_RemoveNodeResponse()
    var stoppedCount = 0
    let pass = discardsFiles ? nil : try await Self.moves.passUnlessCancelled()
    defer { pass?.release() }
    let keepsFiles = await hasDisk() && !discardsFiles
    if keepsFiles, let loss = try await lossIfDisconnected() {
      response.warnings = ["node \(name.quoted) doesn't answer, so \(loss) are lost"]
    } else if keepsFiles {
      // The first copy comes before the stop, so that a rejection usually leaves the tasks running.
      let keeper = try await moveFiles(preferring: nil)?.keepers.first
      stoppedCount = try await stopTasks()
      if let move = try await moveFiles(preferring: keeper) {
        response.movedFileCount = Int64(move.count)
        response.movedTo = move.keepers.joined(separator: ", ")
      }
    }
    response.runningTaskCount = Int64(max(stoppedCount, try await call.perform(.removeNode(name))))
    return response
  }

  /// Whether the node is listed, and isn't virtual.
  private func hasDisk() async -> Bool {
    await runtime.loop.read { [name] core, _ in
      core.state.registry.node(named: name).map { !core.state.registry[$0].isVirtual } ?? false
    }
  }

  /// The files of a node that is gone. Its removal is how an operator lets their tasks run again.
  /// - Returns: `nil` if the node is connected, or if its rack scheduler hasn't reported on it yet.
  private func lossIfDisconnected() async throws -> String? {
    guard (try? await runtime.nodes.listData(.init(), on: name)) == nil,
      let node = try await call.fetchNodes().first(where: { $0.status.name == name })?.status,
      node.state == .suspect || node.state == .lost
    else { return nil }
    return Self.describeUnlistedFiles(of: node)
  }

  /// Drains the node, because the outputs of tasks that complete after the last copy would be lost.
  /// - Returns: The number of tasks that ran there.
  private func stopTasks() async throws -> Int {
    let drain = OperatorCommand.drain([name], within: .zero, reason: "removal")
    let count = try await call.cluster.execute(drain, [], as: nil)
    let deadline = ContinuousClock.now + Self.stopWait
    repeat {
      try await Task.sleep(for: Self.pollInterval)
    } while await runtime.livingNodes()[name]?.running ?? 0 > 0 && .now < deadline
    return count
  }

  /// Copies the node's files to the object storage, or else to other nodes.
  /// - Returns: The number of its outputs and uploads, and the nodes that have them. `nil`: no other node was needed.
  private func moveFiles(preferring lastKeeper: String?) async throws -> (count: Int, keepers: [String])? {
    let nodes = try await call.fetchNodes()
    guard let node = nodes.first(where: { $0.status.name == name })?.status else { return nil }
    if await saveToStorage() { return nil }
    guard let files = try? await runtime.nodes.listData(.with { $0.originals = true }, on: name) else {
      throw rejection(losing: Self.describeUnlistedFiles(of: node), "it doesn't answer", "try again")
    }
    let bytes = files.reduce(0) { $0 + $1.item.size }
    let others = nodes.filter { $0.status.name != name }
    let disks = await runtime.nodeDisks()
    // The last keeper has most of the files already.
    let candidates = others.filter { $0.status.name == lastKeeper }.keepers(ofBytes: 0, on: disks)
    let keeper = candidates.first ?? others.keepers(ofBytes: bytes, on: disks).first
    do { return (files.count, try await runtime.nodes.copyData(from: node, to: keeper)) } catch {
      let reason = (error as? RPCError)?.message ?? "\(error)"
      let loss = "the logs, files and checkpoints that only it has"
      guard keeper == nil else { throw rejection(losing: loss, reason, "try again, add a node") }
      let data = files.isEmpty ? "" : "\(Self.describe(files.map(\.item.name))) (\(Amounts.size(bytes))) and "
      throw rejection(losing: data + loss, reason, "add a node outside of pools or free some space")
    }
  }

  /// - Returns: Whether the object storage has all files of the node.
  private func saveToStorage() async -> Bool {
    guard let storage = runtime.storage else { return false }
    let request = Reeve_V1_SaveFilesRequest.with { $0.storage = storage.location.description }
    let reply = try? await runtime.nodes.call(name) { try await $0.saveFiles(request, options: callOptions) }
    return reply?.problem.isEmpty == true
  }

  private static func describeUnlistedFiles(of node: NodeStatus) -> String {
    let bytes = node.data.bytes - node.data.cachedBytes
    let size = bytes > 0 ? " (\(Amounts.size(bytes)) at its last report)" : ""
    return "the files that only it has\(size)"
  }

  private static func describe(_ names: [DataName]) -> String {
    let uploadCount = names.count { $0.isUpload }
    let jobs = Dictionary(grouping: names.filter { !$0.isUpload }) { JobID($0.set).stem }
    var parts = jobs.sorted { $0.key < $1.key }.prefix(namedJobsMax).map { job, outputs in
      "\(Amounts.count(outputs.count, "output")) of job \(job.quoted)"
    }
    if jobs.count > namedJobsMax {
      parts.append("those of \(Amounts.count(jobs.count - namedJobsMax, "other job"))")
    }
    if uploadCount > 0 { parts.append(Amounts.count(uploadCount, "upload")) }
    return parts.joined(separator: ", ")
  }

  private func rejection(losing loss: String, _ problem: String, _ remedy: String) -> Refusal {
    Refusal(
      .conflict,
      field: "node",
      "removing node \(name.quoted) would lose \(loss), because \(problem)",
      hint: "\(remedy), or give the files up with --discard-files"
    )
  }
}
