import Foundation
import GRPCCore
import GRPCNIOTransportHTTP2
import ReeveCore
import ReeveModel
import ReeveNode
import ReeveRuntime
import ReeveWire
import SwiftProtobuf

// Keeps copies for other nodes, and serves the files that this node offers to its own keepers.
extension NodeFilesService {
  /// A message with this many attempts is far below the limit of a stream.
  private static let listedAttemptsMax = 10_000

  @concurrent func keepFiles(
    request: Reeve_V1_KeepFilesRequest,
    context: ServerContext
  ) async throws -> Reeve_V1_KeepFilesReply {
    let start = ContinuousClock.now
    let source = try NodeAddress(parsing: request.address)
    let data = try [DataItem](wire: request.items)
    let attempts = try request.attempts.map { try KeptItem(wire: $0) }
    try checkRoom(for: data.filter { store.item($0.name) != $0 }.reduce(0) { $0.saturatingAdd($1.size) })
    for (item, user) in zip(data, request.owners) { sandboxes.owners.record(user, for: .data(item)) }
    for offered in request.attempts { sandboxes.owners.record(offered.owner, for: .job(JobID(offered.job))) }
    do {
      // Writing whole files must not block the few threads that serve streams.
      try await withTaskExecutorPreference(FileThreads.shared) {
        // Also after an error: the sender may have died, and those items that have arrived need a new partner.
        defer { live.copier.calls.ledger.record(data.map { .data($0.name) } + attempts, on: request.disk) }
        if !data.isEmpty { try await adopt(data, from: source, offeredAt: start) }
        try await adopt(attempts, from: source, ticket: request.ticket, offeredAt: start)
      }
    } catch let error as DataError { throw RPCError(error) } catch let error as FileError {
      throw RPCError(code: .internalError, message: "\(error)")
    }
    // The notice may have come during the transfer.
    try checkStays()
    return .with { $0.disk = live.copier.calls.disk }
  }

  private func checkStays() throws {
    if live.interruptions.hasNotice { throw RPCError(code: .aborted, message: "the node is interrupted") }
  }

  /// Copies must never make a node remove other files.
  private func checkRoom(for bytes: Int64) throws {
    try checkStays()
    guard disk.sample()?.hasRoom(for: bytes) == false else { return }
    throw RPCError(code: .resourceExhausted, message: "its disk is nearly full")
  }

  private func wasDeleted(_ job: JobID, since start: ContinuousClock.Instant) -> Bool {
    deletions[job].map { $0 >= start } ?? false
  }

  /// Fetches the data that the store lacks.
  @concurrent private func adopt(
    _ data: [DataItem],
    from source: NodeAddress,
    offeredAt start: ContinuousClock.Instant
  )
    async throws
  {
    defer {
      let deletedNames = data.map(\.name).filter { wasDeleted(JobID($0.set), since: start) }
      store.drop(deletedNames)
      if !deletedNames.isEmpty { post(.dataLost(deletedNames)) }
    }
    try await fetcher.adoptOriginals(data, from: source)
  }

  /// Fetches the offered attempts that the archive lacks.
  @concurrent private func adopt(
    _ items: [KeptItem],
    from source: NodeAddress,
    ticket: String,
    offeredAt start: ContinuousClock.Instant
  ) async throws {
    let request = Reeve_V1_ReadAttemptsRequest.with {
      $0.ticket = ticket
      $0.positions = items.indices.filter { !sandboxes.archive.has(items[$0]) }.map { UInt32($0) }
    }
    guard !request.positions.isEmpty else { return }
    let directory = "\(TaskCheckpoints.copies(in: disk.path))/\(UUID().uuidString)"
    try FileManager.default.createDirectory(
      atPath: directory,
      withIntermediateDirectories: true,
      attributes: [.posixPermissions: 0o700]
    )
    defer { sandboxes.archive.delete(directory) }
    try await fetcher.membership.dialer.withChannel(to: source) { channel in
      try await Reeve_V1_NodeFiles.Client(wrapping: channel).readAttempts(request, options: callOptions) {
        let copies = try await receive(items, $0.messages, from: source, in: directory)
        try sandboxes.archive.adopt(copies.filter { !wasDeleted($0.attempt.job, since: start) })
      }
    }
  }

