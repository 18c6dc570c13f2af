import ReeveModel

/// Divides the time until a node's machine is taken away.
///
/// With two minutes, programs get up to 40 s to write their state and up to 30 s of their grace period. The
/// last 10 s are left for copies and results. With less time, all parts shrink.
struct InterruptionSchedule: Sendable {
  /// Why and when the machine ends, in one line.
  let cause: String
  let deadline: Instant
  /// The latest start of the last checkpoint of each attempt.
  let saveBy: Instant
  /// The time at which all remaining processes get SIGKILL.
  let killAt: Instant
  private let graceMax: TimeSpan
  /// The earliest result of `stopBy`, which frameworks get as their deadline.
  private let stopTime: WallTime
  var step = Step.draining
  /// The times at which attempts get their warning, and at which they are stopped.
  var warnings = AttemptDeadlines()
  var stops = AttemptDeadlines()

  /// The longest time that is kept free for copies and results. A large checkpoint needs seconds.
  private static let reserveMax = TimeSpan.seconds(10)

  enum Step: Sendable {
    case draining
    /// The remaining processes have got SIGKILL.
    case killed
    /// No attempt is left. The runtime copies the last files.
    case handingOver
    case handedOver
  }

  init(_ cause: String, within time: TimeSpan, at now: Now) {
    let micros = max(0, time.microseconds)
    self.cause = cause
    deadline = now.boot + .microseconds(micros)
    saveBy = now.boot + .microseconds(micros / 3)
    graceMax = .microseconds(micros / 4)
    killAt = deadline - min(Self.reserveMax, graceMax)
    stopTime = WallTime(
      microseconds: now.machineWall.microseconds + (killAt - graceMax - now.boot).microseconds
    )
  }

  var health: NodeHealth {
    NodeHealth(
      problem: cause,
      interruption: step == .handedOver ? .handedOver : .draining,
      stopTime: stopTime
    )
  }

  /// The latest time at which an attempt with this grace period gets SIGTERM.
  func stopBy(grace: TimeSpan) -> Instant { killAt - min(grace, graceMax) }

  /// The part of a grace period that is left.
  func limit(grace: TimeSpan, at now: Instant) -> TimeSpan { min(grace, max(.zero, killAt - now)) }

  var nextDeadline: Instant? {
    step == .draining ? [warnings.next, stops.next, killAt].compactMap(\.self).min() : nil
  }
}
