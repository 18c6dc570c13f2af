import Foundation
import ReeveModel
import ReeveWire
import Synchronization

/// Outputs that tasks have set for their dependents, until the master has stored the results.
final class PendingOutputs: Sendable {
  private let rows: Mutex<[AttemptID: TaskOutputs]>
  private let files: AttemptFiles

  /// Restores the outputs that tasks set under an earlier agent.
  init(_ files: AttemptFiles, of attempts: Set<AttemptID>) {
    self.files = files
    var rows: [AttemptID: TaskOutputs] = [:]
    for attempt in attempts {
      if let bytes = files.read(attempt) { rows[attempt] = try? TaskOutputs(bytes: [UInt8](bytes)) }
    }
    self.rows = Mutex(rows)
  }

  subscript(attempt: AttemptID) -> TaskOutputs? { rows.withLock { $0[attempt] } }

  /// Sets outputs of an attempt. If that fails, nothing changes.
  /// - Throws: The reason why the values are invalid or can't be stored.
  func set(_ values: [TaskTemplate.Variable], of attempt: AttemptID) throws(Refusal) {
    let result = rows.withLock { rows in
      Result { () throws(Refusal) in
        var outputs = rows[attempt] ?? TaskOutputs()
        try outputs.set(values)
        do { try files.write(Data(outputs.encoded()), of: attempt) } catch {
          throw Refusal(.unavailable, "the node can't store the values: \(error)")
        }
        rows[attempt] = outputs
      }
    }
    try result.get()
  }

  func forget(_ attempts: [AttemptID]) {
    let forgottenAttempts = rows.withLock { rows in
      rows.isEmpty ? [] : attempts.filter { rows.removeValue(forKey: $0) != nil }
    }
    if !forgottenAttempts.isEmpty { files.remove(forgottenAttempts) }
  }
}
