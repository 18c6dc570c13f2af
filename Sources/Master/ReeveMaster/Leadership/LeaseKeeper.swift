import Foundation
import Logging
import ReeveReplication
import ReeveRuntime
import Synchronization

/// Renews the leader's lease while its core works, and writes the masters' addresses for clients.
///
/// The lease is also renewed while the core waits for the disk, because another leader would have to wait as
/// well.
final class LeaseKeeper: Sendable {
  private let lease: any Lease
  private let data: String
  /// Returns the number of finished turns. `nil`: the core waits for the disk.
  private let countTurns = LatestValue<@Sendable () -> Int?>()
  private let ownAddresses = LatestValue<(address: Address, http: Address)>()
  /// The addresses that were last written for clients.
  private let writtenAddresses = Mutex<[Address]>([])
  private let masterList = LatestValue<LatestValue<String>>()
  private let log: Logger

  /// Runs calls that may take longer than the lease lasts.
  private let slowCallQueue = DispatchQueue(label: "reeve.lease")
  private let isPublishing = Atomic<Bool>(false)
  private let isOver = LatestValue<Bool>()

  private static let interval = 0.2

  /// - Parameters:
  ///   - lease: The lease to renew.
  ///   - data: The cluster's directory.
  ///   - log: Gets warnings, and the loss of the lease, which ends the process.
  init(_ lease: any Lease, data: String, log: Logger) {
    self.lease = lease
    self.data = data
    self.log = log
    let thread = Thread { [self] in run() }
    thread.name = "lease"
    thread.start()
  }

  func follow(_ countTurns: @escaping @Sendable () -> Int?) { self.countTurns.value = countTurns }

  /// Publishes the addresses on which this master now listens, and keeps those of all masters in `list`.
  func listens(at address: Address, http: Address, announcingIn list: LatestValue<String>) {
    masterList.value = list
    ownAddresses.value = (address, http)
    slowCallQueue.async { [self] in
      lease.listens(at: "\(address)", http: "\(http)")
      publishAddresses(address, http)
    }
  }

  /// Stops renewing, because the master gives up the lease on purpose.
  func stop() { isOver.value = true }

  private func run() {
    var last = -1
    while true {
      let turns = countTurns.value?()
      if turns == nil || turns != last { lease.renew() }
      last = turns ?? -1
      guard isOver.value != true else { return }
      guard lease.isHeld else {
        log.critical("leader lease expired, exiting")
        exit(1)
      }
      Thread.sleep(forTimeInterval: Self.interval)
      if let ownAddress = ownAddresses.value, !isPublishing.exchange(true, ordering: .relaxed) {
        slowCallQueue.async { [self] in
          publishAddresses(ownAddress.address, ownAddress.http)
          isPublishing.store(false, ordering: .relaxed)
        }
      }
    }
  }

  private func publishAddresses(_ ownAddress: Address, _ http: Address) {
    let masterRecords = lease.masters()
    // No answer came from the lease's store.
    guard !masterRecords.isEmpty else { return }
    // The leader's record may be missing or outdated. It is written again.
    if masterRecords[0].address != "\(ownAddress)" { lease.listens(at: "\(ownAddress)", http: "\(http)") }
    let otherAddresses = masterRecords.compactMap { try? Address(parsing: $0.address) }.filter {
      $0 != ownAddress
    }
    let isWorthReporting = writtenAddresses.withLock { lastReported in
      defer { lastReported = [ownAddress] + otherAddresses }
      return lastReported != [ownAddress] + otherAddresses
    }
    guard isWorthReporting else { return }
    masterList.value?.value = ([ownAddress] + otherAddresses).filter { $0.port != 0 }.map(\.reachable).list
    publish([ownAddress] + otherAddresses, in: data) {
      log.warning("address file not written", metadata: ["reason": "\($0)"])
    }
  }
}
