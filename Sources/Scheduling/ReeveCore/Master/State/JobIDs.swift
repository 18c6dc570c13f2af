package import ReeveModel

/// Finds jobs by their ID, and assigns numbers to jobs without a chosen ID.
package struct JobIDs: Equatable, Sendable {
  private var numbersByID: [JobID: JobNumber] = [:]
  /// Jobs by the key of their submission.
  private var jobsBySubmissionKey: [String: JobNumber] = [:]
  /// The last number that was assigned as an ID. No number is assigned twice, even if its job is deleted.
  package private(set) var last: UInt64 = 0

  package subscript(id: JobID) -> JobNumber? { numbersByID[id] }

  /// Finds the job that was submitted with a key.
  package func job(withKey key: String) -> JobNumber? { key.isEmpty ? nil : jobsBySubmissionKey[key] }

  /// The ID for the next job without a chosen one.
  package var next: JobID { JobID(String(last + 1)) }

  var count: Int { numbersByID.count }

  /// Adds a job.
  /// - Returns: `false` if another job has the same ID.
  mutating func append(_ spec: JobSpec, _ number: JobNumber) -> Bool {
    let isNew = numbersByID.updateValue(number, forKey: spec.id) == nil
    if !spec.key.isEmpty { jobsBySubmissionKey[spec.key] = number }
    if spec.id.isNumber, spec.id == next { last += 1 }
    return isNew
  }

  /// Continues after a number from a snapshot.
  mutating func resume(after last: UInt64) { self.last = max(self.last, last) }

  mutating func reserveCapacity(_ count: Int) { numbersByID.reserveCapacity(count) }
}
