package import ReeveModel

/// Finds jobs by their ID, and counts their serials.
package struct JobIDs: Equatable, Sendable {
  /// The oldest job with each ID.
  private var numbersByID: [JobID: JobNumber] = [:]
  /// The later jobs of other users with the same ID, sorted.
  private var laterNumbersByID: [JobID: [JobNumber]] = [:]
  private var countsByUser: [String: Int] = [:]
  /// Jobs whose files have another name than their ID, by that name.
  private var numbersByFileID: [JobID: JobNumber] = [:]
  /// Jobs by the key of their submission.
  private var jobsBySubmissionKey: [String: JobNumber] = [:]
  /// Jobs by the schedule that their label names.
  private(set) var runs: [JobSchedule.Key: Set<JobNumber>] = [:]
  /// The last serial. None is assigned twice, even if its job is deleted.
  package private(set) var last: UInt64 = 0

  /// The first job with this ID, or else with this file ID, that passes a test.
  func first(_ id: JobID, where test: (JobNumber) -> Bool) -> JobNumber? {
    if let oldest = numbersByID[id], test(oldest) { return oldest }
    return laterNumbersByID[id]?.first(where: test) ?? numbersByFileID[id].flatMap { test($0) ? $0 : nil }
  }

  /// The jobs of all users with this ID or file ID.
  func all(_ id: JobID) -> [JobNumber] {
    [numbersByID[id], numbersByFileID[id]].compactMap(\.self) + laterNumbersByID[id, default: []]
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
      set(([other, number] + laterNumbersByID[spec.id, default: []]).sorted(), for: spec.id)
    }
    countsByUser[spec.user, default: 0] += 1
    if let fileID = spec.files.id { numbersByFileID[fileID] = number }
    if !spec.key.isEmpty { jobsBySubmissionKey[spec.key] = number }
    if let key = spec.scheduleKey { runs[key, default: []].insert(number) }
  }

  mutating func remove(_ spec: JobSpec, _ number: JobNumber) {
    guard let oldest = numbersByID[spec.id] else { return }
    set(([oldest] + laterNumbersByID[spec.id, default: []]).filter { $0 != number }, for: spec.id)
    countsByUser[spec.user] = countsByUser[spec.user].flatMap { $0 > 1 ? $0 - 1 : nil }
    if let fileID = spec.files.id { numbersByFileID[fileID] = nil }
    jobsBySubmissionKey[spec.key] = nil
    guard let key = spec.scheduleKey else { return }
    runs[key]?.remove(number)
    if runs[key]?.isEmpty == true { runs[key] = nil }
  }

  private mutating func set(_ numbers: [JobNumber], for id: JobID) {
    numbersByID[id] = numbers.first
    laterNumbersByID[id] = numbers.count > 1 ? Array(numbers.dropFirst()) : nil
  }

  /// Continues after a serial that is taken.
  mutating func resume(after last: UInt64) { self.last = max(self.last, last) }

  mutating func reserveCapacity(_ count: Int) { numbersByID.reserveCapacity(count) }
}

// An open job is found as its first part.
extension JobTable {
  /// The job with an ID, a serial, a file ID or `USER@ID`. If several users have the ID, it is the oldest.
  package subscript(id: JobID) -> JobNumber? {
    let owner = id.owner
    if let job = ids.first(id.plain, where: { owner == nil || self[$0].spec.user == owner }) { return job }
    guard let (part, serial) = part(reaching: id) else { return nil }
    return self[part].serial == serial && self[part].head == part ? part : nil
  }

  /// The task with a serial of its own.
  package func task(numbered id: JobID) -> (part: JobNumber, taskIndex: Int)? {
    guard let (part, serial) = part(reaching: id), serial > self[part].serial else { return nil }
    return (part, Int(serial - self[part].serial - 1))
  }

  /// The tasks of a job at some positions, by part. Archived additions are left out.
  func tasks(at positions: [ClosedRange<UInt32>], in head: JobNumber) -> [(
    job: JobNumber, taskIndices: [Range<Int>]
  )] {
    parts(of: head).compactMap { part in
      let start = self[part].position
      let taskIndices = positions.map { range in
        (Int(range.lowerBound) - start..<Int(range.upperBound) + 1 - start).clamped(to: 0..<self[part].count)
      }.filter { !$0.isEmpty }
      return taskIndices.isEmpty ? nil : (part, taskIndices)
    }
  }

  /// The only part that can have a serial. Serials ascend with the parts, so they need no index.
  private func part(reaching id: JobID) -> (JobNumber, serial: UInt64)? {
    guard let serial = id.plain.serial else { return nil }
    let i = jobs.partitioningIndex { $0.lastSerial >= serial }
    guard i < jobs.count, id.owner == nil || id.owner == jobs[i].spec.user else { return nil }
    return (jobs[i].number, serial)
  }

  /// The jobs of all users that an ID names, as a whole or by the serial of a task.
  func all(_ id: JobID) -> [JobNumber] {
    id.isNumber ? (self[id] ?? task(numbered: id)?.part).map { [$0] } ?? [] : ids.all(id)
  }

  /// The job that a user's submission means. Only numbers and `USER@ID` can name jobs of other users.
  package subscript(id: JobID, of user: String) -> JobNumber? {
    user.isEmpty || id.isAbsolute ? self[id] : ids.first(id) { self[$0].spec.user == user }
  }

  /// The job whose files have this name.
  package subscript(files id: JobID) -> JobNumber? { ids.first(id) { self[$0].spec.fileID == id } }
}

extension Job {
  /// The serial of a task, or else that of this part.
  package func serial(at taskIndex: Int) -> UInt64 { numbersTasks ? serial + UInt64(taskIndex + 1) : serial }

  var lastSerial: UInt64 { serial(at: count - 1) }
}

extension JobTable {
  /// The hint for the serial of a task where a job is needed. `nil`: no task has that serial.
  func arrayHint(for id: String) -> String? {
    task(numbered: JobID(id)).map { "\(id) is one task; for its whole job, write \(self[$0.part].spec.id)" }
  }
}
