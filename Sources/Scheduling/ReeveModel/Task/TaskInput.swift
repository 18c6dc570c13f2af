/// The standard input of a task.
package enum TaskInput: Hashable, Sendable {
  case empty
  /// The whole input, which is stored with the job.
  case bytes([UInt8])
  /// The client sends it while the task runs.
  case stream

  package init(_ bytes: [UInt8]) { self = bytes.isEmpty ? .empty : .bytes(bytes) }

  /// Size of the stored input.
  package var count: Int { if case .bytes(let bytes) = self { bytes.count } else { 0 } }
}
