import ReeveAPI
import ReeveClient
import ReeveModel
import ReeveOutput
import ReeveRuntime
import Synchronization

/// Shows the progress of jobs.
///
/// On a terminal, a single line is rewritten. Elsewhere, a new line is printed every ten seconds.
final class ProgressDisplay: Sendable {
  private struct State {
    var progress: Progress
    var pace: UpdatePace
    var isLineOpen = false
    var hasEnded = false
    var ownerNotices: Set<String> = []
  }

  private let state: Mutex<State>
  private let isQuiet: Bool
  private let isTerminal = StandardError.isTerminal
  private let jobs: Int
  private let caller: String

  init(jobs: Int, quiet: Bool, caller: String) {
    self.caller = caller
    self.jobs = jobs
    isQuiet = quiet
    let now = BootClock.boot()
    // The first plain line comes after a full pause, so that short jobs print only their last line.
    let pace =
      isTerminal ? UpdatePace(pause: .milliseconds(100)) : UpdatePace(pause: .seconds(10), from: now)
    state = Mutex(State(progress: Progress(at: now), pace: pace))
  }

  func recordProgress(_ job: Reeve_Api_V1_Job) {
    if let notice = job.ownerNotice(for: caller), state.withLock({ $0.ownerNotices.insert(notice).inserted })
    {
      printMessage("reeve: \(notice)")
    }
    update { progress in
      progress.recordProgress(job)
      if progress.progressByJob.count == jobs { progress.start() }
    }
  }

  /// Keeps the expected end up to date until it is cancelled. Short waits cost the master no forecast.
  func followForecasts(_ client: ClusterClient) async throws {
    try await Task.sleep(for: .seconds(isTerminal ? 2 : 8))
    while true {
      let targets = state.withLock { $0.progress.progressByJob.keys.map { (job: $0, task: "") } }
      let forecasts = await client.availableForecasts(of: targets, within: ClusterClient.fullWait)
      try Task.checkCancellation()
      let shown = state.withLock { $0.progress }
      let text = forecasts.count == jobs ? shown.text(of: forecasts, at: BootClock().now().wall) : ""
      if text != shown.forecast { update { $0.forecast = text } }
      try await Task.sleep(for: .seconds(10))
    }
  }

  private func update(_ change: (inout Progress) -> Void) {
    let now = BootClock.boot()
    let delay = state.withLock { state -> TimeSpan? in
      change(&state.progress)
      guard !isQuiet, let delay = state.pace.delay(ofChangeAt: now) else { return nil }
      if delay > .zero { return delay }
      show(&state, now)
      return nil
    }
    guard let delay else { return }
    Task {
      try? await Task.sleep(delay)
      showLatest()
    }
  }

  private func showLatest() {
    state.withLock { state in if !state.hasEnded { show(&state, BootClock.boot()) } }
  }

  /// Prints a message between progress lines, for example that the master is away.
  func printMessage(_ line: String) {
    state.withLock { state in
      clear(&state)
      StandardError.write(line + "\n")
    }
  }

  /// Prints the final line.
  func end() {
    guard !isQuiet else { return }
    state.withLock { state in
      state.hasEnded = true
      state.progress.forecast = ""
      clear(&state)
      StandardError.write(state.progress.plainLine(at: BootClock.boot()) + "\n")
    }
  }

  private func show(_ state: inout State, _ now: Instant) {
    state.pace.update(at: now)
    if isTerminal {
      let line = state.progress.line(at: now, width: StandardError.width)
      StandardError.write("\r\(line)\u{1b}[K")
      state.isLineOpen = true
    } else {
      StandardError.write(state.progress.plainLine(at: now) + "\n")
    }
  }

  private func clear(_ state: inout State) {
    if state.isLineOpen { StandardError.write("\r\u{1b}[K") }
    state.isLineOpen = false
  }
}
