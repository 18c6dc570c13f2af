/// Progress reported by a task.
package struct TaskProgress: Hashable, Sendable {
  /// From 0 to 1.
  package var fraction: Double
  /// A single line. May be empty.
  package var message: String

  /// - Throws: a refusal if the fraction is out of range, or the message isn't one printable line.
  package init(fraction: Double, message: String) throws(Refusal) {
    guard (0...1).contains(fraction) else {
      throw Refusal(
        .invalid,
        field: "fraction",
        "progress \(fraction) is out of range",
        hint: "use a number from 0 to 1"
      )
    }
    try validateLine(message, field: "message")
    self.fraction = fraction
    self.message = message
  }
}
