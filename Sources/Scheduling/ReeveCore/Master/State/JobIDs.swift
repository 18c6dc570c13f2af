package import ReeveModel

/// Finds jobs by their ID, and assigns numbers to jobs without a chosen ID.
package struct JobIDs: Equatable, Sendable {
  /// The oldest job with each ID.
  private var numbersByID: [JobID: JobNumber] = [:]
  /// The later jobs of other users with the same ID, sorted.
  private var namesakes: [JobID: [JobNumber]] = [:]
  private var countsByUser: [String: Int] = [:]
  /// Jobs whose files have another name than their ID, by that name.
  private var numbersByFileID: [JobID: JobNumber] = [:]
  /// Jobs by the key of their submission.
  private var jobsBySubmissionKey: [String: JobNumber] = [:]
  /// The last number that was assigned as an ID. No number is assigned twice, even if its job is deleted.
  package private(set) var last: UInt64 = 0

  /// The first job with this ID, or else with this file ID, that passes a test.
  func first(_ id: JobID, where test: (JobNumber) -> Bool) -> JobNumber? {
    if let oldest = numbersByID[id], test(oldest) { return oldest }
    return namesakes[id]?.first(where: test) ?? numbersByFileID[id].flatMap { test($0) ? $0 : nil }
  }

  /// The jobs of all users with this ID or file ID.
  func all(_ id: JobID) -> [JobNumber] {
    [numbersByID[id], numbersByFileID[id]].compactMap(\.self) + namesakes[id, default: []]
  }

  func hasUsers(besides user: String) -> Bool { countsByUser.keys.contains { $0 != user } }

  /// Finds the job that was submitted with a key.
  package func job(withKey key: String) -> JobNumber? { key.isEmpty ? nil : jobsBySubmissionKey[key] }

  /// The ID for the next job without a chosen one.
  package var next: JobID { JobID(String(last + 1)) }

  var count: Int { countsByUser.values.reduce(0, +) }

  /// Adds a job. Its user must have no other job with the ID.
  mutating func append(_ spec: JobSpec, _ number: JobNumber) {
    if let other = numbersByID.updateValue(number, forKey: spec.id) {
      set(([other, number] + namesakes[spec.id, default: []]).sorted(), for: spec.id)
    }
    countsByUser[spec.user, default: 0] += 1
    if let fileID = spec.files.id { numbersByFileID[fileID] = number }
    if !spec.key.isEmpty { jobsBySubmissionKey[spec.key] = number }
    if spec.id.isNumber && spec.id == next { last += 1 }
  }

  mutating func remove(_ spec: JobSpec, _ number: JobNumber) {
    guard let oldest = numbersByID[spec.id] else { return }
    set(([oldest] + namesakes[spec.id, default: []]).filter { $0 != number }, for: spec.id)
    countsByUser[spec.user] = countsByUser[spec.user].flatMap { $0 > 1 ? $0 - 1 : nil }
    if let fileID = spec.files.id { numbersByFileID[fileID] = nil }
    jobsBySubmissionKey[spec.key] = nil
  }

  private mutating func set(_ numbers: [JobNumber], for id: JobID) {
    numbersByID[id] = numbers.first
    namesakes[id] = numbers.count > 1 ? Array(numbers.dropFirst()) : nil
  }

  /// Continues after a number from a snapshot.
  mutating func resume(after last: UInt64) { self.last = max(self.last, last) }

  mutating func reserveCapacity(_ count: Int) { numbersByID.reserveCapacity(count) }
}

// An open job is found as its first part.
extension JobTable {
  /// The job with an ID, a file ID or a reference `USER@ID`. If several users have the ID, it is the oldest.
  package subscript(id: JobID) -> JobNumber? {
    let owner = id.owner
    return ids.first(id.plain) { owner == nil || self[$0].spec.user == owner }
  }

  /// The job that a user's submission means. Only numbers and `USER@ID` can name jobs of other users.
  package subscript(id: JobID, of user: String) -> JobNumber? {
    user.isEmpty || id.isAbsolute ? self[id] : ids.first(id) { self[$0].spec.user == user }
  }

  /// The job whose files have this name.
  package subscript(files id: JobID) -> JobNumber? { ids.first(id) { self[$0].spec.fileID == id } }
}
