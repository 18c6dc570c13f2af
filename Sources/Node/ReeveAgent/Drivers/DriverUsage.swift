import ReeveCore
import ReeveModel
import ReeveNode

/// The lines `NAME NUMBER` in `REEVE_DRIVER_USAGE`, with which a driver corrects the supervisor's measurements.
struct DriverUsage: Sendable {
  private var figures: [String: Int64] = [:]

  /// The task's user can write the file. This bound keeps computations with its numbers from overflowing.
  private static let figureMax: Int64 = 1 << 52

  init(of attempt: AttemptID, in files: DriverDirectory) {
    for line in files.usage(of: "\(attempt)").split(separator: "\n") {
      let words = line.split(separator: " ")
      guard words.count == 2, let value = Int64(words[1]), (0...Self.figureMax).contains(value) else {
        continue
      }
      figures[String(words[0])] = value
    }
  }

  /// Whether the supervisor sees only the driver, and not the processes of the task.
  private var isDetached: Bool { self["detached"] != 0 }

  /// The bytes outside the slot at the end of the command. `nil`: not reported.
  var finalScratchBytes: Int64? { figures["final-size"] }

  private subscript(name: String) -> Int64 { figures[name] ?? 0 }

  /// The task's usage. Zero: unknown.
  func correct(_ measured: TaskEnd.Usage) -> TaskEnd.Usage {
    TaskEnd.Usage(
      cpu: TimeSpan(microseconds: self["cpu-micros"]),
      memoryPeak: self["peak-bytes"],
      readBytes: self["read-bytes"],
      writeBytes: self["written-bytes"]
    )
    .atLeast(isDetached ? TaskEnd.Usage() : measured)
  }

  /// - Returns: `nil` if the current usage is unknown.
  func correct(_ measured: UsageHistory.CounterSample) -> UsageHistory.CounterSample? {
    guard !isDetached || figures["processes"] != nil else { return nil }
    return UsageHistory.CounterSample(
      attempt: measured.attempt,
      total: correct(measured.total),
      memory: isDetached ? self["memory-bytes"] : measured.memory,
      processes: Int(isDetached ? self["processes"] : max(0, Int64(measured.processes) - self["helpers"]))
    )
  }
}

extension TaskEnd.Usage {
  /// The higher value of each figure.
  func atLeast(_ other: Self) -> Self {
    Self(
      cpu: max(cpu, other.cpu),
      memoryPeak: max(memoryPeak, other.memoryPeak),
      readBytes: max(readBytes, other.readBytes),
      writeBytes: max(writeBytes, other.writeBytes)
    )
  }
}
