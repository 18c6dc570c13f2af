import Foundation
package import ReeveModel
import ReeveReplication
import ReeveRuntime
import ReeveWire
import Synchronization

/// The journal of a cluster in etcd. The leader appends to it, and the other masters read it.
package final class EtcdLog: Sendable {
  let store: EtcdStore
  private let cluster: UInt128
  private let codec: Mutex<FrameCodec>
  /// A separate codec for snapshots, so that they don't delay the journal.
  let slowCodec: Mutex<FrameCodec>
  private let warn: @Sendable (String) -> Void

  /// The maximum size of a value in bytes. etcd accepts requests of up to 1.5 MiB.
  private static let pieceBytes = 1 << 20
  /// The maximum number of pieces per answer. With pieces of full size, more would exceed the message limit.
  private static let piecesRead: Int64 = 48
  /// The pause between two tries while etcd doesn't answer.
  private static let retryPause = Duration.milliseconds(50)

  /// - Parameters:
  ///   - store: The store of the cluster.
  ///   - cluster: The ID of the cluster.
  ///   - warn: Called with a sentence if a write has to wait.
  package init(_ store: EtcdStore, cluster: UInt128, warn: @escaping @Sendable (String) -> Void) {
    self.store = store
    self.cluster = cluster
    self.warn = warn
    codec = Mutex(FrameCodec(cluster: cluster))
    slowCodec = Mutex(FrameCodec(cluster: cluster))
  }

  // MARK: For the leader

  /// Appends a payload after the last position. Only the holder of the lease can do that.
  ///
  /// If the answer is lost, the payload is sent again. The key `head` then shows whether the first try
  /// succeeded, because no other master could write.
  ///
  /// `token` is the hash of a new token for the cluster. It takes effect together with the payload.
  /// - Throws: `JournalError`, with the code `locked` if another master leads.
  package func append(_ payload: [UInt8], at position: UInt64, under lease: EtcdLease, token: String? = nil)
    async throws
  {
    let pieces = try Self.pieces(of: payload, at: position, codec)
    let name = Self.sortableKey(position)
    let isNext = Etcdserverpb_Compare.holds(Self.text(position - 1), store.key("head"))
    for (i, piece) in pieces.dropLast().enumerated() {
      try await write(
        [.put(store.key("journal/\(name)/\(Self.sortableKey(i))"), piece)],
        if: isNext,
        under: lease
      )
    }
    guard let last = pieces.last else { return }
    let newToken = token.map { [store.putCluster(cluster, token: $0)] } ?? []
    try await write(
      [
        .put(store.key("journal/\(name)/\(Self.sortableKey(pieces.count - 1))"), last),
        .put(store.key("head"), Self.text(position)),
      ] + newToken,
      if: isNext,
      orHead: position,
      under: lease
    )
  }

  /// Stores a snapshot for masters without a copy of the journal, and deletes older data.
  /// - Parameters:
  ///   - snapshot: The manifest of the snapshot.
  ///   - needless: The last position that no recently active master needs.
  ///   - lease: The leader's lease.
  ///   - parts: Provides all parts in order.
  /// - Throws: `JournalError`, or the error of `parts`.
  func keepSnapshot(
    _ snapshot: SnapshotManifest,
    needless: UInt64,
    under lease: EtcdLease,
    parts: (_ add: ([UInt8]) throws -> Void) throws -> Void
  ) throws {
    let bytes = snapshot.parts.reduce(0) { $0 + Int64($1.bytes) }
    // Old data is deleted before the snapshot is written.
    try ReservedThreads.wait { [self] in
      let usage = try await store.usage()
      if usage.isNearlyFull, let storedPosition = try await snapshotPosition() {
        try await trimJournal(through: storedPosition, under: lease)
      }
      guard try await store.usage().hasRoom(for: bytes) else {
        throw JournalError(
          .diskFull,
          "etcd has no room for a snapshot of \(bytes >> 20) MiB, so its journal can't be trimmed",
          hint: "raise its quota, and quota= in the store's address"
        )
      }
    }
    let position = snapshot.position
    var count = 0
    try parts { part in
      count += 1
      for operation in try putPart(part, number: count, at: position) {
        _ = try ReservedThreads.wait { try await self.write([operation], under: lease) }
      }
    }
    try ReservedThreads.wait { [self] in
      let replaced = store.key("snapshots/\(Self.sortableKey(position))")
      try await write(
        [putManifest(snapshot), .delete(store.key("snapshots/"), through: replaced)],
        under: lease
      )
      let usage = try await store.usage()
      // Masters that lack the trimmed entries start with the snapshot.
      try await trimJournal(through: usage.isNearlyFull ? position : needless, under: lease)
    }
  }

  private func snapshotPosition() async throws -> UInt64? {
    let answer = try await store.transact([.range(store.key("snapshot"))])
    let words = answer.responses.first?.responseRange.kvs.first?.text.split(separator: " ")
    return words?.first.flatMap { UInt64($0) }
  }

  /// Deletes the beginning of the journal, and frees the space of everything that was deleted.
  private func trimJournal(through needless: UInt64, under lease: EtcdLease) async throws {
    var last = try await firstPosition() - 1
    var revision = Int64(0)
    repeat {
      last = min(needless, last + Self.trimmedMax)
      let firstKeptKey = store.key("journal/\(Self.sortableKey(last + 1))")
      revision = try await write([.delete(store.key("journal/"), through: firstKeptKey)], under: lease)
    } while last < needless
    try await store.client.compact(before: revision, within: store.longTimeout)
  }

  /// The positions per deletion are limited, because etcd renews no lease while it deletes keys.
  private static let trimmedMax: UInt64 = 10_000

  /// The reason why etcd has no space for new jobs. `nil`: it has enough.
  /// - Throws: `JournalError`.
  func shortage() async throws -> JournalError? {
    guard try await store.usage().isNearlyFull else { return nil }
    return JournalError(
      .diskFull,
      "etcd is nearly full",
      hint: "raise its quota and quota= in the store's address, or run `etcdctl defrag`"
    )
  }

  /// Writes while this master holds its lease. It tries again if etcd doesn't answer or has no space.
  /// - Returns: The revision of etcd that contains the change.
  @discardableResult
  private func write(
    _ operations: [Etcdserverpb_RequestOp],
    if condition: Etcdserverpb_Compare? = nil,
    orHead position: UInt64? = nil,
    under lease: EtcdLease
  ) async throws -> Int64 {
    var wasNotified = false
    while true {
      do {
        let answer = try await store.transact(
          if: [lease.isLeading] + [condition].compactMap(\.self),
          operations,
          else: [.range(store.key("leader")), .range(store.key("head"))]
        )
        if answer.succeeded { return answer.header.revision }
        let storedPairs = answer.responses.map { $0.responseRange.kvs.first }
        let isOwn = storedPairs.first.flatMap(\.self)?.createRevision == lease.isLeading.createRevision
        if isOwn, let position, storedPairs.last.flatMap(\.self)?.value == Self.text(position) {
          return answer.header.revision
        }
        throw JournalError(.locked, "the leader lease expired, and another master is the leader")
      } catch let error as JournalError where [.unreachable, .diskFull].contains(error.code) && !lease.isLost
      {
        if !wasNotified { warn("journal entries are waiting to be written: \(error)") }
        wasNotified = true
        try await Task.sleep(for: Self.retryPause)
      }
    }
  }

  // MARK: For all masters

  /// The first position that hasn't been trimmed. If the journal is empty, the next position.
  /// - Throws: `JournalError`.
  package func firstPosition() async throws -> UInt64 {
    // The head is read first. A payload written between the two reads is then found in the journal.
    let answer = try await store.transact([.range(store.key("head"))])
    let head = answer.responses.first?.responseRange.kvs.first.flatMap { UInt64($0.text) } ?? 0
    let first = try await store.transact([
      .range(store.key("journal/"), through: store.key("journal0"), limit: 1, keysOnly: true)
    ])
    return first.responses.first?.responseRange.kvs.first.flatMap(Self.position) ?? head + 1
  }

  /// Reads the payloads after a position in order, as many as fit into one answer.
  /// - Returns: Whether there may be more.
  /// - Throws: `JournalError`, with the code `segmentMissing` if the next payload was trimmed, or the error
  ///   of `body`.
  package func read(
    after position: UInt64,
    _ body: (_ position: UInt64, _ payload: [UInt8]) throws -> Void
  ) async throws -> Bool {
    var pieces: [Etcdserverpb_KeyValue] = []
    var next = store.key("journal/\(Self.sortableKey(position + 1))")
    // The end is limited, because etcd would otherwise count all later keys.
    let end = store.key("journal/\(Self.sortableKey(position + 1 + UInt64(Self.piecesRead)))")
    while true {
      let answer = try await store.transact(
        [.range(store.key("head")), .range(next, through: end, limit: Self.piecesRead)],
        within: store.timeout * 5
      )
      let rangeResponses = answer.responses.map(\.responseRange)
      guard rangeResponses.count == 2, let head = rangeResponses[0].kvs.first.flatMap({ UInt64($0.text) })
      else { return false }
      try check(head, isNotBefore: position)
      guard head > position else { return false }
      pieces += rangeResponses[1].kvs
      let hasMore = rangeResponses[1].more
      let frames = Self.frames(pieces, hasMore: hasMore).prefix { $0.position <= head }
      if frames.isEmpty, hasMore, let last = pieces.last {
        // The payload is longer than one answer. Continue after the last key.
        next = last.key + [0]
        continue
      }
      guard frames.first?.position == position + 1 else { throw missing(position + 1) }
      for frame in frames {
        guard let payload = codec.withLock({ $0.decode(frame.bytes, position: frame.position) }) else {
          throw JournalError(
            .damaged,
            "position \(frame.position) of the journal in etcd is damaged"
          )
        }
        try body(frame.position, payload)
      }
      return frames.last.map { $0.position < head } ?? false
    }
  }

  private func check(_ head: UInt64, isNotBefore position: UInt64) throws {
    if head < position {
      throw JournalError(
        .otherCluster,
        "the journal in etcd ends at position \(head), but this master has position \(position): etcd "
          + "was restored to an earlier state",
        hint: "restore the latest state of etcd; without it, run `reeve store reset --keep` with the same "
          + "--store and --data"
      )
    }
  }

  /// Describes the newest snapshot. `nil`: there is none.
  package func manifest() async throws -> (position: UInt64, partCount: Int, version: ReleaseVersion)? {
    let answer = try await store.transact([.range(store.key("snapshot"))])
    let words = answer.responses.first?.responseRange.kvs.first?.text.split(separator: " ") ?? []
    guard words.count == 3, let position = UInt64(words[0]), let count = Int(words[1]),
      let version = UInt32(words[2]).map({ ReleaseVersion(number: $0) })
    else { return nil }
    return (position, count, version)
  }

  /// Reads the parts of the newest snapshot, if this version supports them.
  /// - Returns: The position and the version of the snapshot. `nil`: there is none.
  /// - Throws: `JournalError`, or the error of `body`.
  package func readSnapshot(_ body: ([UInt8]) throws -> Void) async throws -> (
    position: UInt64, version: ReleaseVersion
  )? {
    guard let (position, count, version) = try await manifest() else { return nil }
    try version.checkReadable("the snapshot in etcd")
    for number in 1...max(1, count) where count > 0 {
      let folder = "snapshots/\(Self.sortableKey(position))/\(Self.sortableKey(number))"
      let answer = try await store.transact(
        [.range(store.key("\(folder)/"), through: store.key("\(folder)0"))],
        within: store.longTimeout
      )
      let storedPairs = answer.responses.first?.responseRange.kvs ?? []
      let bytes = storedPairs.reduce(into: [UInt8]()) { $0 += $1.value }
      guard let part = codec.withLock({ $0.decode(bytes, position: UInt64(number)) }) else {
        throw JournalError(
          .damaged,
          "part \(number) of the snapshot at position \(position) in etcd is damaged"
        )
      }
      try body(part)
    }
    return (position, version)
  }

  // MARK: Names and pieces

  /// Joins the pieces of each position. If there are more, the last position may be incomplete and is left
  /// out.
  private static func frames(_ pieces: [Etcdserverpb_KeyValue], hasMore: Bool) -> [(
    position: UInt64, bytes: [UInt8]
  )] {
    var frames: [(position: UInt64, bytes: [UInt8])] = []
    for piece in pieces {
      guard let position = position(of: piece) else { continue }
      if frames.last?.position != position { frames.append((position, [])) }
      frames[frames.count - 1].bytes += piece.value
    }
    if hasMore { frames.removeLast() }
    return frames
  }

  private static func position(of piece: Etcdserverpb_KeyValue) -> UInt64? {
    let words = String(decoding: piece.key, as: UTF8.self).split(separator: "/").suffix(2)
    return words.first.flatMap { UInt64($0, radix: 16) }
  }

  static func pieces(of payload: [UInt8], at position: UInt64, _ codec: borrowing Mutex<FrameCodec>)
    throws -> [Data]
  {
    let frame = try codec.withLock { try $0.encode(payload, position: position) }
    return stride(from: 0, to: frame.count, by: pieceBytes).map {
      Data(frame[$0..<min($0 + pieceBytes, frame.count)])
    }
  }

  /// A key for a number. All have the same length, so that etcd sorts them by number.
  static func sortableKey(_ number: some FixedWidthInteger) -> String {
    number.padded(to: 16, radix: 16)
  }

  static func text(_ position: UInt64) -> Data { Data("\(position)".utf8) }

  private func missing(_ position: UInt64) -> JournalError {
    JournalError(
      .segmentMissing,
      "position \(position) of the journal in etcd was replaced by a snapshot"
    )
  }
}
