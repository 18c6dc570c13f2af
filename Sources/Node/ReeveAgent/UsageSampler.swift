import ReeveCore
import ReeveNode
import ReeveModel
import ReeveRuntime
import Synchronization

/// Measures the resource usage of the machine and of its tasks. It keeps a history for the tasks.
final class UsageSampler: Sendable {
  private let supervisor: Supervisor
  private let history = Mutex(UsageHistory())
  private let meter: Mutex<MachineMeter>
  /// The report of an attempt's driver. `nil`: it has no driver.
  private let driverUsage: @Sendable (AttemptID) -> DriverUsage?
  private let post: @Sendable (AgentEvent) -> Void
  /// The requests that the supervisor hasn't answered yet, oldest first. `nil`: a sample for the history.
  private let unansweredRequests = Mutex<[Promise<[ProcessUse]?>?]>([])

  /// How long `measureNow` waits for the supervisor.
  private static let measureTimeout = Duration.seconds(10)
  /// The number of measurements of tasks per measurement of the machine.
  private static let samplesPerMachineSample = 5

  init(
    _ supervisor: Supervisor,
    directory: String,
    driverUsage: @escaping @Sendable (AttemptID) -> DriverUsage?,
    post: @escaping @Sendable (AgentEvent) -> Void
  ) {
    self.driverUsage = driverUsage
    self.supervisor = supervisor
    meter = Mutex(MachineMeter(directory: directory))
    self.post = post
  }

  /// Measures until cancelled. If no tasks are running, it measures only the machine.
  @concurrent func runUntilCancelled(whether runs: @escaping @Sendable () -> Bool) async {
    for tick in 0... {
      guard !Task.isCancelled else { return }
      if tick % Self.samplesPerMachineSample == 0 { measureMachine() }
      if runs() { request(nil) }
      try? await Task.sleep(UsageHistory.interval)
    }
  }

  /// Measures all running attempts, outside the history. The supervisor handles all earlier requests first.
  /// - Returns: `nil` if the supervisor doesn't answer in time.
  @discardableResult func measureNow() async -> [ProcessUse]? {
    let answer = Promise<[ProcessUse]?>()
    request(answer)
    return await withTaskGroup(of: Void.self) { group in
      group.addTask {
        try? await Task.sleep(for: Self.measureTimeout)
        answer.fulfill(nil)
      }
      defer { group.cancelAll() }
      return await answer.value
    }
  }

  private func request(_ answer: Promise<[ProcessUse]?>?) {
    unansweredRequests.withLock { $0.append(answer) }
    supervisor.measure()
  }

  private func measureMachine() {
    if let usage = meter.withLock({ $0.read(at: BootClock.boot()) }) { post(.used(usage)) }
  }

  /// Handles the supervisor's answer to the oldest request.
  func recordSamples(_ usages: [ProcessUse]) {
    if let answer = unansweredRequests.withLock({ $0.isEmpty ? nil : $0.removeFirst() }) {
      return answer.fulfill(usages)
    }
    let counterSamples = usages.map { usage in
      UsageHistory.CounterSample(
        attempt: AttemptID(usage.attempt),
        total: TaskEnd.Usage(
          cpuMicros: usage.cpuMicros,
          peakBytes: usage.peakBytes,
          readBytes: usage.readBytes,
          writtenBytes: usage.writtenBytes
        ),
        memory: Int64(clamping: usage.memoryBytes),
        processes: Int(clamping: usage.processes)
      )
    }
    let corrected = counterSamples.compactMap { sample -> UsageHistory.CounterSample? in
      guard let usage = driverUsage(sample.attempt) else { return sample }
      return usage.correct(sample)
    }
    history.withLock { $0.recordSamples(corrected, at: BootClock.boot()) }
  }

  subscript(attempt: AttemptID) -> AttemptUse? { history.withLock { $0[attempt] } }
}
