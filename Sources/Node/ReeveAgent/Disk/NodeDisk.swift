import Logging
import ReeveCore
import ReeveModel
import ReeveNode
import ReeveRuntime

/// Measures the disk of a node and of its attempts, and explains the results that a lack of space has caused.
struct NodeDisk: Sendable {
  /// The node's directory.
  let path: String
  let sandboxes: Sandboxes
  let data: TaskData
  let drivers: NodeDrivers
  let listing: KeptFileListing
  let runningAttempts: LockedDictionary<AttemptID, AttemptMetadata>
  /// The attempts whose processes have ended, but whose files are still in their slots.
  let endingAttempts = LockedDictionary<AttemptID, AttemptMetadata>()
  /// The most that was free in the last minutes.
  let recentlyFree = LatestValue<DiskUse>()
  let log: Logger
  private let health: HealthOptions
  /// The attempts that are being stopped to make room, with their use at that time.
  let victims = LockedDictionary<AttemptID, (tag: AttemptMetadata, use: DiskUse)>()
  /// The last measurement of each running attempt. Files without a name are gone at its end.
  private let latestUseByAttempt = LockedDictionary<AttemptID, DiskUse>()
  private let largest = LatestValue<(attempt: AttemptID, words: String, seen: ContinuousClock.Instant)>()

  /// For this time, messages name the largest consumer. Other tasks may notice a failed write late.
  private static let largestConsumerLifetime = Duration.seconds(10)
  /// This part of all inodes should stay free, unless the node has no reserve.
  private static let inodeReserveDivisor: UInt64 = 40

  init(
    _ options: AgentOptions,
    _ sandboxes: Sandboxes,
    _ data: TaskData,
    _ runningTasks: RunningTasks,
    _ drivers: NodeDrivers,
    _ log: Logger
  ) {
    listing = KeptFileListing(
      directory: options.data,
      sandboxes.archive,
      data.store,
      sharedCheckpoints: options.checkpoints
    )
    path = options.data
    health = options.health
    runningAttempts = runningTasks.running
    self.sandboxes = sandboxes
    self.data = data
    self.drivers = drivers
    self.log = log
  }

  /// The free space now, without the uses of attempts. `nil`: unknown. The health checks report that.
  func sample() -> DiskSample? {
    guard let room = try? NodeDirectory(path).room(), room.total > 0 else { return nil }
    let reserve = Int64(clamping: health.reserve(of: room))
    return DiskSample(
      free: DiskUse(
        bytes: Int64(clamping: room.available),
        files: room.inodes > 0 ? Int64(clamping: room.freeInodes) : .max
      ),
      reserve: DiskUse(bytes: reserve, files: reserve > 0 ? Int64(room.inodes / Self.inodeReserveDivisor) : 0)
    )
  }

  /// Measures running attempts. This reads all their directories.
  func measure(_ attempts: [AttemptID: AttemptMetadata]) -> [AttemptID: DiskUse] {
    for attempt in Array(latestUseByAttempt.all.keys) + victims.all.keys where !sandboxes.isRunning(attempt) {
      latestUseByAttempt.remove(attempt)
      victims.remove(attempt)
    }
    var usages: [AttemptID: DiskUse] = [:]
    for (attempt, tag) in attempts {
      let usage = diskUsage(of: attempt, tag, process: tag.pid)
      // Another attempt may have got the slot meanwhile.
      guard runningAttempts[attempt] != nil else { continue }
      latestUseByAttempt.insert(usage, for: attempt)
      usages[attempt] = usage
    }
    return usages
  }

  /// Measures an attempt without its inputs.
  ///
  /// With the inodes of the store in `stored`, it counts all other space that the attempt keeps from being freed.
  func diskUsage(of attempt: AttemptID, _ tag: AttemptMetadata, process: Int32?, stored: Set<UInt64>? = nil)
    -> DiskUse
  {
    var usage = SandboxUse.measure(
      sandboxes.directory(of: attempt, name: tag.name),
      except: stored ?? (tag.hasData ? data.inputInodes(of: attempt) : []),
      of: process,
      countsReaders: stored != nil
    )
    if tag.image != nil { usage.bytes = usage.bytes.saturatingAdd(drivers.scratchBytes(of: attempt)) }
    var paths = tag.hasStepServer ? [stepDirectory(of: attempt)] : []
    if stored != nil { paths += drivers.attempts.paths(of: attempt) + ["\(path)/stopped/\(attempt)"] }
    return usage + SandboxUse.measure(all: paths, on: SandboxUse.device(of: path))
  }

  private func stepDirectory(of attempt: AttemptID) -> String { "\(path)/steps/\(attempt)" }

  /// Deletes the files of an ended attempt that has filled the disk.
  func clear(_ attempt: AttemptID) {
    sandboxes.clear(attempt)
    sandboxes.archive.delete(stepDirectory(of: attempt))
  }

  // MARK: The largest consumer

  /// The name and the use of the attempt that has recently filled the disk. `nil`: there is none.
  var largestConsumer: String? { largestConsumer(except: .none) }

