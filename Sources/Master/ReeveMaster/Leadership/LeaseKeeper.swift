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
  /// Returns `nil` while the core waits for the disk.
  private let measureProgress = LatestValue<@Sendable () -> CoreProgress?>()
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

  func follow(_ progress: @escaping @Sendable () -> CoreProgress?) { measureProgress.value = progress }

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
    var watchdog = CoreWatchdog()
    while true {
      let isWorking = watchdog.checkProgress(measureProgress.value?(), at: BootClock.boot())
      if isWorking { lease.renew() }
      guard isOver.value != true else { return }
      guard lease.isHeld else {
        let reason = isWorking ? "the renewal came too late" : "scheduling made no progress"
        log.critical("leader lease expired, exiting", metadata: ["reason": "\(reason)"])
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
