package import ReeveAPI
package import ReeveModel
package import SwiftProtobuf

// Converts times and the messages of common.proto. A `field` is the path for errors.

extension Google_Protobuf_Timestamp {
  package init(_ time: WallTime) {
    self.init()
    let (wholeSeconds, remainder) = time.microseconds.quotientAndRemainder(dividingBy: 1_000_000)
    seconds = remainder < 0 ? wholeSeconds - 1 : wholeSeconds
    nanos = Int32(remainder < 0 ? remainder + 1_000_000 : remainder) * 1_000
  }
}

extension Google_Protobuf_Duration {
  package init(_ span: TimeSpan) {
    self.init()
    seconds = span.microseconds / 1_000_000
    nanos = Int32(span.microseconds % 1_000_000) * 1_000
  }
}

extension WallTime {
  /// The seconds of the years 1 to 9999, which protobuf allows.
  static let validSeconds: ClosedRange<Int64> = -62_135_596_800...253_402_300_799

  /// Converts a timestamp, and drops fractions of a microsecond.
  package init(_ time: Google_Protobuf_Timestamp, field: String) throws(Refusal) {
    guard Self.validSeconds.contains(time.seconds), (0..<1_000_000_000).contains(time.nanos) else {
      throw Refusal(
        .invalid,
        field: field,
        "invalid time with \(time.seconds) seconds and \(time.nanos) nanoseconds",
        hint: "use seconds since 1970, up to the year 9999"
      )
    }
    self.init(microseconds: time.seconds * 1_000_000 + Int64(time.nanos / 1_000))
  }
}

extension TimeSpan {
  /// 10,000 years in both directions, which protobuf allows.
  private static let validSeconds: ClosedRange<Int64> = -315_576_000_000...315_576_000_000

  /// Converts a duration, and drops fractions of a microsecond.
  package init(_ span: Google_Protobuf_Duration, field: String) throws(Refusal) {
    guard Self.validSeconds.contains(span.seconds), span.nanos.magnitude < 1_000_000_000,
      span.seconds.signum() * Int64(span.nanos) >= 0
    else {
      throw Refusal(
        .invalid,
        field: field,
        "invalid duration with \(span.seconds) seconds and \(span.nanos) nanoseconds",
        hint: "use at most 10,000 years, and the same sign in both numbers"
      )
    }
    self.init(microseconds: span.seconds * 1_000_000 + Int64(span.nanos / 1_000))
  }
}

extension Quantity {
  /// Converts a number of CPUs to thousandths. The result may be negative.
  package static func cpuMillis(cpus: Double, field: String) throws(Refusal) -> Int64 {
    let millis = (cpus * 1_000).rounded()
    guard abs(millis) <= Double(Limits.cpuMillis), abs(cpus * 1_000 - millis) < 1e-4 else {
      throw Refusal(
        .invalid,
        field: field,
        "invalid number of CPUs \(cpus)",
        hint: "use steps of 0.001, up to \(Limits.cpuMillis / 1_000)"
      )
    }
    return Int64(millis)
  }
}

extension Reeve_Api_V1_Resources {
  package init(_ resources: Resources) {
    self.init()
    cpus = Double(resources.cpuMillis) / 1_000
    memoryBytes = resources.memory
    diskBytes = resources.disk
  }
}

extension Reeve_Api_V1_Constraint {
  package init(_ constraint: AttributeConstraint) {
    self.init()
    attribute = constraint.attribute
    values = constraint.values
    negated = constraint.isNegated
  }
}

extension AttributeConstraint {
  /// Converts a constraint without validating it.
  package init(_ message: Reeve_Api_V1_Constraint) {
    self.init(message.attribute, in: message.values, isNegated: message.negated)
  }
}

extension Reeve_Api_V1_FailureReason {
  /// Both enums use the same numbers. A test compares their names.
  package init(_ reason: FailureReason) { self = Self(rawValue: Int(reason.rawValue)) ?? .unspecified }
}

extension FailureReason {
  /// Converts a reason. The unspecified one is rejected.
  package init(_ message: Reeve_Api_V1_FailureReason, field: String) throws(Refusal) {
    guard let reason = UInt8(exactly: message.rawValue).flatMap(Self.init(rawValue:)), reason != .none else {
      throw .invalidEnum(message, field: field)
    }
    self = reason
  }
}

extension [TaskTemplate.Variable] {
  /// Converts a map. The result is sorted by name.
  package init(_ map: [String: String]) {
    self = map.map { TaskTemplate.Variable(name: $0.key, value: $0.value) }.sorted { $0.name < $1.name }
  }

  /// The variables as a map for a message.
  package var byName: [String: String] {
    isEmpty ? [:] : Dictionary(lazy.map { ($0.name, $0.value) }) { _, last in last }
  }
}