  /// - Returns: The attempts that have arrived completely.
  @concurrent private func receive(
    _ items: [KeptItem],
    _ messages: RPCAsyncSequence<Reeve_V1_AttemptParts, any Error>,
    from source: NodeAddress,
    in directory: String
  ) async throws -> [IncomingAttempt] {
    var begun: [UInt32: IncomingAttempt] = [:]
    var complete: [UInt32: IncomingAttempt] = [:]
    for try await message in messages {
      try checkRoom(for: Int64(chunkBytesMax))
      for part in message.parts where part.position < items.count {
        let item = items[Int(part.position)]
        let path = "\(directory)/\(part.position)"
        guard var incoming = begun.removeValue(forKey: part.position) ?? begin(item, at: path) else {
          continue
        }
        if item.isSandbox, part.offset == 0 { try checkRoom(for: part.file.size) }
        if part.hasFile {
          try incoming.write([UInt8](part.data), at: part.offset, to: TaskFile(wire: part.file))
        }
        for published in try [DataItem](wire: part.published) where item.isSandbox {
          if store.item(published.name) != published {
            try checkRoom(for: published.size)
            try await adopt([published], from: source, offeredAt: .now)
          }
          try incoming.link(published.name, from: store)
        }
        if part.ends { complete[part.position] = incoming } else { begun[part.position] = incoming }
      }
    }
    return Array(complete.values)
  }

  private func begin(_ item: KeptItem, at path: String) -> IncomingAttempt? {
    // A log in a sandbox is read with the rights of its user.
    let account = item.isSandbox ? try? sandboxes.accounts.account(of: sandboxes.owners[.job(item.job)]) : nil
    return item.attempt.map { IncomingAttempt($0, isSandbox: item.isSandbox, in: path, of: account) }
  }

  @concurrent func readAttempts(
    request: Reeve_V1_ReadAttemptsRequest,
    response: RPCWriter<Reeve_V1_AttemptParts>,
    context: ServerContext
  ) async throws {
    guard let offer = live.copier.calls.offers[request.ticket] else {
      throw RPCError(code: .notFound, message: "the node isn't offering these attempts")
    }
    do {
      try await withTaskExecutorPreference(FileThreads.shared) {
        var sender = AttemptSender(offer, from: sandboxes, store, to: response)
        try await sender.send(request.positions)
      }
    } catch let error as DataError { throw RPCError(error) } catch let error as FileError {
      throw RPCError(code: .dataLoss, message: "\(error)")
    }
  }

  @concurrent func listAttempts(
    request: Reeve_V1_ListAttemptsRequest,
    response: RPCWriter<Reeve_V1_ListAttemptsReply>,
    context: ServerContext
  ) async throws {
    let job = JobID(request.job)
    try job.validate(field: "job")
    let items = try await withTaskExecutorPreference(FileThreads.shared) {
      let data = store.originals.filter { $0.name.set == job.text }.map { KeptItem.data($0.name) }
      return try data + sandboxes.archive.items(of: [job])
    }
    for start in stride(from: 0, to: items.count, by: Self.listedAttemptsMax) {
      var reply = Reeve_V1_ListAttemptsReply()
      for item in items[start...].prefix(Self.listedAttemptsMax) {
        switch item {
        case .output(let attempt), .silence(let attempt): reply.outputs.append(attempt.id.rawValue)
        case .sandbox(let attempt): reply.sandboxes.append(attempt.id.rawValue)
        case .data(let name): reply.publishers.append(name.origin.rawValue)
        }
      }
      try await response.write(reply)
    }
  }
}

extension KeptItem {
  fileprivate init(wire: Reeve_V1_OfferedAttempt) throws {
    try JobID(wire.job).validate(field: "job")
    // A record without an attempt would hide all later ones of its pack.
    guard wire.attempt != 0 else { throw RPCError(code: .invalidArgument, message: "the attempt is missing") }
    let attempt = ArchivedAttempt(AttemptID(wire.attempt), of: wire.job, hasFailed: wire.failed)
    self = wire.sandbox ? .sandbox(attempt) : .output(attempt)
  }
}

extension DiskSample {
  /// Whether the disk stays far from its reserve with this many more bytes.
  fileprivate func hasRoom(for bytes: Int64) -> Bool {
    var sample = self
    sample.free.bytes -= min(max(0, bytes), free.bytes)
    return sample.pressure == .normal
  }
}
