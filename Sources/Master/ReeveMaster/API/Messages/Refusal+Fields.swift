import ReeveModel
import SwiftProtobuf

// Errors that name fields as the public API does.
extension Refusal {
  static func missing(_ field: String, hint: String = "") -> Refusal {
    Refusal(.invalid, field: field, "\(field) is required", hint: hint)
  }

  static func invalidEnum(_ value: some SwiftProtobuf.Enum, field: String) -> Refusal {
    Refusal(
      .invalid,
      field: field,
      "invalid enum value \(value.rawValue)",
      hint: "use a named value other than UNSPECIFIED"
    )
  }

  /// Rejects two fields that exclude each other. The first one is blamed.
  static func mutuallyExclusive(_ field: String, and other: String) -> Refusal {
    Refusal(.invalid, field: field, "\(field) can't be combined with \(other)", hint: "set only one of them")
  }

  /// Returns a number if it is within bounds.
  static func check<Number: BinaryInteger>(
    _ number: Number,
    in bounds: ClosedRange<Number>,
    field: String
  ) throws(Refusal) -> Number {
    guard !bounds.contains(number) else { return number }
    throw Refusal(
      .invalid,
      field: field,
      "\(number) is out of range",
      hint: "use \(bounds.lowerBound) to \(bounds.upperBound)"
    )
  }

  /// The refusal with texts of limited length. They can repeat input, and gRPC clients accept 8 KB of metadata.
  var shortened: Refusal {
    func cut(_ text: String, bytes: Int) -> String {
      guard text.utf8.count > bytes else { return text }
      return String(decoding: text.utf8.prefix(bytes), as: UTF8.self) + "..."
    }
    return Refusal(code, field: cut(field, bytes: 200), cut(message, bytes: 600), hint: cut(hint, bytes: 500))
  }

  /// Replaces the advice to choose another ID, which only helps those who create a job.
  var forExistingJob: Refusal {
    guard hint.hasPrefix("choose another ID") else { return self }
    return Refusal(code, field: field, message, hint: "name a job that you have created")
  }

  /// Returns the refusal with another field.
  func at(_ path: String) -> Refusal {
    var refusal = self
    refusal.field = path
    return refusal
  }

  /// Returns the refusal with its field as a part of another one.
  func below(_ parent: String) -> Refusal {
    parent.isEmpty ? self : at(field.isEmpty ? parent : "\(parent).\(field)")
  }

  /// Replaces a field of the model's queries and commands by that of the API.
  var withRequestField: Refusal { at(Self.requestFields[field] ?? field) }

  /// Replaces a path in a job file, such as `tasks[4].memory`, by the path in a `JobSpec` message.
  var withSpecField: Refusal {
    guard field.hasPrefix("tasks["), let dot = field.firstIndex(of: ".") else {
      return at(field == "maxFailures" ? "max_failures" : field)
    }
    let key = String(field[field.index(after: dot)...])
    if key == "memory.max" { return at("\(field[...dot])max_memory_bytes") }
    let name = String(key.prefix { $0 != "." && $0 != "[" })
    return at("\(field[...dot])\(Self.taskFields[name] ?? name)\(key.dropFirst(name.count))")
  }

  private static let requestFields = [
    "job": "job_id", "task": "task_id", "attempt": "attempt_id", "memory": "memory_bytes",
    "disk": "disk_bytes",
  ]

  /// The keys of job files that have another name in `TaskSpec`.
  private static let taskFields = [
    "id": "task_id", "after": "dependencies", "values": "array.values", "memory": "memory_bytes",
    "disk": "disk_bytes", "resources": "custom_resources", "time": "time_limit", "grace": "grace_period",
    "begin": "begin_time", "retries": "retry", "stdout": "stdout_path", "stderr": "stderr_path",
    "appendOutput": "append_output", "apartBy": "apart_by", "perNode": "per_node", "sameRack": "same_rack",
    "onNodeLoss": "on_node_loss", "grid": "array.grid",
  ]
}
