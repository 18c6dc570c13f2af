import GRPCCore
import ReeveCloud
import ReeveModel
import ReeveNode
import ReeveRuntime
import ReeveWire

// An interrupted node passes on all its checkpoints. Those that it keeps for others are included, because the
// node that saved them may be gone already.
extension CheckpointCopies {
  /// The number of checkpoints that are sent at the same time.
  private static let handOversMax = 8

  /// Copies the newest checkpoint of each task to another node.
  /// - Parameter busy: Tasks whose checkpoint is being copied already.
  /// - Returns: Whether all checkpoints are elsewhere now.
  func handOver(except busy: Set<TaskNumber>) async -> Bool {
    guard let ages = try? store.ages() else { return false }
    // The most recent ones come first, because their tasks are the most likely to continue.
    let tasks = ages.sorted { $0.1 < $1.1 }.compactMap { UInt64($0.0).map { TaskNumber($0) } }
    let waiting = tasks.filter { !busy.contains($0) }
    let results = try? await waiting.concurrentMap(atMost: Self.handOversMax) { task in
      await withTaskExecutorPreference(FileThreads.shared) { await self.handOver(task) }
    }
    return busy.isEmpty && results?.contains(false) == false
  }

  private func handOver(_ task: TaskNumber) async -> Bool {
    guard let localCheckpoints = try? store.list("\(task)") else { return false }
    guard let newest = localCheckpoints.max(), handedOver[task] != newest else { return true }
    if store.isEvicted(newest, of: "\(task)") { return true }
    if await isNeeded(task), await send(newest, of: task) != nil { return false }
    handedOver.insert(newest, for: task)
    return true
  }

  /// False if the task has succeeded, or if the master has removed this node and so needs none of its files.
  private func isNeeded(_ task: TaskNumber) async -> Bool {
    do {
      let checkpointHolders = try await holders(of: task)
      return !checkpointHolders.hasKeepSeconds || checkpointHolders.keepSeconds > 0
    } catch {
      return ![.unauthenticated, .permissionDenied].contains((error as? RPCError)?.code)
    }
  }
}