  private func largestConsumer(except excludedAttempt: AttemptID) -> String? {
    guard let last = largest.value, last.attempt != excludedAttempt,
      .now - last.seen < Self.largestConsumerLifetime
    else {
      return nil
    }
    return last.words
  }

  func recordVictim(
    _ attempt: AttemptID,
    _ tag: AttemptMetadata,
    _ usage: DiskUse,
    _ sample: DiskSample
  ) {
    if victims[attempt] == nil {
      victims.insert((tag, usage), for: attempt)
      log.warning(
        "task fills the disk",
        metadata: ["task": "\(tag.name)", "used": "\(usage.words(in: sample))"]
      )
    }
    largest.value = (attempt, "\(tag.name) with \(usage.words(in: sample))", .now)
  }

  // MARK: Ends

  /// Whether `review` has to read the directories of an attempt.
  func needsReview(_ process: ProcessEnd, _ tag: AttemptMetadata) -> Bool {
    guard tag.resources.disk == 0, process.reason != FailureReason.outOfDisk.rawValue else { return true }
    return !process.changes.isEmpty && (process.reason != 0 || process.exit != .code(0))
      && sample()?.isLow == true
  }

  /// Fails an attempt that has exceeded its request between two measurements, or has filled the disk.
  /// - Returns: whether its files must be removed, because the node needs the space.
  func review(_ end: inout TaskEnd, of process: ProcessEnd, _ tag: AttemptMetadata) -> Bool {
    var mustGo = false
    if needsReview(process, tag), let sample = sample() {
      var usage = diskUsage(of: end.attempt, tag, process: nil)
      let request = tag.resources.disk
      let wasStopped = process.reason == FailureReason.outOfDisk.rawValue
      if wasStopped, let last = victims[end.attempt]?.use ?? latestUseByAttempt[end.attempt],
        last.bytes > usage.bytes
      {
        usage = last
      }
      let isBeyondRequest = request > 0 && usage.bytes > request
      let hasFailed = end.reason != .none || isBeyondRequest
      mustGo =
        wasStopped && (request == 0 || victims[end.attempt] != nil)
        || hasFailed && isLargest(end.attempt, usage, request, in: sample)
      if mustGo { recordVictim(end.attempt, tag, usage, sample) }
      // Any other reason of a kill command stays.
      let endedOnItsOwn = [.none, .exitCode, .signal].contains(end.reason)
      if wasStopped || endedOnItsOwn && (mustGo || isBeyondRequest)
        || end.reason == .gangStopped && isBeyondRequest
      {
        end.reason = .outOfDisk
        end.detail = TaskEnd.Detail(message: Self.explain(usage.words(in: sample), of: tag, mustGo: mustGo))
      } else if mustGo {
        end.append(sentence: "Its files were removed, because they had filled the node's disk.")
      }
    }
    if [.exitCode, .signal, .couldNotStart].contains(end.reason) || process.reason == ProcessEnd.outputLost,
      let other = largestConsumer(except: end.attempt)
    {
      end.append(sentence: "The node's disk was nearly full, and the largest consumer was \(other).")
    }
    return mustGo
  }

  /// Whether an ended attempt is the largest one of the largest user.
  private func isLargest(_ attempt: AttemptID, _ usage: DiskUse, _ request: Int64, in sample: DiskSample)
    -> Bool
  {
    guard sample.isLow, sample.amount(of: usage.beyond(request)) >= sample.significantAmount else {
      return false
    }
    let eviction = DiskEviction(
      holdings(),
      sample,
      recentlyFree: recentlyFree.value ?? sample.free,
      isShared: true
    )
    guard case .attempt(let largest, _)? = eviction.largestAttempt?.item else { return false }
    return largest == attempt
  }

  private static func explain(_ usedText: String, of tag: AttemptMetadata, mustGo: Bool) -> String {
    let requested = tag.resources.disk > 0 ? Quantity.text(bytes: tag.resources.disk) : "none"
    guard mustGo else {
      return "The task used \(usedText) of disk space, but requested \(requested)."
    }
    return
      "The node's disk was nearly full. Among the tasks of the user with the most space, \(tag.name) was "
      + "the largest consumer. It used \(usedText), and requested \(requested). Its files were removed."
  }
}

extension DiskUse {
  /// The amount that the disk lacks: files, or bytes that are rounded up to whole MiB or KiB.
  func words(in sample: DiskSample) -> String {
    guard !sample.lacksInodes else { return "\(files) files" }
    let unit: Int64 = bytes < 1 << 20 ? 1 << 10 : 1 << 20
    return Quantity.text(bytes: bytes.saturatingAdd(unit - 1) / unit * unit)
  }
}

extension TaskEnd {
  /// Adds a sentence to the message.
  mutating func append(sentence: String) {
    var newDetail = detail ?? Detail()
    newDetail.message += newDetail.message.isEmpty ? sentence : " \(sentence)"
    detail = newDetail
  }
}
