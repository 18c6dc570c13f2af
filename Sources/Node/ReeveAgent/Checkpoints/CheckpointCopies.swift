import Foundation
import GRPCCore
import GRPCNIOTransportHTTP2
import Logging
import ReeveNode
import ReeveModel
import ReeveRuntime
import ReeveWire

/// Copies checkpoints to a second node, and fetches them from there. It is used if agents share no directory.
///
/// The node's own checkpoints and the copies for others are in one store, by task number. The newest
/// checkpoint of the highest attempt counts, wherever it was made. No process has a list of all copies. The
/// master names the nodes that may have some, see `FindHolders`.
final class CheckpointCopies: Sendable {
  private typealias Node = Reeve_V1_NodeCheckpoints.Client<NodeTransport>

  let store: CheckpointDirectory
  let owners: FileOwners
  /// Whether the machine will be taken away. It then accepts no copies.
  let isInterrupted = LatestValue<Bool>()
  /// For each task, the newest checkpoint that needs no hand-over any more.
  let handedOver = LockedDictionary<TaskNumber, Checkpoint>()
  /// The master's last answer about each task's holders. Copies go there while no master answers.
  private let lastHolders = LockedDictionary<TaskNumber, [Reeve_V1_CheckpointHolder]>()
  private let membership: AgentMembership
  private let fence: FencingRecord
  private let incomingDirectory: String
  private let log: Logger

  /// The maximum number of nodes that are asked, one after the other, to take a copy.
  private static let receiversMax = 3
  /// The time to wait for a node that doesn't answer. If it has failed, the master knows that by then.
  private static let nodeReplyTimeout = Duration.seconds(30)
  /// The time during which a failed transfer of an existing checkpoint is repeated.
  private static let transferRetryTime = Duration.seconds(300)
  private static let pause = Duration.seconds(1)
  /// The time for a small call. A relayed one takes up to five round trips.
  private static let callMax = Duration.seconds(10)

  /// - Parameters:
  ///   - store: The checkpoints on this node.
  ///   - owners: The users of their tasks.
  ///   - incoming: A directory next to the store, for incomplete files.
  ///   - membership: The identity of the node.
  ///   - fence: Contains the ID of the cluster.
  ///   - log: The agent's log.
  init(
    _ store: CheckpointDirectory,
    owners: FileOwners,
    incoming: String,
    membership: AgentMembership,
    fence: FencingRecord,
    log: Logger
  ) {
    self.store = store
    self.owners = owners
    self.incomingDirectory = incoming
    self.membership = membership
    self.fence = fence
    self.log = log
  }

  private static var shortCall: CallOptions {
    var options = callOptions
    options.timeout = callMax
    return options
  }

  func holders(of task: TaskNumber) async throws -> Reeve_V1_FindHoldersReply {
    var request = Reeve_V1_FindHoldersRequest()
    request.node = membership.node
    request.task = task.rawValue
    request.cluster = .init(fence.cluster?.bytes ?? [])
    let nodeRequest = request
    let reply = try await membership.directory.call {
      try await $0.findHolders(nodeRequest, options: Self.shortCall)
    }
    lastHolders.insert(reply.holders, for: task)
    return reply
  }

  /// The nodes that should get a copy, the best one first.
  private func receivers(for task: TaskNumber) async throws -> [Reeve_V1_CheckpointHolder] {
    do { return try await holders(of: task).holders } catch {
      guard let last = lastHolders[task] else { throw error }
      return last
    }
  }

  private func call<Result: Sendable>(
    _ address: String,
    _ body: @escaping @concurrent @Sendable (Node) async throws -> Result
  ) async throws -> Result {
    try await membership.dialer.withChannel(to: NodeAddress(parsing: address)) {
      try await body(Node(wrapping: $0))
    }
  }

  // MARK: Copies on other nodes

  /// Why no node has taken a copy.
  struct Failure: Sendable {
    var reason: String
    /// Whether the cluster has no other node that could take it.
    var isOnlyNode = false
  }

  /// Asks another node to take a copy, preferably one in another rack.
  /// - Returns: `nil` if a node has taken it.
  func send(_ checkpoint: Checkpoint, of task: TaskNumber) async -> Failure? {
    guard let ownAddress = membership.address.value else {
      return Failure(reason: "the agent has just started")
    }
    var request = Reeve_V1_CopyCheckpointRequest()
    request.checkpoint = Reeve_V1_Checkpoint(checkpoint, of: task)
    request.address = ownAddress.description
    request.owner = owners[.checkpoints(of: "\(task)")]
    var problem = "no other node is available"
    do {
      var options = callOptions
      options.timeout = FetchTimeouts.time(for: try store.reader(of: checkpoint, task: "\(task)").size)
      let nodeRequest = request
      let limits = options
      let candidates = try await receivers(for: task)
      guard !candidates.isEmpty else { return Failure(reason: problem, isOnlyNode: true) }
      for holder in candidates.filter({ !$0.address.isEmpty }).prefix(Self.receiversMax) {
        do {
          _ = try await call(holder.address) { try await $0.copy(nodeRequest, options: limits) }
          return nil
        } catch { problem = "node \(holder.node.quoted) didn't accept it: \(Self.words(error))" }
      }
    } catch { problem = Self.words(error) }
    return Failure(reason: problem)
  }

