package import ReeveModel

/// Reads the start or the end of a period: `30d` for 30 days ago, `2026-12-24`, `2026-12-24T18:30` or `today`.
///
/// A day stands for its start, and `18:30` for that time today. Times are local unless a zone follows.
package enum PastTime {
  package static func parse(_ text: String, field: String, now: WallTime = BeginTime.currentTime())
    throws(Refusal) -> WallTime
  {
    let lowered = text.lowercased()
    // `now` is rounded down, and the period is to include the present.
    if lowered == "now" { return WallTime(microseconds: now.microseconds + 1_000_000) }
    if !text.contains(":"), let age = try? Quantity.duration(text, field: field) {
      return WallTime(microseconds: max(1, now.microseconds - age.microseconds))
    }
    guard !text.allSatisfy(\.isWhitespace),
      let time = BeginTime.dated("today " + lowered, after: now) ?? BeginTime.dated(lowered, after: now)
    else {
      throw Refusal(
        .invalid,
        field: field,
        "invalid time \(text.quoted)",
        hint: "use an age such as 12h or 30d, or a time such as today, 2026-12-24 or 2026-12-24T18:30"
      )
    }
    return time
  }
}
