import ReeveModel

/// Decides how long a framework keeps offers that others need, and how long it pauses if it stays silent.
struct AnswerTimer: Sendable {
  /// The pause as a multiple of the time to answer. Others keep 20 of 21 parts.
  private static let pauseFactor: Int64 = 20

  private(set) var answerTime = Limits.answerTime.lowerBound
  /// Late accepts raise `answerTime` up to this.
  private var answerTimeMax = Limits.answerTime.lowerBound
  /// When the framework last accepted or declined an open offer.
  private(set) var answeredAt = Instant(microseconds: .min)
  /// The end of the pause of all demands.
  private(set) var silencedUntil: Instant?
  /// The number of pauses since `answeredAt`.
  private(set) var silenceCount = 0
  /// The time that the framework has missed before its pause. Zero: it has answered in time since.
  private var missedTime = TimeSpan.zero

  static func check(_ declared: TimeSpan, limit: TimeSpan) throws(Refusal) {
    if declared != .zero, declared < Limits.answerTime.lowerBound || declared > limit {
      throw Refusal(
        .invalid,
        field: "answer_time",
        "the time to answer \(Quantity.text(declared)) is out of range",
        hint: "use 1s to \(Quantity.text(limit)), or ask an operator to raise --max-answer-time"
      )
    }
  }

  /// Applies the time of a subscription, which also counts as a late answer. Zero: it has none.
  mutating func declare(_ declared: TimeSpan, limit: TimeSpan) {
    answerTime = min(max(declared, Limits.answerTime.lowerBound), limit)
    answerTimeMax = declared == .zero ? limit : answerTime
    recordLateAnswer(isAccept: false)
  }

  mutating func silence(at now: Instant) {
    silencedUntil = now + .microseconds(Self.pauseFactor * answerTime.microseconds)
    silenceCount = silenceCount + 1
    missedTime = answerTime
  }

  mutating func recordAnswer(at now: Instant) {
    answeredAt = now
    silenceCount = 0
    silencedUntil = nil
    missedTime = .zero
  }

  /// Ends only the first pause, so that a slow framework can't hold resources forever.
  mutating func recordLateAnswer(isAccept: Bool) {
    if silenceCount <= 1 { silencedUntil = nil }
    if isAccept { answerTime = min(max(answerTime, missedTime + missedTime), answerTimeMax) }
  }
}
