package import ReeveModel

/// Formats a line in the log of a master, a rack scheduler or an agent.
package enum LogLine {
  /// Returns a line such as `2026-03-01T09:30:00.250Z info reeve.master: node lost name=n1 silent_for=10s`.
  ///
  /// A value is quoted if it is empty, or has spaces, quotes or control characters.
  package static func text(
    at time: WallTime,
    level: String,
    role: String,
    event: String,
    details: [(key: String, value: String)]
  ) -> String {
    details.reduce(into: "\(Timestamp.text(time)) \(level) \(role): \(event)") { line, detail in
      let isPlain =
        !detail.value.isEmpty && detail.value.unicodeScalars.allSatisfy { $0.isPrintable && $0 != "\"" }
      line += " \(detail.key)=\(isPlain ? detail.value : JSON.line(.text(detail.value)))"
    }
  }
}
