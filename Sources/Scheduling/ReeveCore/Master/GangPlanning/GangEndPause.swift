import ReeveModel

/// A short pause of the allocator while the members of gangs end.
///
/// Their nodes become free one by one. Without the pause, small tasks would take the first ones out of turn,
/// and the next gang would span more racks.
struct GangEndPause: Sendable {
  private var gangs: Set<TaskAttempt> = []
  private var since: Instant?
  private var earliestNext = Instant(microseconds: .min)

  /// Members that need longer are using their grace period.
  private static let lengthMax = TimeSpan.milliseconds(100)
  /// Pauses take at most a tenth of the time.
  private static let gapPerLength: Int64 = 9

  /// The latest end of the pause. `nil`: there is none.
  var deadline: Instant? { since.map { $0 + Self.lengthMax } }

  /// Waits for the other members of a gang of which one has ended.
  mutating func add(_ gang: TaskAttempt, at now: Instant) {
    guard earliestNext <= now else { return }
    since = since ?? now
    gangs.insert(gang)
  }

  /// Ends the pause if its gangs have ended or its time is over.
  mutating func review(in state: borrowing ClusterState, at now: Instant) {
    guard let start = since else { return }
    let length = min(now - start, Self.lengthMax)
    for gang in gangs where length < Self.lengthMax {
      if state.current(gang.task, gang.attempt) != nil { return }
    }
    gangs = []
    since = nil
    earliestNext = now + .microseconds(Self.gapPerLength * length.microseconds)
  }
}
