import ReeveModel

/// The time that a task needs before a maintenance window. The master and the agents use the same rule.
package struct TimeNeed: Hashable, Sendable {
  /// The time limit, or else the time that a stop takes.
  var span = TaskTemplate.defaultGrace
  var isLimited = false

  /// The time for copying a last checkpoint, before the grace period.
  static let saveTime = TimeSpan.seconds(30)

  /// A task without a limit avoids the windows of this period. Avoiding all would leave nodes idle for weeks.
  private static let assumedRunTime = TimeSpan.seconds(86_400)

  /// The time that must remain on a task's nodes. Without a limit, it risks a stop only if too few have a day.
  func span(given hasEnoughNodes: (TimeSpan) -> Bool) -> TimeSpan {
    let safeSpan = span + Self.assumedRunTime
    return isLimited || !hasEnoughNodes(safeSpan) ? span : safeSpan
  }

  static func stopTime(grace: TimeSpan, _ checkpoint: CheckpointRule?) -> TimeSpan {
    checkpoint.map { grace + ($0.warning?.before ?? .zero) + saveTime } ?? grace
  }
}

extension TaskTemplate {
  var timeNeed: TimeNeed {
    let stopTime = TimeNeed.stopTime(grace: grace, checkpoint)
    guard let timeLimit else { return TimeNeed(span: stopTime) }
    // Only the first member of a gang knows the limit, so the others would be stopped before it.
    return TimeNeed(span: nodes > 1 ? timeLimit + stopTime : timeLimit, isLimited: true)
  }
}

extension ClusterState {
  func timeNeed(of task: TaskNumber) -> TimeNeed { templates[template(of: task).submitted.index].timeNeed }
}

extension Now {
  /// When the machine's clock shows a time, unless it is set before.
  func instant(showing time: WallTime) -> Instant {
    boot + .microseconds(time.microseconds - machineWall.microseconds)
  }

  /// The same, but soon enough to notice that the clock was set.
  func nextCheck(for time: WallTime, every interval: TimeSpan = .seconds(1)) -> Instant {
    // An agent needs a turn in the last day before a window.
    min(instant(showing: time), boot + (isWallSteady ? .seconds(43_200) : interval))
  }
}
