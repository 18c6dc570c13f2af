package import ReeveModel

/// Schedules checkpoints, which are copies of the directories of running attempts.
///
/// Checkpoints are saved at intervals, at the request of the program, and before an attempt is stopped whose
/// task continues elsewhere. If the rule has a warning, the program gets its signal first. The save then
/// begins after the time in the rule, or when the program requests it.
package struct CheckpointSchedule: Sendable {
  private var rows: [AttemptID: Row] = [:]
  private var deadlines = AttemptDeadlines()

  /// The longest delay of a kill command by the last save, in addition to the program's own time.
  package static let lastSaveMax = TimeSpan.seconds(60)

  private struct Row: Sendable {
    let rule: CheckpointRule
    let isSavedElsewhere: Bool
    var step = Step.idle
    /// The end of `step`. `nil`: a save is in progress.
    var due: Instant?
    /// The start of the last save, or of the attempt if there was none.
    var saveBeganAt: Instant
    /// The time of another save that was requested during this one. The current save may miss the program's
    /// latest state.
    var nextSaveDue: Instant?
    /// The latest time to stop the attempt. It is stopped earlier if its last save is complete.
    var endDue: Instant?
    /// Whether the program waits for a save that hasn't begun.
    var isRequested = false
    /// Whether the attempt has got its kill command. It is then saved only on request.
    var isStopping = false

    var plansSaves: Bool { isRequested || !isStopping }
  }

  private enum Step: Sendable {
    case idle
    /// The program is writing its state, or has written it.
    case warned
    case saving
  }

  package enum Action: Equatable, Sendable {
    case warn(signal: Int32)
    case save
    /// Stop the attempt. Its kill command was delayed by the save.
    case end
  }

  package init() {}

  /// Adds an attempt. If another member of its gang saves the state, only its stop is delayed.
  package mutating func start(
    _ attempt: AttemptID,
    _ rule: CheckpointRule,
    isSavedElsewhere: Bool = false,
    at now: Instant
  ) {
    rows[attempt] = Row(rule: rule, isSavedElsewhere: isSavedElsewhere, saveBeganAt: now)
    guard !isSavedElsewhere else { return }
    scheduleStep(attempt, .idle, at: now + rule.timeToFirstStep)
  }

  package mutating func end(_ attempt: AttemptID) {
    guard rows.removeValue(forKey: attempt) != nil else { return }
    deadlines.prune(rows.count) { rows[$0] != nil }
  }

  /// Saves a checkpoint now, because the program has written its state.
  package mutating func saveNow(_ attempt: AttemptID, at now: Instant) {
    rows[attempt]?.isRequested = true
    save(attempt, from: now)
  }

  private mutating func save(_ attempt: AttemptID, from dueAt: Instant) {
    guard let row = rows[attempt], !row.isSavedElsewhere else { return }
    if row.step == .saving {
      rows[attempt]?.nextSaveDue = dueAt
    } else {
      scheduleStep(attempt, .warned, at: dueAt)
    }
  }

  /// Plans the next step after a save, whether it succeeded or not.
  ///
  /// If a save takes longer than the interval, a pause of the same length follows. Otherwise the node would
  /// do nothing but save.
  package mutating func saved(_ attempt: AttemptID, at now: Instant) {
    guard let row = rows[attempt], row.step == .saving else { return }
    rows[attempt]?.step = .idle
    if let next = row.nextSaveDue {
      rows[attempt]?.nextSaveDue = nil
      scheduleStep(attempt, .warned, at: max(now, next))
    } else if row.endDue != nil {
      rows[attempt]?.endDue = now
      deadlines.insert(attempt, at: now)
    } else if !row.isStopping {
      scheduleStep(
        attempt,
        .idle,
        at: max(row.saveBeganAt + row.rule.timeToFirstStep, now + (now - row.saveBeganAt))
      )
    }
  }

  /// Delays the stop of an attempt until its state is saved.
  /// - Returns: the signal to send now. `nil`: the program gets none.
  package mutating func close(_ attempt: AttemptID, at now: Instant) -> Int32? {
    guard let rule = rows[attempt]?.rule else { return nil }
    let writtenAt = now + (rule.warning?.before ?? .zero)
    rows[attempt]?.endDue = writtenAt + Self.lastSaveMax
    deadlines.insert(attempt, at: writtenAt + Self.lastSaveMax)
    save(attempt, from: writtenAt)
    return rows[attempt]?.isSavedElsewhere == true ? nil : rule.warning?.signal
  }

  /// Limits the delay of a stop: the last save begins by `saveBy`, and the attempt is stopped by `endBy`.
  mutating func limitStopDelay(_ attempt: AttemptID, saveBy: Instant, endBy: Instant) {
    guard let row = rows[attempt], let end = row.endDue else { return }
    rows[attempt]?.endDue = min(end, endBy)
    deadlines.insert(attempt, at: min(end, endBy))
    if let dueAt = row.step == .saving ? row.nextSaveDue : row.due, saveBy < dueAt {
      save(attempt, from: saveBy)
    }
  }

  /// Whether an attempt has a checkpoint rule.
  package func has(_ attempt: AttemptID) -> Bool { rows[attempt] != nil }

  /// Cancels the last save of an attempt.
  /// - Returns: whether its stop was delayed.
  package mutating func stopWaiting(_ attempt: AttemptID) -> Bool {
    guard rows[attempt]?.endDue != nil else { return false }
    noteKill(of: attempt)
    return true
  }

  /// Drops the planned saves of an attempt. Its program may still request one during the grace period.
  private mutating func noteKill(of attempt: AttemptID) {
    guard var row = rows[attempt] else { return }
    row.endDue = nil
    row.isStopping = true
    if !row.isRequested {
      row.due = nil
      row.nextSaveDue = nil
    }
    rows[attempt] = row
    if let dueAt = row.due { deadlines.insert(attempt, at: dueAt) }
  }

  /// Removes and returns the actions that are due.
  package mutating func takeDue(at now: Instant) -> [(attempt: AttemptID, action: Action)] {
    deadlines.takeDue(at: now) { rows[$0]?.plansSaves == true }.compactMap { attempt in
      guard let row = rows[attempt] else { return nil }
      if let end = row.endDue, end <= now {
        noteKill(of: attempt)
        return (attempt, .end)
      }
      guard let dueAt = row.due, dueAt <= now else { return nil }
      if row.step == .idle, let warning = row.rule.warning {
        scheduleStep(attempt, .warned, at: now + warning.before)
        return (attempt, .warn(signal: warning.signal))
      }
      rows[attempt]?.step = .saving
      rows[attempt]?.isRequested = false
      rows[attempt]?.saveBeganAt = now
      rows[attempt]?.due = nil
      return (attempt, .save)
    }
  }

  package var nextDeadline: Instant? { deadlines.next }

  private mutating func scheduleStep(_ attempt: AttemptID, _ step: Step, at dueAt: Instant) {
    rows[attempt]?.step = step
    rows[attempt]?.due = dueAt
    deadlines.insert(attempt, at: dueAt)
  }

  /// Describes each attempt without a planned checkpoint. Empty: there is none.
  package func violations() -> [String] {
    let scheduledAttempts = deadlines.attempts
    let waiting = rows.filter { _, row in row.plansSaves && row.step != .saving && !row.isSavedElsewhere }
    return waiting.filter { !scheduledAttempts.contains($0.key) }.keys.sorted().map {
      "attempt \($0) has a checkpoint that nobody makes"
    }
  }
}

extension CheckpointRule {
  /// The time from the start of a save, or of the attempt, to the next step: the warning or the save.
  fileprivate var timeToFirstStep: TimeSpan {
    TimeSpan(microseconds: interval.microseconds - (warning?.before.microseconds ?? 0))
  }
}
