import Foundation
import Logging
import ReeveCore
import ReeveEtcd
import ReeveModel
import ReeveReplication
import ReeveRuntime

extension MasterFaults {
  /// With less free space, writes to the history and the archive begin to fail.
  private static let freeBytesMin = 4 << 20

  static func hasSpace(in directory: String, for bytes: Int = 0) -> Bool {
    var disk = statvfs()
    guard statvfs(directory, &disk) == 0, access(directory, W_OK) == 0 else { return false }
    // Some file systems count no blocks or no files.
    return (disk.f_blocks == 0 || disk.f_bavail * disk.f_frsize >= bytes + freeBytesMin)
      && (disk.f_files == 0 || disk.f_favail > 0)
  }

  func logChange(from earlier: Self, to log: Logger) {
    guard self != earlier else { return }
    guard !isEmpty else { return log.notice("master healthy again") }
    log.error("master impaired", metadata: ["faults": "\(names.joined(separator: ","))"])
  }
}

extension Election.Candidate {
  init(_ record: MasterRecord) {
    self.init(address: record.address, faults: record.faults, position: record.count)
  }
}

/// Measures the health of the leader, and performs the decisions of its `Election`.
struct HealthWatch: Sendable {
  let runtime: MasterRuntime
  let compactor: Compactor
  let scrub: Scrub
  /// `nil`: the masters share their files, so no standby can be healthier.
  let lease: EtcdLease?
  let hasHandedOver = LatestValue<Bool>()

  static let interval = Duration.milliseconds(500)

  /// Returns when the leader has chosen a successor, or when the task is cancelled.
  @concurrent func run() async {
    var election = Election()
    var earlier = MasterFaults()
    repeat {
      let faults = await onThread { scrub.faults() }
      faults.logChange(from: exchange(&earlier, with: faults), to: runtime.log)
      guard let lease else { continue }
      try? await lease.publish(faults)
      let standbys = faults.isEmpty ? [] : (try? await lease.store.masters().standbys) ?? []
      let leader = Election.Candidate(address: "", faults: faults, position: compactor.position)
      guard
        let successor = election.successor(
          of: leader,
          among: standbys.map { .init($0) },
          at: BootClock.boot()
        )
      else { continue }
      runtime.log.notice("handing over to healthy standby", metadata: ["successor": "\(successor)"])
      await onThread { lease.handOver(to: successor) }
      return hasHandedOver.value = true
    } while (try? await Task.sleep(for: Self.interval)) != nil
  }
}