  /// Asks other nodes to delete the checkpoints of an attempt and of all earlier ones.
  func drop(_ task: TaskNumber, upTo attempt: AttemptID) async throws {
    var request = Reeve_V1_DropCheckpointsRequest()
    request.task = task.rawValue
    request.upTo = attempt.rawValue
    let nodeRequest = request
    defer { lastHolders.remove(task) }
    let holders = try await holders(of: task).holders
    await withTaskGroup(of: Void.self) { group in
      for holder in holders where !holder.address.isEmpty {
        group.addTask {
          // Unreachable nodes delete their copies later, in `sweep`.
          _ = try? await self.call(holder.address) {
            try await $0.drop(nodeRequest, options: Self.shortCall)
          }
        }
      }
    }
  }

  // MARK: Checkpoints from other nodes

  /// Fetches the newest intact checkpoint of a task into the store. Waits for a master, which knows the
  /// possible holders.
  /// - Returns: The reason why there may be a newer one elsewhere. `nil`: there is none.
  /// - Throws: An error if the task is cancelled or the store of this node fails.
  func fetchNewest(_ task: TaskNumber) async throws -> String? {
    let start = ContinuousClock.now
    while true {
      let locatedCopies = try await locateCopies(for: task)
      do {
        return try await fetchNewest(
          task,
          locatedCopies,
          isLast: ContinuousClock.now - start > Self.transferRetryTime
        )
      } catch is Interrupted { try await Task.sleep(for: Self.pause) }
    }
  }

  /// The transfer failed, but another try may succeed.
  private struct Interrupted: Error {}

  /// Tries once to fetch the newest checkpoint. In the last try, an older one is accepted.
  private func fetchNewest(_ task: TaskNumber, _ locatedCopies: Found, isLast: Bool) async throws -> String? {
    let localCheckpoints = try store.list("\(task)")
    var problem =
      locatedCopies.silent.isEmpty ? nil : "\(locatedCopies.silent.joined(separator: ", ")) didn't answer"
    for checkpoint in Set(localCheckpoints).union(locatedCopies.addresses.keys).sorted(by: >) {
      var failure = ""
      var mayStillArrive = false
      if localCheckpoints.contains(checkpoint) {
        do throws(DataError) {
          try store.read(checkpoint, of: "\(task)") { path throws(DataError) in
            try CheckpointArchive.check(path)
          }
          return problem
        } catch { failure = "\(error)" }
      }
      for address in locatedCopies.addresses[checkpoint] ?? [] {
        do {
          try await fetchCheckpoint(checkpoint, of: task, from: address)
          return problem
        } catch {
          failure = "\(address): \(Self.words(error))"
          mayStillArrive = mayStillArrive || !Self.isPermanentFailure(error)
        }
      }
      if mayStillArrive, !isLast {
        log.info("checkpoint fetch failed, retrying", metadata: ["task": "\(task)", "reason": "\(failure)"])
        throw Interrupted()
      }
      problem = "checkpoint \(checkpoint) is unavailable, so it is skipped: \(failure)"
    }
    return problem
  }

  /// Whether the checkpoint is missing or damaged, so that another try can't succeed.
  private static func isPermanentFailure(_ error: any Error) -> Bool {
    if let error = error as? DataError { return error.kind != .system }
    return [.notFound, .dataLoss].contains((error as? RPCError)?.code)
  }

  private struct Found {
    /// The addresses of the nodes that have each checkpoint.
    var addresses: [Checkpoint: [String]] = [:]
    /// The nodes that didn't answer.
    var silent: [String] = []
  }

  /// Asks all possible holders, and repeats that until all have answered or the timeout is over.
  private func locateCopies(for task: TaskNumber) async throws -> Found {
    let start = ContinuousClock.now
    while true {
      do {
        let checkpointHolders = try await holders(of: task)
        let locatedCopies = await ask(checkpointHolders.tried ? checkpointHolders.holders : [], for: task)
        if locatedCopies.silent.isEmpty || ContinuousClock.now - start > Self.nodeReplyTimeout {
          return locatedCopies
        }
      } catch { log.info("checkpoint locations unavailable", metadata: ["reason": "\(Self.words(error))"]) }
      try await Task.sleep(for: Self.pause)
    }
  }

