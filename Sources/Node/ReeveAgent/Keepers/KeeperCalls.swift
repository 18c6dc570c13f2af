import Foundation
import GRPCCore
import GRPCNIOTransportHTTP2
import ReeveModel
import ReeveNode
import ReeveRuntime
import ReeveWire
import SwiftProtobuf

/// Offers items of this node to other nodes, which fetch those that they lack.
final class KeeperCalls: Sendable {
  /// The attempts of a call that is under way, and the time at which its keeper has last taken bytes.
  struct Offer: Sendable {
    let items: [KeptItem]
    let lastProgress: LatestValue<Instant>
  }

  /// The result of offering items.
  struct Outcome: Sendable {
    /// The items that no keeper has taken.
    var refused: [KeptItem] = []
    /// Why some items have no copy. Empty: all have one.
    var problem = ""
    /// The nodes that have taken data.
    var dataKeepers: Set<String> = []
  }

  /// Tells this node's disk from all others.
  let disk: UInt64
  let ledger: PartnerLedger
  /// By their tickets, which only the keeper knows.
  let offers = LockedDictionary<String, Offer>()
  private let membership: AgentMembership
  private let store: DataStore
  private let owners: FileOwners

  /// A batch ends after this many items, or before it exceeds these bytes of data.
  private static let batchLimits = (count: 512, bytes: Int64(64 << 20))

  init(
    of membership: AgentMembership,
    disk: UInt64,
    _ ledger: PartnerLedger,
    _ store: DataStore,
    _ owners: FileOwners
  ) {
    self.membership = membership
    self.disk = disk
    self.ledger = ledger
    self.store = store
    self.owners = owners
  }

  /// Offers each item to one keeper after the other, until one has it.
  @concurrent func offer(_ items: [KeptItem], to keepers: [NodeAddress]) async -> Outcome {
    var outcome = Outcome()
    var problem = "no other node can take them"
    var workingKeepers = keepers
    var waitingBatches = Array(batches(of: items).reversed())
    nextBatch: while let batch = waitingBatches.popLast() {
      for keeper in workingKeepers where !Task.isCancelled {
        do {
          ledger.record(batch, on: try await offer(batch, to: keeper))
          if batch[0].dataName != nil { outcome.dataKeepers.insert(keeper.node) }
          continue nextBatch
        } catch {
          let call = error as? RPCError
          problem = "the copy to node \(keeper.node.quoted) failed: \(call?.message ?? "\(error)")"
          // These codes concern only the batch. After any other, each further call could take a minute.
          let concernsBatch = [.resourceExhausted, .notFound, .dataLoss].contains(call?.code)
          if !concernsBatch { workingKeepers.removeAll { $0 == keeper } }
        }
      }
      // One sandbox that fits nowhere must not hold back those of other users.
      if batch.count > 1, batch[0].isSandbox, !workingKeepers.isEmpty, !Task.isCancelled {
        waitingBatches += [Array(batch[(batch.count / 2)...]), Array(batch[..<(batch.count / 2)])]
        continue
      }
      outcome.refused += batch
      outcome.problem = problem
    }
    return outcome
  }

  /// Each batch has one kind of item. Outputs come first, because they are small, and sandboxes refer to data.
  private func batches(of items: [KeptItem]) -> [[KeptItem]] {
    func split(_ attempts: [KeptItem]) -> [[KeptItem]] {
      stride(from: 0, to: attempts.count, by: Self.batchLimits.count).map {
        Array(attempts[$0...].prefix(Self.batchLimits.count))
      }
    }
    var dataBatches: [[KeptItem]] = []
    var bytes: Int64 = 0
    for item in items.compactMap({ $0.dataName.flatMap(store.item) }) {
      let isFull = dataBatches.last?.count ?? .max >= Self.batchLimits.count
      if isFull || bytes + item.size > Self.batchLimits.bytes {
        dataBatches.append([])
        bytes = 0
      }
      dataBatches[dataBatches.count - 1].append(.data(item.name))
      bytes += item.size
    }
    let outputs = items.filter { $0.attempt != nil && !$0.isSandbox }
    return split(outputs) + dataBatches + split(items.filter(\.isSandbox))
  }

  /// - Returns: The keeper's disk.
  private func offer(_ batch: [KeptItem], to keeper: NodeAddress) async throws -> UInt64 {
    let data = batch.compactMap { $0.dataName.flatMap(store.item) }
    let request = Reeve_V1_KeepFilesRequest.with {
      $0.address = membership.address.value?.description ?? ""
      $0.disk = disk
      $0.items = Reeve_V1_DataColumns(data)
      $0.owners = data.map { owners[.data($0)] }
      $0.attempts = batch.compactMap { Reeve_V1_OfferedAttempt($0, of: owners[.job($0.job)]) }
      $0.ticket = UUID().uuidString
    }
    guard !request.attempts.isEmpty else {
      let timeout = FetchTimeouts.time(for: data.reduce(0) { $0 + $1.size }) + .seconds(data.count)
      return try await send(request, to: keeper, within: timeout)
    }
    defer { offers.remove(request.ticket) }
    let keeperDisk = LatestValue<UInt64>()
    try await FetchTimeouts.withoutSilence { lastProgress in
      self.offers.insert(Offer(items: batch, lastProgress: lastProgress), for: request.ticket)
      keeperDisk.value = try await self.send(request, to: keeper, within: nil)
    }
    guard let disk = keeperDisk.value else { throw CancellationError() }
    return disk
  }

  private func send(_ request: Reeve_V1_KeepFilesRequest, to keeper: NodeAddress, within timeout: Duration?)
    async throws -> UInt64
  {
    try await membership.dialer.withChannel(to: keeper) { channel in
      var options = callOptions
      options.timeout = timeout
      return try await Reeve_V1_NodeFiles.Client(wrapping: channel).keepFiles(request, options: options).disk
    }
  }
}

extension Reeve_V1_OfferedAttempt {
  /// - Returns: `nil` for data.
  fileprivate init?(_ item: KeptItem, of owner: String) {
    guard let archived = item.attempt else { return nil }
    self.init()
    job = archived.job.text
    self.owner = owner
    attempt = archived.id.rawValue
    failed = archived.hasFailed
    sandbox = item.isSandbox
  }
}
