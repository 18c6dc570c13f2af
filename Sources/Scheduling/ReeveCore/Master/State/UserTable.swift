import ReeveModel

/// The memory of jobs in the state.
struct StoredBytes: Equatable, Sendable {
  /// Open jobs count here with all their parts.
  var unfinished = 0
  var finished = 0

  var total: Int { unfinished + finished }

  mutating func add(_ other: StoredBytes, times factor: Int = 1) {
    unfinished += factor * other.unfinished
    finished += factor * other.finished
  }
}

/// The attempts of a user's jobs in one role.
struct JobUse: Equatable, Sendable {
  let role: String
  var count = 0
  var used = ResourceSet.zero
  /// The part of `used` that belongs to tasks with GPUs.
  var withGPUs = ResourceSet.zero
  /// The part of `used` whose start isn't journaled yet.
  var unstarted = ResourceSet.zero
}

/// Users who submitted jobs, with the resources that their tasks hold.
struct UserTable: Equatable, Sendable {
  struct RegisteredUser: Equatable, Sendable {
    var name: String
    /// The resources that the user's attempts hold.
    var used = ResourceSet.zero
    /// The part of `used` that belongs to jobs, sorted by role.
    private(set) var jobUses: [JobUse] = []
    var attemptCount = 0
    var unfinishedCount = 0
    var stored = StoredBytes()
    /// The variables that the user's last job has inherited.
    var environment: [TaskTemplate.Variable] = []

    var pendingCount: Int { unfinishedCount - attemptCount }

    /// Counts attempts of jobs, and those among them that haven't started. Negative numbers subtract.
    mutating func addAttempts(_ count: Int, unstarted: Int, of resources: ResourceSet, in role: String) {
      let index = jobUses.firstIndex { $0.role == role } ?? addUse(of: role)
      jobUses[index].count += count
      jobUses[index].used.add(resources, times: count)
      if resources.hasGPUs { jobUses[index].withGPUs.add(resources, times: count) }
      if unstarted != 0 { jobUses[index].unstarted.add(resources, times: unstarted) }
      if jobUses[index].count == 0 { jobUses.remove(at: index) }
    }

    /// Counts the change in size of an attempt. Those of frameworks have no role here.
    mutating func add(_ growth: Resources, hasGPUs: Bool, in role: String?) {
      used.standard += growth
      guard let index = jobUses.firstIndex(where: { $0.role == role }) else { return }
      jobUses[index].used.standard += growth
      if hasGPUs { jobUses[index].withGPUs.standard += growth }
    }

    private mutating func addUse(of role: String) -> Int {
      let index = jobUses.partitioningIndex { $0.role > role }
      jobUses.insert(JobUse(role: role), at: index)
      return index
    }
  }

  private var users: [RegisteredUser] = []
  private var numbersByName: [String: UserNumber] = [:]

  var all: [UserNumber] { users.indices.map { UserNumber(UInt32($0) + 1) } }

  func forEachJobUse(_ body: (UserNumber, JobUse) -> Void) {
    for index in users.indices where users[index].attemptCount > 0 {
      for use in users[index].jobUses { body(UserNumber(UInt32(index) + 1), use) }
    }
  }

  /// Updates a copy of each user's `jobUses`.
  /// - Returns: the users whose uses have changed.
  func update(_ copy: inout [[JobUse]]) -> [UserNumber] {
    while copy.count < users.count { copy.append([]) }
    var changed: [UserNumber] = []
    for index in users.indices where users[index].jobUses != copy[index] {
      copy[index] = users[index].jobUses
      changed.append(UserNumber(UInt32(index) + 1))
    }
    return changed
  }

  var countWithJobs: Int { users.count { !$0.name.isEmpty && $0.stored.total > 0 } }

  subscript(number: UserNumber) -> RegisteredUser {
    get { users[number.index - 1] }
    _modify { yield &users[number.index - 1] }
  }

  subscript(name name: String) -> UserNumber? { numbersByName[name] }

  func names(withFinishedBytesAbove bytes: Int) -> [String] {
    users.indices.compactMap { users[$0].stored.finished > bytes ? users[$0].name : nil }
  }

  /// Number of a user. Users are numbered from 1 when their name first occurs.
  mutating func number(of name: String) -> UserNumber {
    if let existingNumber = numbersByName[name] { return existingNumber }
    users.append(RegisteredUser(name: name))
    let number = UserNumber(UInt32(users.count))
    numbersByName[name] = number
    return number
  }
}