  private func ask(_ holders: [Reeve_V1_CheckpointHolder], for task: TaskNumber) async -> Found {
    var request = Reeve_V1_ListCheckpointsRequest()
    request.task = task.rawValue
    let nodeRequest = request
    return await withTaskGroup(of: (Reeve_V1_CheckpointHolder, [Checkpoint]?).self) { group in
      for holder in holders {
        group.addTask {
          do {
            let reply = try await self.call(holder.address) {
              try await $0.list(nodeRequest, options: Self.shortCall)
            }
            return (holder, reply.checkpoints.map { Checkpoint($0) })
          } catch {
            return (holder, nil)
          }
        }
      }
      return await group.reduce(into: Found()) { locatedCopies, answer in
        guard let checkpoints = answer.1 else { return locatedCopies.silent.append(answer.0.node) }
        for checkpoint in checkpoints {
          locatedCopies.addresses[checkpoint, default: []].append(answer.0.address)
        }
      }
    }
  }

  /// Keeps a copy for another agent, unless this machine will be taken away.
  func accept(_ checkpoint: Checkpoint, of task: TaskNumber, from address: String) async throws {
    if isInterrupted.value != true,
      try !store.list("\(task)").contains(checkpoint) || store.isEvicted(checkpoint, of: "\(task)")
    {
      try await fetchCheckpoint(checkpoint, of: task, from: address)
    }
    // The notice may have come during the transfer.
    if isInterrupted.value == true { throw RPCError(code: .unavailable, message: "the node is interrupted") }
  }

  /// Fetches a checkpoint from another agent. The store gets the complete file or nothing.
  private func fetchCheckpoint(_ checkpoint: Checkpoint, of task: TaskNumber, from address: String)
    async throws
  {
    try FileManager.default.createDirectory(
      atPath: incomingDirectory,
      withIntermediateDirectories: true,
      attributes: [.posixPermissions: 0o700]
    )
    let part = "\(incomingDirectory)/\(UUID().uuidString)"
    defer { unlink(part) }
    try await receive(Reeve_V1_Checkpoint(checkpoint, of: task), from: address, into: part)
    try CheckpointArchive.check(part)
    try store.keep(checkpoint, of: "\(task)") { path throws(DataError) in
      guard rename(part, path) == 0 else {
        throw DataError(.system, "can't rename \(part): \(String(cString: strerror(errno)))")
      }
      return true
    }
  }

  private func receive(
    _ checkpoint: Reeve_V1_Checkpoint,
    from address: String,
    into path: String
  ) async throws {
    try await call(address) { node in
      try await node.read(checkpoint, options: callOptions) { answer in
        try await FetchTimeouts.withoutSilence { onProgress in
          try Data().write(to: URL(filePath: path))
          let file = try FileHandle(forWritingTo: URL(filePath: path))
          var savedAt = WallTime.none
          for try await chunk in answer.messages {
            onProgress.value = BootClock.boot()
            try file.write(contentsOf: chunk.data)
            savedAt = WallTime(microseconds: chunk.savedMicros)
          }
          try file.close()
          // Users see the age of the state from which a task continues.
          try FileManager.default.setAttributes([.modificationDate: Date(savedAt)], ofItemAtPath: path)
        }
      }
    }
  }

  private static func words(_ error: any Error) -> String { (error as? RPCError)?.message ?? "\(error)" }

  // MARK: Old checkpoints

  /// The interval of the search for old checkpoints, in seconds. More recent ones are ignored.
  private static let sweepEvery = 3_600

  /// Deletes the remaining checkpoints of ended tasks, until cancelled. A task may have ended while this node
  /// was away, or without success.
  @concurrent func sweep() async {
    while !Task.isCancelled {
      do {
        for task in lastHolders.all.keys where try store.list("\(task)").isEmpty { lastHolders.remove(task) }
        for (name, age) in try store.ages() where age >= Self.sweepEvery {
          guard let task = UInt64(name).map({ TaskNumber($0) }) else { continue }
          let checkpointHolders = try await holders(of: task)
          guard checkpointHolders.hasKeepSeconds, age >= checkpointHolders.keepSeconds else { continue }
          try store.drop(name, upTo: AttemptID(.max))
        }
      } catch {
        log.warning("old checkpoints not removed", metadata: ["reason": "\(Self.words(error))"])
      }
      try? await Task.sleep(for: .seconds(Self.sweepEvery))
    }
  }
}

extension Reeve_V1_Checkpoint {
  init(_ checkpoint: Checkpoint, of task: TaskNumber) {
    self.init()
    self.task = task.rawValue
    attempt = checkpoint.attempt.rawValue
    serial = checkpoint.serial
  }
}

extension Checkpoint {
  init(_ wire: Reeve_V1_Checkpoint) { self.init(attempt: AttemptID(wire.attempt), serial: wire.serial) }
}
