import Foundation
import ReeveNode
import ReeveModel

extension TaskEnd {
  /// Creates the result of a process. If Reeve has stopped it, the reason of the kill command counts, and not
  /// the exit code.
  init(_ process: ProcessEnd, tag: AttemptMetadata) {
    self.init(
      attempt: AttemptID(process.attempt),
      task: tag.task,
      node: tag.node,
      started: WallTime(microseconds: Int64(clamping: process.startedMicros)),
      ended: WallTime(microseconds: Int64(clamping: process.endedMicros)),
      usage: Usage(
        cpuMicros: process.cpuMicros,
        peakBytes: process.peakBytes,
        readBytes: process.readBytes,
        writtenBytes: process.writtenBytes
      )
    )
    switch process.exit {
    case .code(let code):
      status = code
      reason = code == 0 ? .none : .exitCode
    case .signal(let signal):
      status = -signal
      reason = .signal
    }
    switch process.reason {
    case 0: break
    case ProcessEnd.shutdown:
      reason = .nodeLost
      detail = Detail(message: "The node was shut down.")
    case ProcessEnd.unknown:
      reason = .exitUnknown
      status = 0
      detail = Detail(
        message: "The task's result is unknown, because its supervisor was killed or the machine restarted."
      )
    case ProcessEnd.outOfMemory, ProcessEnd.machineFull:
      reason = .outOfMemory
      let shortage = MemoryShortage(
        process: process.killed,
        used: usage.memoryPeak,
        requested: tag.resources.memory,
        hasLimit: tag.hasMemoryLimit,
        isNodeFull: process.reason == ProcessEnd.machineFull
      )
      detail = Detail(message: shortage.message)
    case ProcessEnd.outputLost:
      reason = .outOfDisk
      detail = Detail(
        message: "The end of the task's output is lost, because the node couldn't write it to its disk."
      )
    default: reason = FailureReason(rawValue: process.reason) ?? .nodeLost
    }
  }

  /// Creates the result of an attempt whose program couldn't be started.
  init(_ failure: ProcessFailure, tag: AttemptMetadata) {
    let message =
      switch failure.step {
      case .slot: "The sandbox couldn't be created: \(failure.message)."
      case .directory: failure.explainDirectory(tag.directory)
      case .program: "The program couldn't be started: \(failure.message)."
      case .fork where failure.errno == EUSERS:
        "The task's user has too many processes on the node. Stop other tasks, or ask an operator to raise "
          + "--user-processes of the agent."
      case .fork: "The node couldn't create a process: \(failure.message)."
      case .output:
        "The output couldn't be written to \(tag.outputFiles.description): \(failure.message)."
      }
    // A whole command in one word can be longer than any file name.
    let isMissing = [ENOENT, ENAMETOOLONG].contains(failure.errno)
    // The launch arrived while the node was shutting down.
    let isShutdown = failure.errno == ESHUTDOWN
    let now = WallTime(Date())
    self.init(
      attempt: AttemptID(failure.attempt),
      task: tag.task,
      node: tag.node,
      reason: isShutdown ? .nodeLost : .couldNotStart,
      status: failure.step == .program ? (isMissing ? 127 : 126) : 125,
      started: now,
      ended: now,
      detail: Detail(message: isShutdown ? "The node was shut down." : message)
    )
    detail?.isRefusal = failure.step == .fork && [EUSERS, EAGAIN].contains(failure.errno)
    guard tag.image != nil, failure.step == .program, !isShutdown else { return }
    // The supervisor starts `reeve-driver --prepare`, which itself reports a driver that can't be started.
    let advice =
      failure.errno == EACCES
      ? " Ask an operator to install Reeve in a directory that all users can enter." : ""
    reason = .driverFailed
    status = 125
    detail = Detail(
      message: "The node's program reeve-driver couldn't be started: \(failure.message).\(advice)"
    )
  }
}

extension ProcessFailure {
  /// - Parameter directory: the directory that the task has requested. `nil`: its sandbox, or unknown.
  /// - Returns: a sentence about it, with a solution if the node lacks it.
  fileprivate func explainDirectory(_ directory: String?) -> String {
    guard let directory else { return "The working directory couldn't be entered: \(message)." }
    let problem =
      switch errno {
      case ENOENT, ENOTDIR: "The node has no directory \(directory.quoted)."
      case EACCES: "The user that runs tasks on the node can't enter \(directory.quoted)."
      default: "The directory \(directory.quoted) couldn't be entered on the node: \(message)."
      }
    return
      "\(problem) Submit with --upload to send your files along, or with --sandbox to start in an empty directory."
  }
}

extension WallTime {
  init(_ date: Date) { self.init(microseconds: Int64(date.timeIntervalSince1970 * 1e6)) }
}

extension Date {
  init(_ time: WallTime) { self.init(timeIntervalSince1970: Double(time.microseconds) / 1e6) }
}

extension TaskEnd.Usage {
  /// Converts the units of the supervisor. Absurd figures are limited, so that sums of them can't overflow.
  init(cpuMicros: UInt64, peakBytes: UInt64, readBytes: UInt64, writtenBytes: UInt64) {
    func limited(_ figure: UInt64) -> Int64 { Int64(clamping: figure).clamped(to: Limits.nodeAmounts) }
    self.init(
      cpu: TimeSpan(microseconds: limited(cpuMicros)),
      memoryPeak: limited(peakBytes),
      readBytes: limited(readBytes),
      writeBytes: limited(writtenBytes)
    )
  }
}
