import Foundation
import Logging
import ReeveCore
import ReeveModel
import ReeveNode
import ReeveRuntime

/// Measures the node's disk regularly, makes room on it, and reports to the agent's core.
struct DiskUsageMonitor: Sendable {
  let processes: ProcessExecutor
  let cleaner: FileCleaner
  let post: @Sendable (AgentEvent) -> Void
  private let lastAnswer = LatestValue<Answer>()

  private struct Answer {
    var unneededSets: Set<JobID>
    var hasSeveralUsers: Bool
    /// Until then, the master isn't asked again. Otherwise many full nodes would keep it busy.
    let expires = ContinuousClock.now + .seconds(3)
  }

  private static let interval = TimeSpan.milliseconds(500)
  /// Close to the reserve, the disk is checked before a writer with this speed can have filled it.
  private static let writtenBytesPerMicrosecond: Int64 = 2_000
  private static let shortestInterval = TimeSpan.milliseconds(20)
  /// A filling disk can't wait longer for the master.
  private static let answerTimeout = TimeSpan.seconds(1)
  /// Nor can it wait longer for a node that takes its files.
  private static let moveTimeout = Duration.seconds(10)
  private static let ownerCompactionInterval = Duration.seconds(3_600)
  /// The pause after a measurement, as a multiple of its duration. Measuring therefore takes at most a
  /// twentieth of a CPU.
  private static let pauseFactor = 20
  /// The interval at which the short path of the slots is renewed.
  private static let shortPathRenewalInterval = Duration.seconds(60)

  private var disk: NodeDisk { processes.disk }

  /// Reports the free space before the node registers.
  func start() { if let sample = disk.sample() { post(.diskMeasured(sample)) } }

  /// Measures until cancelled.
  @concurrent func runUntilCancelled() async {
    // One thread waits and measures. A sleeping task would wake three threads each time.
    let cancellation = MonotonicSemaphore()
    await withTaskCancellationHandler {
      await withTaskExecutorPreference(FileThreads.shared) { await watch(until: cancellation) }
    } onCancel: {
      cancellation.signal()
    }
  }

  @concurrent private func watch(until cancellation: MonotonicSemaphore) async {
    let clock = ContinuousClock()
    let shortPath = processes.environment.shortPath
    // The slots of another node may be on a file system that doesn't answer.
    Thread.detachNewThread { shortPath.removeStaleLinks() }
    var attemptsDue = clock.now
    var renewalDue = clock.now
    var roomDue = clock.now
    var compactionDue = clock.now
    var lastPressure = DiskSample.Pressure.normal
    var peak = FreeSpacePeak()
    var pause = Self.interval
    repeat {
      if renewalDue <= clock.now, !processes.live.running.isEmpty {
        shortPath.renew()
        renewalDue = clock.now + Self.shortPathRenewalInterval
      }
      if compactionDue <= clock.now {
        disk.forgetFormerOwners()
        compactionDue = clock.now + Self.ownerCompactionInterval
      }
      let pressure = disk.sample()?.pressure ?? .normal
      var victims: [AttemptID] = []
      if pressure > lastPressure || pressure != .normal && roomDue <= clock.now {
        let start = clock.now
        let (attempts, moveTime) = await makeRoom()
        victims = attempts
        // Tasks may fail while the disk is low, so measuring may take half of a CPU then.
        let (shortest, factor): (Duration, Int) =
          pressure == .low ? (.milliseconds(400), 1) : (.seconds(10), Self.pauseFactor)
        roomDue = clock.now + max(shortest, (clock.now - start - moveTime) * factor)
      }
      var usages: [AttemptID: DiskUse] = [:]
      if attemptsDue <= clock.now, victims.isEmpty {
        let start = clock.now
        usages = disk.measure(processes.started.filter { $0.value.resources.disk > 0 })
        attemptsDue = clock.now + (clock.now - start) * Self.pauseFactor
      }
      guard var sample = disk.sample() else { continue }
      sample.usageByAttempt = usages
      sample.victims = victims
      post(.diskMeasured(sample))
      disk.recentlyFree.value = peak.add(sample.free, at: BootClock.boot())
      lastPressure = min(pressure, sample.pressure)
      let timeToFill = TimeSpan.microseconds(sample.free.bytes / Self.writtenBytesPerMicrosecond)
      pause =
        lastPressure == .low ? Self.interval : min(Self.interval, max(Self.shortestInterval, timeToFill))
    } while !cancellation.wait(for: pause)
  }

