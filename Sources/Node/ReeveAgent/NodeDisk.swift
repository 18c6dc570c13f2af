import Logging
import ReeveCore
import ReeveModel
import ReeveNode
import ReeveRuntime

/// Measures the disk of a node and of its attempts, and explains the results that a lack of space has caused.
struct NodeDisk: Sendable {
  private let directory: NodeDirectory
  private let health: HealthOptions
  private let sandboxes: Sandboxes
  private let data: TaskData
  private let drivers: NodeDrivers
  private let runningAttempts: LockedDictionary<AttemptID, AttemptMetadata>
  private let log: Logger
  /// The last measurement of each running attempt. Files without a name are gone at its end.
  private let latestUseByAttempt = LockedDictionary<AttemptID, DiskUse>()
  private let largest = LatestValue<(attempt: AttemptID, words: String, seen: ContinuousClock.Instant)>()

  /// For this time, messages name the largest consumer. Other tasks may notice a failed write late.
  private static let largestConsumerLifetime = Duration.seconds(10)

  init(
    _ options: AgentOptions,
    _ sandboxes: Sandboxes,
    _ data: TaskData,
    _ runningTasks: RunningTasks,
    _ drivers: NodeDrivers,
    _ log: Logger
  ) {
    (directory, health, runningAttempts) = (NodeDirectory(options.data), options.health, runningTasks.running)
    (self.sandboxes, self.data, self.drivers, self.log) = (sandboxes, data, drivers, log)
  }

  /// The free space now, without the uses of attempts. `nil`: unknown. The health checks report that.
  func sample() -> DiskSample? {
    guard let room = try? directory.room(), room.total > 0 else { return nil }
    return DiskSample(
      available: Int64(clamping: room.available),
      reserve: Int64(clamping: health.reserve(of: room)),
      exhaustedInodes: room.hasNoInodes ? Int64(clamping: room.inodes) : nil
    )
  }

  /// Measures running attempts. This reads all their directories.
  func measure(_ attempts: [AttemptID: AttemptMetadata]) -> [AttemptID: DiskUse] {
    for attempt in latestUseByAttempt.all.keys where !sandboxes.isRunning(attempt) {
      latestUseByAttempt.remove(attempt)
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

  private func diskUsage(of attempt: AttemptID, _ tag: AttemptMetadata, process: Int32?) -> DiskUse {
    let inputs = tag.hasData ? data.inputInodes(of: attempt) : []
    var usage = SandboxUse.measure(
      sandboxes.directory(of: attempt, name: tag.name),
      except: inputs,
      of: process
    )
    if tag.image != nil { usage.bytes = usage.bytes.saturatingAdd(drivers.scratchBytes(of: attempt)) }
    return usage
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

  func noteLargestConsumer(in sample: DiskSample) {
    guard let attempt = sample.largestConsumer(request: { runningAttempts[$0]?.resources.disk }),
      let tag = runningAttempts[attempt], let usage = sample.usageByAttempt[attempt]
    else { return }
    noteLargestConsumer(attempt, tag, usage, sample)
  }

  private func noteLargestConsumer(
    _ attempt: AttemptID,
    _ tag: AttemptMetadata,
    _ usage: DiskUse,
    _ sample: DiskSample
  ) {
    if largest.value?.attempt != attempt {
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
      let (request, wasStopped) = (tag.resources.disk, process.reason == FailureReason.outOfDisk.rawValue)
      if wasStopped, let last = latestUseByAttempt[end.attempt], last.bytes > usage.bytes { usage = last }
      let isBeyondRequest = request > 0 && usage.bytes > request
      let hasFailed = end.reason != .none || isBeyondRequest
      mustGo = wasStopped && request == 0 || hasFailed && isLargest(end.attempt, usage, request, in: sample)
      if mustGo { noteLargestConsumer(end.attempt, tag, usage, sample) }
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

  /// Whether an ended attempt has more blame than each running one.
  private func isLargest(_ attempt: AttemptID, _ usage: DiskUse, _ request: Int64, in sample: DiskSample)
    -> Bool
  {
    guard sample.blame(for: usage, requesting: request) != nil else { return false }
    var sample = sample
    sample.usageByAttempt = measure(runningAttempts.all)
    sample.usageByAttempt[attempt] = usage
    return sample.largestConsumer { $0 == attempt ? request : runningAttempts[$0]?.resources.disk } == attempt
  }

  private static func explain(_ usedText: String, of tag: AttemptMetadata, mustGo: Bool) -> String {
    let requested = tag.resources.disk > 0 ? Quantity.text(bytes: tag.resources.disk) : "none"
    guard mustGo else {
      return "The task used \(usedText) of disk space, but requested \(requested)."
    }
    return
      "The node's disk was nearly full, and \(tag.name) was the largest consumer. It used \(usedText), and "
      + "requested \(requested). Its files were removed."
  }
}

extension DiskUse {
  /// The amount that the disk lacks: files, or bytes that are rounded up to whole MiB or KiB.
  fileprivate func words(in sample: DiskSample) -> String {
    guard sample.exhaustedInodes == nil else { return "\(files) files" }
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
