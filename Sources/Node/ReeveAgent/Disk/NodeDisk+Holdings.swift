import Foundation
import ReeveCore
import ReeveModel
import ReeveNode
import ReeveRuntime

// Counts everything on the disk against its user, and frees it.
extension NodeDisk {
  enum Item: Sendable {
    case attempt(AttemptID, AttemptMetadata)
    case files(KeptFiles)
  }

  typealias Holding = DiskHolding<Item>

  /// Results are old after this time. Until then, users can fetch them even from a nearly full disk.
  static let shortestStay = TimeSpan.seconds(600)

  /// The attempts that have a slot.
  private var attempts: [AttemptID: AttemptMetadata] {
    runningAttempts.all.merging(endingAttempts.all) { $1 }
  }

  private var keptFiles: [KeptFiles] {
    let oldUntil = WallTime(Date(timeIntervalSinceNow: -Self.shortestStay.seconds))
    return listing.list(oldUntil: oldUntil, isRunning: sandboxes.isRunning)
  }

  /// Measures all files of the node, which can take long.
  ///
  /// Slots come first, because their files move to the archive. No unfinished task reads `unneededSets`.
  func holdings(unneededSets: Set<JobID> = []) -> [Holding] {
    let owners = sandboxes.owners
    let stored = data.store.inodes
    var holdings = [Holding]()
    var linkedInputs = Set<UInt64>()
    var counted = Set<UInt64>()
    for (attempt, tag) in attempts.merging(victims.all.mapValues(\.tag), uniquingKeysWith: { $1 }) {
      var use = diskUsage(of: attempt, tag, process: runningAttempts[attempt]?.pid, stored: stored)
      guard sandboxes.isRunning(attempt) else { continue }
      // A victim's files lose their names before their space is free. The next user must not pay for them.
      if let victim = victims[attempt] { use = use.union(victim.use) }
      if tag.hasData { linkedInputs.formUnion(data.inputInodes(of: attempt)) }
      holdings.append(
        Holding(
          .attempt(attempt, tag),
          of: owners[.job(tag.job)],
          .running,
          use,
          requestedBytes: tag.resources.disk
        )
      )
    }
    let kept = keptFiles
    let device = SandboxUse.device(of: path)
    let published = Set(kept.flatMap { $0.data.map(\.inode) })
    for files in kept {
      let user = files.owner.map { owners[$0] } ?? ""
      // Other nodes on this disk count the checkpoints of their tasks.
      if files.content == .checkpoints, user.isEmpty { continue }
      let dataPaths = files.data.filter { counted.insert($0.inode).inserted }.map(\.path)
      let use =
        SandboxUse.measure(all: files.paths, on: device, except: published)
        + SandboxUse.measure(all: dataPaths, on: device)
      let isNeeded = files.data.contains {
        linkedInputs.contains($0.inode) || !unneededSets.contains(JobID($0.name.set))
      }
      guard let kind = isNeeded ? .needed : kind(of: files)
      else { continue }
      holdings.append(Holding(.files(files), of: user, kind, use))
    }
    return holdings
  }

  /// - Returns: `nil` for the directory of an engine, which keeps its images elsewhere.
  private func kind(of files: KeptFiles) -> Holding.Kind? {
    switch files.content {
    case .checkpoints: return .needed
    case .images(let cache):
      if DriverSettings.usesEngine(String(cache.prefix { $0 != "." })) { return nil }
      return isInUse(cache) ? .pinned : .needed
    default: return files.modified.map { files.hasFailed ? .oldFailure($0) : .old($0) } ?? .recent
    }
  }

  private func isInUse(_ cache: String) -> Bool {
    attempts.values.contains { tag in
      guard let driver = tag.image?.driver else { return false }
      return DriverDirectory.cacheName(of: driver, for: try? sandboxes.accounts.account(startedWith: tag))
        == cache
    }
  }

  /// Deletes kept files.
  /// - Returns: the events that tell the core.
  func remove(_ files: KeptFiles) -> [AgentEvent] {
    let archive = sandboxes.archive
    let names = files.data.map(\.name)
    data.store.drop(names)
    switch files.content {
    case .oldAttempts(let job, let group): archive.evict(job, from: group)
    case .job(let job): archive.evict(job)
    case .images(let cache):
      guard !isInUse(cache) else { return [] }
      for path in files.paths { archive.delete(path) }
      return drivers.images.stored.map(\.key).filter {
        DriverDirectory.cacheName(of: $0.driver, for: try? sandboxes.accounts.account(of: $0.owner)) == cache
      }.map { .driver(.removed($0)) }
    case .checkpoints: for path in files.paths { CheckpointDirectory.evict(path) { archive.delete($0) } }
    case .input, .remains: for path in files.paths { archive.delete(path) }
    }
    return names.isEmpty ? [] : [.dataLost(names)]
  }

  /// Records the user of an attempt as the owner of all files that it brings to the node.
  func recordOwner(of spawn: AgentEffect.Spawn, runAs account: Account?) {
    let owners = sandboxes.owners
    let user = spawn.shared.user
    owners.record(user, for: .job(spawn.fileID))
    for name in spawn.inputs where name.set != spawn.fileID.text {
      if let item = data.store.item(name), owners[.data(item)].isEmpty {
        owners.record(user, for: .data(item))
      }
    }
    if spawn.template.checkpoint != nil { owners.record(user, for: .checkpoints(of: "\(spawn.task)")) }
    if let driver = spawn.image?.driver, account?.name == user {
      owners.record(user, for: .images(in: DriverDirectory.cacheName(of: driver, for: account)))
    }
  }

  func forgetFormerOwners() {
    let running: [FileOwners.Key] = attempts.values.flatMap {
      [.job($0.job), .checkpoints(of: "\($0.task)")]
    }
    sandboxes.owners.compact(keeping: Set(running + keptFiles.compactMap(\.owner)))
  }
}
