package import ReeveAPI
package import ReeveModel

/// Formats the progress of jobs as one line.
package struct Progress: Sendable {
  private var jobs: [String: Reeve_Api_V1_Job] = [:]
  private let began: Instant
  /// Tasks that had already ended at the start. They don't count for the rate.
  private var endedBefore: Int?
  /// The expected time, such as `ends at about 14:10`. Empty: unknown.
  package var forecast = ""

  package init(at now: Instant) { began = now }

  package mutating func recordProgress(_ job: Reeve_Api_V1_Job) {
    jobs[job.jobID] = job
  }

  /// Call this when the first progress of each job has arrived.
  package mutating func start() {
    if endedBefore == nil { endedBefore = ended }
  }

  package var progressByJob: [String: Reeve_Api_V1_Job] { jobs }
  private var ended: Int { jobs.values.reduce(0) { $0 + $1.taskCounts.ended } }
  private var total: Int { jobs.values.reduce(0) { $0 + Int($1.taskCounts.total) } }
  /// The progress of a single job in its framework's unit.
  private var work: Reeve_Api_V1_JobProgress? {
    jobs.count == 1 ? jobs.values.first(where: \.hasProgress)?.progress : nil
  }

  /// Formats a line for terminals, cut to `width`.
  ///
  /// For example: `[#####-----] 500/1,000  210/s  12 running, 488 pending, 3 failed`
  package func line(at now: Instant, width: Int) -> String {
    let (done, all) = work.map { (Int($0.completed + $0.failed), Int($0.total)) } ?? (ended, total)
    let bar = Self.bar(done: done, of: all, width: min(30, max(10, width / 8)))
    return String("\(bar) \(plainLine(at: now))".prefix(max(0, width - 1)))
  }

  package func plainLine(at now: Instant) -> String {
    if let work { return work.sentence }
    // The most important parts come first, because narrow terminals cut off the end.
    var parts = ["\(Amounts.count(ended))/\(Amounts.count(total))", forecast]
    if let pace = pace(at: now) { parts.append(pace) }
    parts.append(Self.states(of: jobs.values).joined(separator: ", "))
    return parts.filter { !$0.isEmpty }.joined(separator: "  ")
  }

  /// Words the last end of the jobs. For a single job that hasn't started, it adds the start.
  package func text(of forecasts: [Reeve_Api_V1_Forecast], at now: WallTime) -> String {
    let ends = forecasts.filter(\.hasEnd).map(\.end)
    let end = ends.first { !$0.hasLikelyTime } ?? ends.max { $0.likelyTime.wall < $1.likelyTime.wall }
    let start = jobs.count == 1 && jobs.first?.value.state == .pending ? forecasts.first?.start : nil
    let parts = [("starts", start?.phrase(at: now) ?? ""), ("ends", end?.phrase(at: now) ?? "")]
    return parts.filter { !$0.1.isEmpty }.map { "\($0.0) \($0.1)" }.joined(separator: ", ")
  }

  /// The number of tasks in each state that occurs, such as `3 failed`.
  static func states(of jobs: some Collection<Reeve_Api_V1_Job>) -> [String] {
    func sum(_ count: (Reeve_Api_V1_TaskCounts) -> Int) -> Int {
      jobs.reduce(0) { $0 + count($1.taskCounts) }
    }
    let words: [(Int, String)] = [
      (sum { Int($0.running) }, "running"), (sum { Int($0.pending) }, "pending"),
      (sum { Int($0.completed) }, "completed"), (sum(\.ownFailures), "failed"),
      (sum(\.skipped), "skipped"), (sum(\.stopped), "cancelled"),
    ]
    return words.filter { $0.0 > 0 }.map { "\(Amounts.count($0.0)) \($0.1)" }
  }

  private func pace(at now: Instant) -> String? {
    let elapsed = (now - began).seconds
    let newlyEnded = ended - (endedBefore ?? 0)
    guard newlyEnded > 0, total > 1, elapsed > 0.5 else { return nil }
    let rate = Double(newlyEnded) / elapsed
    return "\(Amounts.decimal(rate, whole: rate >= 99.95))/s"
  }

  private static func bar(done: Int, of total: Int, width: Int) -> String {
    let filledWidth = total == 0 ? width : Int(Double(done) * Double(width) / Double(total))
    return "[" + String(repeating: "#", count: filledWidth)
      + String(repeating: "-", count: width - filledWidth) + "]"
  }
}
