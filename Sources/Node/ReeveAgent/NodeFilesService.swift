import Foundation
import GRPCCore
import ReeveCore
import ReeveNode
import ReeveModel
import ReeveRuntime
import ReeveWire
import Synchronization

/// Serves the output of this node's tasks, and its data to other nodes.
struct NodeFilesService: Reeve_V1_NodeFiles.SimpleServiceProtocol {
  let sandboxes: Sandboxes
  let fetcher: DataFetcher
  let shares: [String: NodeDataSet]
  let live: RunningTasks
  let cleaner: FileCleaner
  let disk: NodeDisk
  let post: @Sendable (AgentEvent) -> Void
  /// When the files of jobs were deleted, for the copies that were on their way.
  let deletions = LockedDictionary<JobID, ContinuousClock.Instant>()
  private let transfers = Transfers()
  private let startedAt = WallTime(Date())

  var store: DataStore { fetcher.store }

  /// The interval at which the output of a running task is checked.
  private static let outputPollInterval = Duration.milliseconds(50)

  init(
    sandboxes: Sandboxes,
    data: TaskData,
    live: RunningTasks,
    cleaner: FileCleaner,
    disk: NodeDisk,
    post: @escaping @Sendable (AgentEvent) -> Void
  ) {
    self.sandboxes = sandboxes
    fetcher = data.fetcher
    shares = data.shared.shares
    self.live = live
    self.cleaner = cleaner
    self.disk = disk
    self.post = post
  }

  @concurrent func readLog(
    request: Reeve_V1_ReadLogRequest,
    response: RPCWriter<Reeve_V1_LogChunk>,
    context: ServerContext
  ) async throws {
    if request.mayBeStored, request.source.ended < startedAt, !hasFiles(for: request) {
      throw RPCError(code: .notFound, message: "an earlier machine may have run the attempt")
    }
    if request.hasFiles { return try await readSandbox(request, to: response) }
    var source = request.source
    do {
      if source.file != nil { source.account = try sandboxes.accounts.account(of: request.user) }
      try await read(source, request, to: response)
    } catch let error as MissingOutput {
      throw RPCError(code: .notFound, message: "\(error)")
    } catch let error as FileError where error.errno == EACCES {
      // The master doesn't ask again after this code.
      throw RPCError(code: .notFound, message: "\(error)")
    } catch let error as PathThreads.Timeout {
      throw RPCError(code: .failedPrecondition, message: "\(error)")
    } catch is TaskAccounts.Unusable {
      throw RPCError(code: .notFound, message: "the node doesn't run tasks of \(request.user.quoted)")
    }
  }

  /// Whether the node has the requested part of an attempt. It may keep only a copy of the other part.
  private func hasFiles(for request: Reeve_V1_ReadLogRequest) -> Bool {
    let attempt = ArchivedAttempt(AttemptID(request.attempt), of: request.keptAs, hasFailed: request.failed)
    let isInSandbox = request.hasFiles || !request.file.isEmpty
    return sandboxes.isRunning(attempt.id)
      || sandboxes.archive.has(isInSandbox ? .sandbox(attempt) : .output(attempt))
  }

  @concurrent private func read(
    _ source: AttemptStream,
    _ request: Reeve_V1_ReadLogRequest,
    to response: RPCWriter<Reeve_V1_LogChunk>
  ) async throws {
    let attempt = AttemptID(request.attempt)
    var offset = request.offset
    let wantsTail = request.last > 0 || request.lastLines > 0
    let size = wantsTail ? try await sandboxes.access(source) { sandboxes.size(of: source) } : 0
    if request.last > 0 { offset = max(offset, size - min(size, request.last)) }
    if request.lastLines > 0 {
      // Each line has at least one byte.
      if size > request.lastLines {
        let lines = Int(clamping: request.lastLines)
        offset = max(
          offset,
          try await sandboxes.access(source) { try sandboxes.start(ofLast: lines, in: source) }
        )
      }
      // An empty part says that all output is new. The reader shows only the last lines of existing output.
      if request.follow, size == 0 { try await response.write(Reeve_V1_LogChunk()) }
    }
    var room = request.limit == 0 ? Int.max : Int(request.limit)
    guard request.follow else { return try await send(source, to: response, from: &offset, room: &room) }
    let changes = Outbox<Bool>()
    sandboxes.follow(attempt, changes)
    let clock = Task {
      while !Task.isCancelled {
        try await Task.sleep(for: Self.outputPollInterval)
        changes.post(false)
      }
    }
    defer {
      clock.cancel()
      sandboxes.unfollow(attempt, changes)
    }
    changes.post(false)
    while let change = await changes.next() {
      let hasEnded = change.contains(true)
      do { try await send(source, to: response, from: &offset, room: &room) } catch is PathThreads.Timeout
        where !hasEnded
      {
        // The task waits for the same file system.
      }
      if hasEnded || room == 0 { return }
    }
  }