  /// Without an answer, all data counts as needed.
  @concurrent private func askMaster() async -> Answer {
    if let answer = lastAnswer.value, .now < answer.expires { return answer }
    let sets = Set(disk.data.store.held.map { JobID($0.item.name.set) })
    let needs = try? await cleaner.ask(Array(sets), withInputs: true, within: Self.answerTimeout)
    let answer = Answer(
      unneededSets: needs.map { sets.subtracting($0.unfinished + $0.inputs) } ?? [],
      hasSeveralUsers: needs?.hasSeveralUsers ?? false
    )
    lastAnswer.value = answer
    return answer
  }

  /// Lets other nodes take the files of jobs that this one is about to remove.
  @concurrent private func moveAway(_ victims: [NodeDisk.Holding], after sample: DiskSample) async {
    let jobs = victims.compactMap { victim -> JobID? in
      guard case .files(let files) = victim.item else { return nil }
      switch files.content {
      case .job(let job), .oldAttempts(let job, _): return job
      case .input, .checkpoints, .images, .remains: return nil
      }
    }
    guard !jobs.isEmpty, disk.sandboxes.saver == nil else { return }
    // The attempts that are filling the disk must not continue meanwhile.
    if !sample.victims.isEmpty { post(.diskMeasured(sample)) }
    await withTaskGroup(of: Void.self) { [copier = processes.live.copier] group in
      group.addTask { _ = await copier.evacuate(Set(jobs), askingWithin: Self.answerTimeout) }
      group.addTask { try? await Task.sleep(for: Self.moveTimeout) }
      await group.next()
      group.cancelAll()
    }
  }

  /// Removes the files that `DiskEviction` chooses.
  /// - Returns: the attempts to stop, and the time for which other nodes were taking files.
  @concurrent private func makeRoom() async -> (attempts: [AttemptID], moveTime: Duration) {
    let archive = disk.sandboxes.archive
    archive.closeGroups(after: NodeDisk.shortestStay)
    let answer = await askMaster()
    disk.sandboxes.deleteGarbage()
    let groups = archive.groups
    let before = disk.sample()
    let holdings = disk.holdings(unneededSets: answer.unneededSets)
    // The files of a group that was renamed meanwhile weren't counted.
    guard Set(groups).isSubset(of: archive.groups), let before, var sample = disk.sample() else {
      return ([], .zero)
    }
    // Space that was taken during the measurement may not be counted against its user yet.
    sample.free = before.free.union(sample.free)
    let isShared = answer.hasSeveralUsers || Set(holdings.map(\.user)).subtracting([""]).count > 1
    let eviction = DiskEviction(
      holdings,
      sample,
      recentlyFree: disk.recentlyFree.value ?? sample.free,
      isShared: isShared
    )
    let victims = eviction.victims
    for victim in victims {
      guard case .attempt(let attempt, let tag) = victim.item else { continue }
      disk.recordVictim(attempt, tag, victim.use, sample)
      sample.victims.append(attempt)
    }
    let moveStart = ContinuousClock.now
    await moveAway(victims, after: sample)
    let moveTime = ContinuousClock.now - moveStart
    for victim in victims { remove(victim, sample) }
    return (sample.victims, moveTime)
  }

  private func remove(_ victim: NodeDisk.Holding, _ sample: DiskSample) {
    guard case .files(let files) = victim.item else { return }
    for event in disk.remove(files) { post(event) }
    if files.content == .checkpoints { processes.live.checkpoints.recordEviction(of: files.paths) }
    disk.log.notice(
      "files removed early",
      metadata: [
        "user": "\(victim.user)", "files": "\(files.owner?.text ?? "remains")",
        "used": "\(victim.use.words(in: sample))",
      ]
    )
  }
}
