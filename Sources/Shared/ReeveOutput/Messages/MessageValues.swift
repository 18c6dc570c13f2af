package import ReeveAPI
package import ReeveModel
package import SwiftProtobuf

// Reads times, amounts and words from the messages of the public API.

extension Google_Protobuf_Timestamp {
  /// A time that isn't set gives `.none`.
  package var wall: WallTime { WallTime(microseconds: seconds &* 1_000_000 &+ Int64(nanos / 1_000)) }
}

extension Google_Protobuf_Duration {
  package var span: TimeSpan { TimeSpan(microseconds: seconds &* 1_000_000 &+ Int64(nanos / 1_000)) }
}

extension Double {
  /// The amount in thousandths, rounded.
  var millis: Int64 { Int64(exactly: (self * 1_000).rounded()) ?? .max }
}

extension Reeve_Api_V1_Resources {
  package var cpuMillis: Int64 { cpus.millis }
}

extension Reeve_Api_V1_Constraint {
  var text: String { AttributeConstraint(attribute, in: values, isNegated: negated).text }
}

extension Reeve_Api_V1_Mount {
  var text: String { ContainerMount(source: source, target: target, isReadOnly: readOnly).text }
}

extension SwiftProtobuf.Enum {
  /// The name of the value, such as `no-demand`. Empty: unspecified.
  ///
  /// It costs a microsecond, so the values in rows of tasks have their own implementation.
  package var shown: String {
    let name = rawValue == 0 ? "" : "\(self)"
    // A newer master can send values that this version doesn't know.
    guard !name.hasPrefix("UNRECOGNIZED") else { return "unknown-\(rawValue)" }
    return name.map { $0.isUppercase ? "-" + $0.lowercased() : String($0) }.joined()
  }
}

extension Reeve_Api_V1_PendingReason {
  private static let words = allCases.map(\.shown)

  /// A faster `shown`.
  package var code: String { Self.words.indices.contains(rawValue) ? Self.words[rawValue] : shown }
}

extension Reeve_Api_V1_TaskState {
  package var shown: String {
    switch self {
    case .pending: "pending"
    case .running: "running"
    case .completed: "completed"
    case .failed: "failed"
    case .cancelled: "cancelled"
    case .unspecified: ""
    case .UNRECOGNIZED: "unknown-\(rawValue)"
    }
  }

  package var isTerminal: Bool { self == .completed || self == .failed || self == .cancelled }
}

extension Dictionary where Key == String {
  /// Maps have no order, but the output must have one.
  var sortedByKey: [(key: String, value: Value)] { isEmpty ? [] : sorted { $0.key < $1.key } }
}

extension Reeve_Api_V1_Node {
  /// The name of the machine.
  package var host: String { attributes["host"] ?? name }
}
