import Foundation
import GRPCCore
import GRPCNIOTransportHTTP2
import Logging
import ReeveModel
import ReeveNode
import ReeveRuntime
import ReeveWire
import SwiftProtobuf

/// Keeps a second copy of this node's logs and results on other nodes, its keepers.
///
/// A keeper stores a copy like a file of its own, and both nodes note each other as the item's partner. An item
/// without a living partner is copied again, by whichever node still has it.
final class KeeperCopier: Sendable {
  private struct Keeper: Sendable {
    var address: NodeAddress
    var disk: UInt64
  }

  let calls: KeeperCalls
  private let sandboxes: Sandboxes
  private let store: DataStore
  private let membership: AgentMembership
  private let fence: FencingRecord
  private let sameDisk: [String]
  /// The master's last answer, the best first.
  private let lastKeepers = LatestValue<[Keeper]>()
  private let isFailing = LatestValue<Bool>()
  private let log: Logger

  /// Items are collected for this time, because each call costs two handshakes.
  private static let batchInterval = Duration.seconds(1)
  /// The interval at which partners are asked whether they still have their copies.
  private static let checkInterval = Duration.seconds(86_400)
  private static let masterTimeout = TimeSpan.seconds(5)
  private static let pauseAfterFailure = Duration.seconds(5)

  init(
    _ options: AgentOptions,
    disk: UInt64,
    _ sandboxes: Sandboxes,
    _ store: DataStore,
    fence: FencingRecord,
    log: Logger
  ) {
    membership = options.membership
    sameDisk = options.sameDisk
    let ledger = PartnerLedger(directory: options.data)
    calls = KeeperCalls(of: membership, disk: disk, ledger, store, sandboxes.owners)
    self.sandboxes = sandboxes
    self.store = store
    self.fence = fence
    self.log = log
  }

  /// `nil`: the node copies its files to an object storage.
  private var queue: CopyQueue? { sandboxes.keeping as? CopyQueue }

  /// Copies new items, and replaces lost copies, until cancelled. Give its task `FileThreads`.
  @concurrent func runUntilCancelled(beside cleaner: FileCleaner) async {
    guard let queue else { return }
    // A node that has nothing never asks the master.
    var hasItems = !sandboxes.archive.groups.isEmpty || !store.originals.isEmpty
    var questionDue = ContinuousClock.now
    var checkDue = ContinuousClock.now + Self.checkInterval
    while (try? await Task.sleep(for: Self.batchInterval)) != nil {
      hasItems = hasItems || !queue.isEmpty || !calls.ledger.partners.isEmpty
      guard hasItems else { continue }
      if questionDue <= .now {
        let pause = try? await askForKeepers(within: Self.masterTimeout)
        questionDue = .now + (pause ?? Self.pauseAfterFailure)
        queue.retryRefused()
      }
      guard hasKeepers else {
        queue.dropBacklog()
        continue
      }
      if checkDue <= .now {
        checkDue = .now + Self.checkInterval
        queue.requestReview()
        Task(name: "check copies", executorPreference: FileThreads.shared) { await self.checkCopies(cleaner) }
      }
      if queue.takeReview() { review(into: queue) }
      for lane in CopyQueue.Lane.allCases { queue.startPass(on: lane) { await self.copy($0) } }
    }
  }

  /// - Returns: The time until the next question.
  private func askForKeepers(within limit: TimeSpan) async throws -> Duration {
    let request = Reeve_V1_FindKeepersRequest.with {
      $0.node = membership.node
      $0.cluster = .init(fence.cluster?.bytes ?? [])
      $0.partners = Array(calls.ledger.partners)
      $0.sameDisk = sameDisk
    }
    let reply = try await membership.directory.call(within: limit) { directory in
      var options = callOptions
      options.timeout = .microseconds(limit.microseconds)
      return try await directory.findKeepers(request, options: options)
    }
    lastKeepers.value = try reply.keepers.map {
      Keeper(address: try NodeAddress(parsing: $0.address), disk: $0.disk)
    }
    for disk in reply.lost {
      let items = calls.ledger.remove(disk)
      queue?.addBacklog(items)
    }
    return .microseconds(reply.pauseMicros)
  }

