import ReeveModel

/// Users who submitted jobs, with the resources that their tasks hold.
struct UserTable: Equatable, Sendable {
  struct RegisteredUser: Equatable, Sendable {
    var name: String
    /// Requested resources of the user's attempts.
    var used = ResourceSet.zero
    var attemptCount = 0
    var unfinishedCount = 0
    /// The size of the user's unfinished and open jobs.
    var storedBytes = 0
    /// The variables that the user's last job has inherited.
    var environment: [TaskTemplate.Variable] = []

    var pendingCount: Int { unfinishedCount - attemptCount }
  }

  /// The size that a job adds while it is open. It bounds the number of empty ones.
  static let openJobBytes = 4_096

  private var users: [RegisteredUser] = []
  private var numbersByName: [String: UserNumber] = [:]

  var all: [UserNumber] { users.indices.map { UserNumber(UInt32($0) + 1) } }

  subscript(number: UserNumber) -> RegisteredUser {
    get { users[number.index - 1] }
    _modify { yield &users[number.index - 1] }
  }

  subscript(name name: String) -> UserNumber? { numbersByName[name] }

  /// Number of a user. Users are numbered from 1 when their name first occurs.
  mutating func number(of name: String) -> UserNumber {
    if let existingNumber = numbersByName[name] { return existingNumber }
    users.append(RegisteredUser(name: name))
    let number = UserNumber(UInt32(users.count))
    numbersByName[name] = number
    return number
  }
}
