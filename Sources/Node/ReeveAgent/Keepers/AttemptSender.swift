import Foundation
import GRPCCore
import ReeveModel
import ReeveNode
import ReeveRuntime
import ReeveWire
import SwiftProtobuf

/// Sends outputs and sandboxes to a keeper, with the parts of many small attempts in one message.
struct AttemptSender {
  private let sandboxes: Sandboxes
  private let store: DataStore
  private let offer: KeeperCalls.Offer
  private let response: RPCWriter<Reeve_V1_AttemptParts>
  private var message = Reeve_V1_AttemptParts()
  private var messageBytes = 0
  /// The position in the offer of the item that is being sent.
  private var position: UInt32 = 0

  /// What a part takes besides its content and its path.
  private static let partOverheadBytes = 64

  init(
    _ offer: KeeperCalls.Offer,
    from sandboxes: Sandboxes,
    _ store: DataStore,
    to response: RPCWriter<Reeve_V1_AttemptParts>
  ) {
    self.offer = offer
    self.sandboxes = sandboxes
    self.store = store
    self.response = response
  }

  /// Sends the items at some positions of the offer. Those that were removed meanwhile get no end.
  /// - Throws: An error of the disk or of the stream.
  mutating func send(_ positions: [UInt32]) async throws {
    var skippedItems: Set<KeptItem> = []
    for next in positions where next < offer.items.count {
      position = next
      let item = offer.items[Int(next)]
      guard let attempt = item.attempt else { continue }
      let isStored = sandboxes.archive.has(item)
      if isStored {
        if item.isSandbox { try await sendSandbox(of: attempt) } else { try await sendOutput(of: attempt) }
      }
      // The keeper must not take the remains of removed files for the whole.
      if isStored ? sandboxes.archive.has(item) : item.isSilence {
        try await add(.with { $0.ends = true })
      } else {
        skippedItems.insert(item)
      }
    }
    try await flush()
    // An item also seems gone if its pack can't be opened.
    guard !skippedItems.isEmpty,
      try !skippedItems.isDisjoint(with: sandboxes.archive.items(of: Set(skippedItems.map(\.job))))
    else { return }
    throw DataError(.system, "the output of a task can't be read now")
  }

  private mutating func sendOutput(of attempt: ArchivedAttempt) async throws {
    let output = sandboxes.output
    let location = OutputLog.Location.kept(task: attempt.task, attempt: attempt.id)
    for stream in OutputLog.Stream.allCases {
      let size = retryingOnce(if: { $0 == 0 }) { output.size(of: stream, at: location) }
      let file = Reeve_V1_TaskFile(TaskFile(path: stream.rawValue, kind: .file, size: Int64(clamping: size)))
      var offset: UInt64 = 0
      while offset < size {
        let piece = try retryingOnce(if: { $0.bytes.isEmpty }) {
          try output.read(stream, at: location, from: offset, atMost: chunkBytesMax)
        }
        guard !piece.bytes.isEmpty, piece.offset < size else { break }
        // A process that has escaped from the task may still be writing.
        let bytes = piece.bytes.prefix(Int(clamping: size - piece.offset))
        try await add(Data(bytes), at: Int64(piece.offset), of: file)
        offset = piece.offset + UInt64(bytes.count)
      }
    }
  }

  private mutating func sendSandbox(of attempt: ArchivedAttempt) async throws {
    let archive = sandboxes.archive
    let reader = try retryingOnce(if: { $0 == nil }) {
      try archive.workDirectory(task: attempt.task, attempt: attempt.id).flatMap(SandboxReader.init)
    }
    guard let reader else { return }
    var listing = try reader.list([])
    // Users can't fetch the other entries from this node either.
    for file in listing.next(atMost: .max) where file.kind != .other && file.problem.isEmpty {
      guard file.kind == .file else {
        try await add(Data(), at: 0, of: Reeve_V1_TaskFile(file))
        continue
      }
      do {
        try await send(reader.read(file.path), as: file, of: attempt)
      } catch let error as DataError where error.kind != .system {
        continue
      }
    }
  }

  private mutating func send(_ content: consuming FileReader, as file: TaskFile, of attempt: ArchivedAttempt)
    async throws
  {
    if let name = try? DataName(set: attempt.job.text, path: file.path),
      let published = store.published(content, as: name, by: attempt.id)
    {
      return try await add(.with { $0.published = Reeve_V1_DataColumns([published]) })
    }
    var offset: Int64 = 0
    repeat {
      let bytes = try content.read(from: offset, atMost: min(chunkBytesMax, Int(file.size - offset)))
      try await add(Data(bytes), at: offset, of: Reeve_V1_TaskFile(file))
      offset = bytes.isEmpty ? file.size : offset + Int64(bytes.count)
    } while offset < file.size
  }

  /// Repeats a read that has failed or found nothing. The archive renames a directory when it closes a group.
  private func retryingOnce<Value>(if isEmpty: (Value) -> Bool, _ read: () throws -> Value) rethrows -> Value
  {
    if case .success(let value) = Result(catching: read), !isEmpty(value) { return value }
    return try read()
  }

  private mutating func add(_ bytes: Data, at offset: Int64, of file: Reeve_V1_TaskFile) async throws {
    var part = Reeve_V1_AttemptPart()
    part.file = file
    part.offset = offset
    part.data = bytes
    try await add(part)
  }

  private mutating func add(_ part: Reeve_V1_AttemptPart) async throws {
    let bytes = part.data.count + part.file.path.utf8.count + Self.partOverheadBytes
    if messageBytes + bytes > chunkBytesMax { try await flush() }
    message.parts.append(part)
    message.parts[message.parts.count - 1].position = position
    messageBytes += bytes
  }

  private mutating func flush() async throws {
    guard !message.parts.isEmpty else { return }
    try await response.write(exchange(&message, with: Reeve_V1_AttemptParts()))
    messageBytes = 0
    offer.lastProgress.value = BootClock.boot()
  }
}