  /// Sends the available output from `offset` on, up to `room` bytes.
  @concurrent private func send(
    _ source: AttemptStream,
    to response: RPCWriter<Reeve_V1_LogChunk>,
    from offset: inout UInt64,
    room: inout Int
  ) async throws {
    while room > 0 {
      let count = min(chunkBytesMax, room)
      let (piece, size) = try await sandboxes.access(source) { [offset] in
        let piece = try sandboxes.read(source, from: offset, count: count)
        return (piece, piece.bytes.isEmpty ? 0 : sandboxes.size(of: source))
      }
      guard !piece.bytes.isEmpty else { return }
      var chunk = Reeve_V1_LogChunk()
      chunk.offset = piece.offset
      chunk.data = Data(piece.bytes)
      chunk.size = size
      try await response.write(chunk)
      room -= piece.bytes.count
      offset = piece.offset + UInt64(piece.bytes.count)
    }
  }

  @concurrent func readUse(
    request: Reeve_V1_ReadUseRequest,
    context: ServerContext
  ) async throws -> Reeve_V1_ReadUseReply {
    var reply = Reeve_V1_ReadUseReply()
    reply.uses = request.attempts.compactMap { live[AttemptID($0)].map { Reeve_V1_AttemptUse($0) } }
    return reply
  }

  @concurrent func resize(
    request: Reeve_V1_ResizeRequest,
    context: ServerContext
  ) async throws -> Reeve_V1_ResizeReply {
    do {
      let change = try ResourceChange(wire: request.change)
      let attempt = AttemptID(request.attempt)
      var reply = Reeve_V1_ResizeReply(
        .success(try await live.resizing.resize(attempt, change, key: request.key))
      )
      reply.timeLimitMicros = live.running[attempt]?.timeLimit?.microseconds ?? 0
      return reply
    } catch {
      return Reeve_V1_ResizeReply(.failure(Refusal(ofRequest: error)))
    }
  }

  private final class Transfers: Sendable {
    let slots = Mutex(TransferSlots())
  }

  @concurrent func readData(
    request: Reeve_V1_ReadDataRequest,
    response: RPCWriter<Reeve_V1_DataChunk>,
    context: ServerContext
  ) async throws {
    guard let name = try? DataName(parsing: request.name),
      let checksum = DataChecksum(bytes: request.checksum),
      let start = Int64(exactly: request.offset)
    else {
      throw RPCError(
        code: .invalidArgument,
        message: "invalid file name \(request.name.quoted) or checksum"
      )
    }
    let share = name.isSharedVersion && store.item(name) == nil ? shares[name.set] : nil
    // A share that hangs must not take the places of other readers.
    do { try await share?.access { _ in } } catch {
      throw RPCError(code: .failedPrecondition, message: "\(error)")
    }
    guard transfers.slots.withLock({ $0.admit(request.user) }) else {
      throw RPCError(code: .resourceExhausted, message: "the node is serving too many transfers")
    }
    var offset = start
    defer {
      transfers.slots.withLock { $0.release(request.user) }
      if offset > start { post(.served(offset - start)) }
    }
    // The file system of a shared directory may not answer. `TransferSlots` limits the blocked threads.
    try await withTaskExecutorPreference(FileThreads.shared) {
      try await send(name, checksum, in: share?.directory, to: response, from: &offset)
    }
  }

  @concurrent private func send(
    _ name: DataName,
    _ checksum: DataChecksum,
    in share: SharedDirectory?,
    to response: RPCWriter<Reeve_V1_DataChunk>,
    from offset: inout Int64
  ) async throws {
    do throws(DataError) {
      var chunk = Reeve_V1_DataChunk()
      let reader =
        if let share { try share.read(name.path, checksum) } else { try store.read(name, checksum) }
      chunk.executable = reader.isExecutable
      chunk.savedMicros = reader.modified.microseconds
      try await reader.send(as: "\(name)", in: chunk, to: response, from: &offset)
    } catch {
      // The file is missing or has changed. The rack scheduler must know that, because it named this node to
      // the reader.
      let lostNames = error.kind == .system || share != nil ? [] : store.dropChanged([name])
      if !lostNames.isEmpty { post(.dataLost(lostNames)) }
      throw RPCError(error)
    }
  }
}

extension Reeve_V1_ReadLogRequest {
  var source: AttemptStream {
    AttemptStream(
      attempt: AttemptID(attempt),
      name: keptAs,
      stream: stderr ? .stderr : .stdout,
      file: file.isEmpty ? nil : file,
      ended: WallTime(microseconds: endedMicros),
      hasFailed: failed
    )
  }
}
