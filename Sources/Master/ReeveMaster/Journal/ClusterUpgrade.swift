import Foundation
import Logging
import ReeveEtcd
import ReeveModel
import ReeveReplication
import ReeveRuntime
import Synchronization

/// The durable version of the leader's cluster, and the steps that raise it.
///
/// 1. The leader checks that all processes run the new version.
/// 2. It saves a backup, which the previous version can restore.
/// 3. It commits the version. Until this entry is durable, a failure has changed nothing.
/// 4. Each master migrates its archive, and repeats that until it succeeds.
final class ClusterUpgrade: Sendable {
  private let layout: StoreLayout
  private let durableVersion = Mutex(ReleaseVersion.baseline)
  /// Admits one confirmation at a time. Otherwise a late backup could have the new version.
  private let confirmations = AsyncSemaphore(1)

  /// The most processes that an error names.
  private static let namesMax = 5

  init(in layout: StoreLayout) { self.layout = layout }

  var version: ReleaseVersion { durableVersion.withLock { $0 } }

  /// Takes the version from the journal.
  func adopt(_ version: ReleaseVersion) {
    durableVersion.withLock { $0 = version }
    layout.mark(version)
  }

  /// - Returns: The path of the backup. Empty: an earlier call has confirmed the version, perhaps on another master.
  func confirm(_ named: ReleaseVersion, for call: UserCall) async throws -> String {
    let target = named.series
    let current = ReleaseVersion.current
    guard target == current.series, named <= current else {
      let name = named == target ? named.seriesName : named.description
      throw Refusal(
        .conflict,
        field: "version",
        "can't confirm version \(name), because the leader runs \(current)",
        hint: named > current
          ? "upgrade all masters, and name the version that `reeve masters` shows"
          : "name \(current.seriesName); a confirmation can't take you back"
      )
    }
    let pass = await confirmations.pass()
    defer { pass.release() }
    let earlier = version
    let path = layout.backup(before: target)
    try await checkProcesses(run: target, for: call)
    if earlier < target {
      do { try await saveBackup(to: path, call.masters.etcd, call.runtime.log) } catch {
        throw Refusal(
          .conflict,
          "the cluster keeps version \(earlier.seriesName), because the backup before \(target.seriesName) "
            + "has failed: \(error)",
          hint: "check the free space in \(layout.data.quoted) on the leader, and confirm again"
        )
      }
      // A backup can take minutes.
      try await checkProcesses(run: target, for: call)
    }
    try await call.perform(.confirmUpgrade(target))
    let archive = call.runtime.archive
    do { try await onThread { Result { try archive.flush() } }.get() } catch {
      throw Refusal(
        .conflict,
        "version \(target.seriesName) is confirmed, but the archive may still have \(earlier.seriesName): \(error)",
        hint: "correct that; the leader then migrates the archive by itself"
      )
    }
    return earlier < target ? path : ""
  }

  private func checkProcesses(run target: ReleaseVersion, for call: UserCall) async throws {
    guard version < target else { return }
    let masters = await call.masters.masters
    let racks = try await call.fetchRacks()
    let nodes = try await call.fetchNodes()
    guard !masters.isEmpty else {
      throw Refusal(.unavailable, "the leader can't read the list of masters", hint: "try again")
    }
    var behind: [String] = []
    func check(_ process: String, runs text: String) {
      if ReleaseVersion(text).map({ $0 < target }) ?? true {
        behind.append("\(process) (\(text.isEmpty ? "not reported yet" : text))")
      }
    }
    for master in masters { check("master \(master.address)", runs: master.version) }
    for rack in racks where rack.state != .away { check("rack \(rack.name)", runs: rack.version) }
    for node in nodes where node.status.state != .lost {
      check("node \(node.status.name)", runs: node.status.version)
    }
    guard behind.isEmpty else {
      throw Refusal(
        .conflict,
        field: "version",
        "can't confirm version \(target.seriesName), because some processes are behind: "
          + behind.prefix(Self.namesMax).joined(separator: ", ")
          + (behind.count > Self.namesMax ? " and \(behind.count - Self.namesMax) more" : ""),
        hint: "if they have just restarted, try again in a few seconds; otherwise upgrade or stop them "
          + "(a stopped agent counts until its node is lost)"
      )
    }
  }

  private func saveBackup(to path: String, _ store: EtcdStore?, _ log: Logger) async throws {
    // A killed leader may have left half a backup.
    let folder = layout.data + "/upgrading"
    try? FileManager.default.removeItem(atPath: folder)
    defer { try? FileManager.default.removeItem(atPath: folder) }
    try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: false)
    // The task is detached, so that a client's timeout doesn't cancel it.
    try await Task.detached(executorPreference: FileThreads.shared) { [layout] in
      _ = try await Backup.save(layout, store, to: folder + "/backup") {
        log.warning("backup problem", metadata: ["reason": "\($0)"])
      }
      try moveDurably(folder + "/backup", to: path)
    }.value
  }
}
