package import ReeveModel

/// Recent resource use of the attempts on a node, from samples of their counters.
package struct UsageHistory: Sendable {
  /// The time between two samples.
  package static let interval = TimeSpan.seconds(2)
  /// The number of samples that are kept for each attempt.
  package static let length = 30

  private var rows: [AttemptID: AttemptSamples] = [:]

  private struct AttemptSamples: Sendable {
    var sampledAt: Instant
    var usage: AttemptUse
  }

  /// A sample of an attempt's counters.
  package struct CounterSample: Hashable, Sendable {
    package var attempt: AttemptID
    /// The total use since the start.
    package var total: TaskEnd.Usage
    /// The current memory use, in bytes.
    package var memory: Int64
    package var processes: Int

    package init(attempt: AttemptID, total: TaskEnd.Usage, memory: Int64, processes: Int) {
      self.attempt = attempt
      self.total = total
      self.memory = memory
      self.processes = processes
    }
  }

  package init() {}

  package subscript(attempt: AttemptID) -> AttemptUse? { rows[attempt]?.usage }

  /// Adds samples of all running attempts. Attempts without a sample have ended and are removed.
  package mutating func recordSamples(_ counterSamples: [CounterSample], at now: Instant) {
    var updatedRows: [AttemptID: AttemptSamples] = [:]
    updatedRows.reserveCapacity(counterSamples.count)
    for sample in counterSamples {
      var row =
        rows[sample.attempt]
        ?? AttemptSamples(
          sampledAt: now,
          usage: AttemptUse(attempt: sample.attempt, total: .init(), live: .init())
        )
      // The first sample has no earlier one to compute the CPU use from.
      if row.sampledAt < now {
        let cpuMicros = sample.total.cpu.microseconds - row.usage.total.cpu.microseconds
        Self.append(
          max(0, cpuMicros * 1000 / (now - row.sampledAt).microseconds),
          to: &row.usage.live.cpuMillis
        )
      }
      Self.append(sample.memory, to: &row.usage.live.memory)
      row.usage.live.processes = sample.processes
      row.usage.total = sample.total
      row.sampledAt = now
      updatedRows[sample.attempt] = row
    }
    rows = updatedRows
  }

  private static func append(_ value: Int64, to values: inout [Int64]) {
    if values.count == length { values.removeFirst() }
    values.append(value)
  }
}
