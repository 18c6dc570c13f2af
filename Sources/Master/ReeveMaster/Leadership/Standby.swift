import Foundation
import Logging
import Metrics
import ReeveCore
import ReeveEtcd
import ReeveModel
import ReeveReplication
import ReeveRuntime
import ReeveWire

/// Waits as a standby until this master can lead. Meanwhile it follows the journal and forwards clients to
/// the leader.
struct Standby: Sendable {
  /// The data that a new leader needs.
  struct Succession: Sendable {
    let lease: any Lease
    /// The lease on the directory of this master's files.
    let files: FileLease
    /// The state that the standby has read. Empty: there is none yet.
    let followed: TransferBox<RestoredState>
    /// The journal in etcd. `nil`: the masters share files.
    let replica: EtcdJournal?
    /// The highest known term in etcd. 0: the masters share files.
    var term = Term(0)
    /// The proxies keep the ports and the waiting clients until the new leader listens.
    let proxies: LeaderProxies?
  }

  let directory: String
  let options: MasterOptions
  let log: Logger
  /// Whether the process must end.
  let isEnding: LatestValue<Bool>

  /// The interval of checks for the lease and for new entries.
  private static let pollInterval = Duration.milliseconds(20)
  /// The time after which a standby kills a leader whose core has stopped deciding, or passes over a successor.
  private static let lease = Duration.seconds(3)
  /// The pause before the standby reads the journal.
  private static let firstPause = Duration.seconds(1)
  /// The pause before the next try to load a snapshot, because snapshots are large.
  private static let restorePause = Duration.milliseconds(500)

  /// Waits until this master leads.
  /// - Returns: `nil` if the process must end.
  /// - Throws: `JournalError`, `Refusal`, or an error of NIO if the address can't be used.
  @concurrent func succeed() async throws -> Succession? {
    let proxies = try await LeaderProxies(options) { [directory] in
      FileLease.holder(of: directory).flatMap { $0.process.isAlive ? $0 : nil }
    }
    log.info("running as standby", metadata: ["address": "\(proxies.address)"])
    let succession = Promise<Result<Succession?, any Error>>()
    let thread = Thread { succession.fulfill(Result { try wait(with: proxies) }) }
    thread.name = "standby"
    thread.stackSize = 8 << 20
    thread.start()
    return try await succession.value.get()
  }

  private func wait(with proxies: LeaderProxies) throws -> Succession? {
    let ownAddress = "\(proxies.address)"
    let record = try StandbyRecord(in: directory, at: ownAddress, http: "\(proxies.http)")
    var follower: Follower?
    var leaderLiveness = Self.newWatch
    var successorLiveness = Self.newWatch
    var last = ContinuousClock.now
    // This process may be the restarted leader. The new leader needs the CPU more, so this one waits before
    // it reads.
    var resumesAt = last + Self.firstPause
    while isEnding.value != true {
      let now = ContinuousClock.now
      let holder = FileLease.holder(of: directory)
      // The successor's time counts only while the lock is free. A dead leader has it until its last thread ends.
      let lease = try FileLease.acquire(directory, on: nil) {
        Self.isForAnother($0, than: ownAddress, in: directory)
          && !successorLiveness.check($0, after: now - last)
      }
      if let lease {
        // Reads the last entries. If that fails, the new leader starts with a snapshot.
        if (try? follower?.catchUp()) == nil { follower = nil }
        return Succession(
          lease: lease,
          files: lease,
          followed: TransferBox(follower.take()?.restored),
          replica: nil,
          proxies: proxies
        )
      }
      if leaderLiveness.check(holder, after: now - last), let holder {
        end(holder)
        leaderLiveness = Self.newWatch
      }
      last = now
      if now >= resumesAt {
        do {
          if follower == nil { follower = try Follower(directory) }
          try follower?.catchUp()
          record.publishPosition(follower?.restored.position ?? 0)
        } catch let error as JournalError where [.segmentMissing, .damaged].contains(error.code) {
          // A newer snapshot contains trimmed entries, and the leader writes one after damage.
          follower = nil
          resumesAt = now + Self.restorePause
        }
      }
      Thread.sleep(forTimeInterval: Self.pollInterval / .seconds(1))
    }
    return nil
  }

  private static var newWatch: LivenessCheck { LivenessCheck(lease: lease, checkGapMax: pollInterval * 2) }

  /// Whether the current or last leader chose another standby as its successor.
  static func isForAnother(_ holder: MasterRecord?, than ownAddress: String, in directory: String) -> Bool {
    guard let successor = holder?.successor, !successor.isEmpty, successor != ownAddress else { return false }
    return StandbyRecord.all(in: directory).contains { $0.address == successor }
  }

  private func end(_ holder: MasterRecord) {
    guard holder.process.isAlive else { return }
    let isEnded = holder.process.kill()
    log.error(
      isEnded
        ? "leader unresponsive, killed" : "leader unresponsive",
      metadata: ["pid": "\(holder.process.pid)", "address": "\(holder.address)"]
    )
  }
}

/// The cluster's state, read from the journal that the leader writes.
private struct Follower {
  private(set) var restored: RestoredState
  private let tail: JournalTail

  /// - Returns: `nil` if there is no cluster yet.
  init?(_ directory: String) throws {
    guard let cluster = try ClusterID.read(in: directory) else { return nil }
    let snapshots = try FileSnapshots(of: cluster, in: directory)
    restored = try RestoredState(from: snapshots, isUrgent: false) { _ in }
    tail = JournalTail(directory: directory, cluster: cluster.value, after: restored.position)
  }

  mutating func catchUp() throws {
    try tail.read { position, payload in try restored.apply(payload, at: position) }
    Metric.term.meter.set(restored.state.term.rawValue)
  }
}