  /// - Returns: The items that no keeper has taken.
  private func copy(_ items: [KeptItem]) async -> [KeptItem] {
    let outcome = await calls.offer(items, to: lastKeepers.value?.map(\.address) ?? [])
    let hasFailed = !outcome.refused.isEmpty && !Task.isCancelled
    if hasFailed, isFailing.value != true {
      log.warning("files have no second copy", metadata: ["reason": "\(outcome.problem)"])
    }
    isFailing.value = hasFailed
    return outcome.refused
  }

  /// All that the node keeps of some jobs. `nil`: of all jobs, with the uploads.
  private func items(of jobs: Set<JobID>? = nil) throws(FileError) -> Set<KeptItem> {
    let data = store.originals.map { KeptItem.data($0.name) }
    return try sandboxes.archive.items(of: jobs).union(data.filter { jobs?.contains($0.job) ?? true })
  }

  /// Finds the items on the disk that have no partner, such as those of an earlier agent.
  private func review(into queue: CopyQueue) {
    // The ledger is read first, so that an item which arrives meanwhile doesn't count as gone.
    let pairedItems = Set(calls.ledger.partners.flatMap(calls.ledger.items))
    do {
      let items = try items()
      calls.ledger.compact(without: pairedItems.subtracting(items))
      queue.addBacklog(items.subtracting(pairedItems))
    } catch {
      log.warning("files not reviewed for second copies", metadata: ["reason": "\(error)"])
    }
  }

  /// Replaces the copies that a living partner has lost, to damage or to a full disk.
  private func checkCopies(_ cleaner: FileCleaner) async {
    guard let items = try? items().filter({ !$0.isSandbox && $0.dataName?.isUpload != true }),
      let needs = try? await cleaner.ask(Array(Set(items.map(\.job))), withInputs: false)
    else { return }
    // Otherwise two partners would give each other an expired log back forever.
    let keptJobs = Set(needs.unfinished + needs.recent)
    queue?.addBacklog(await secure(items.filter { keptJobs.contains($0.job) }).refused)
  }

  /// Makes sure that other nodes have everything of some jobs, with the sandboxes, because this one will lose it.
  /// - Parameters:
  ///   - jobs: The jobs. `nil`: all.
  ///   - keeper: The node for items without a partner. `nil`: the best one.
  ///   - limit: The time for the master to name the keepers. Otherwise its last answer counts.
  /// - Returns: Where the files are, and why some have no copy.
  @concurrent func evacuate(
    _ jobs: Set<JobID>? = nil,
    preferring keeper: NodeAddress? = nil,
    askingWithin limit: TimeSpan = masterTimeout
  ) async -> KeeperCalls.Outcome {
    do {
      let items = try items(of: jobs)
      let silences = jobs == nil ? queue?.silences ?? [] : []
      guard !items.isEmpty || !silences.isEmpty else { return KeeperCalls.Outcome() }
      _ = try? await askForKeepers(within: limit)
      let outcome = await secure(items, preferring: keeper)
      // Nothing is lost without them, so they keep no machine.
      _ = await secure(Set(silences), preferring: keeper)
      return outcome
    } catch { return KeeperCalls.Outcome(problem: "\(error)") }
  }

  /// Whether the master's last answer has named a node that could take files.
  var hasKeepers: Bool { lastKeepers.value?.isEmpty == false }

  /// Offers each item to its partner, which needs no transfer, and else to the other keepers.
  private func secure(_ items: Set<KeptItem>, preferring keeper: NodeAddress? = nil) async
    -> KeeperCalls.Outcome
  {
    let keepers = lastKeepers.value ?? []
    let addresses = (keeper.map { [$0] } ?? []) + keepers.map(\.address).filter { $0 != keeper }
    var singles = items
    var dataKeepers: Set<String> = []
    for partner in keepers {
      // A sandbox follows its output, whose partner usually has its published files, too.
      let known = calls.ledger.items(on: partner.disk).flatMap {
        [$0] + ($0.attempt.map { [.sandbox($0)] } ?? [])
      }
      let paired = singles.intersection(known)
      let outcome = await calls.offer(Array(paired), to: [partner.address])
      singles.subtract(paired.subtracting(outcome.refused))
      dataKeepers.formUnion(outcome.dataKeepers)
    }
    var outcome = await calls.offer(Array(singles), to: addresses)
    outcome.dataKeepers.formUnion(dataKeepers)
    return outcome
  }
}
