import Glibc
import ReeveModel
import ReeveNode
import Synchronization

/// Chooses the account with which a task runs.
///
/// An agent of root uses the account of the job's owner. Other agents can only use their own.
final class TaskAccounts: Sendable {
  /// The reason why a task can't run on this node, in whole sentences.
  struct Unusable: Error, CustomStringConvertible {
    let description: String
  }

  private struct CachedLookup {
    var result: Result<Account?, Unusable>
    var expires: ContinuousClock.Instant
  }

  private let rights: TaskRights
  private let directory: String
  private let isRoot = geteuid() == 0
  /// The results by user name. A lookup may need the network, and a node starts thousands of tasks per second.
  private let lookupsByUserName = Mutex<[String: CachedLookup]>([:])

  private static let accountLifetime = Duration.seconds(10)
  /// A retry soon after the operator's repair must work.
  private static let failureLifetime = Duration.milliseconds(200)
  private static let entriesMax = 1_000

  /// - Parameters:
  ///   - rights: The operator's settings.
  ///   - directory: The node's directory.
  init(_ rights: TaskRights, in directory: String) {
    self.rights = rights
    self.directory = directory
  }

  /// The account for the tasks of a job's owner. `nil`: that of the agent.
  func account(of owner: String) throws(Unusable) -> Account? {
    guard isRoot else { return nil }
    if let name = rights.runAs { return try account(named: name) }
    if owner != "root", let account = try account(named: owner), account.user != 0 {
      return account
    }
    guard rights.allowsRoot else {
      throw Unusable(
        description:
          "The node doesn't run tasks of root. Submit the job as another user, "
          + "or start the agent with --allow-root."
      )
    }
    return nil
  }

  /// The account whose permissions decide which shared files a user gets from this node. `nil`: that of the agent.
  func reader(for owner: String) -> Account? {
    do { return try account(of: owner) } catch { return .stranger }
  }

  /// The account with which an attempt was started, perhaps by an earlier agent. `nil`: that of the agent.
  func account(startedWith tag: AttemptMetadata) throws(Unusable) -> Account? {
    try account(startedAs: tag.user)
  }

  /// The account with this name. Empty: that of the agent.
  func account(startedAs user: String) throws(Unusable) -> Account? {
    isRoot && !user.isEmpty ? try account(named: user) : nil
  }

  private func account(named name: String) throws(Unusable) -> Account? {
    let now = ContinuousClock.now
    if let entry = lookupsByUserName.withLock({ $0[name] }), now < entry.expires {
      return try entry.result.get()
    }
    let result = Result { () throws(Unusable) -> Account? in try lookUp(name) }
    let lifetime = if case .success = result { Self.accountLifetime } else { Self.failureLifetime }
    lookupsByUserName.withLock { entries in
      if entries.count >= Self.entriesMax { entries = [:] }
      entries[name] = CachedLookup(result: result, expires: now + lifetime)
    }
    return try result.get()
  }

  /// Finds a user, and makes sure that it can reach its sandboxes.
  private func lookUp(_ name: String) throws(Unusable) -> Account {
    guard let account = Account(named: name) else {
      throw Unusable(
        description: "The user \(name.quoted) has no account on the node. Create the account there, or start "
          + "the agent with --run-as USER."
      )
    }
    do { try NodeDirectory(directory).openToTasks() } catch {
      throw Unusable(description: "The node's agent \(error).")
    }
    guard let closedDirectory = account.firstClosed(onTheWayTo: "\(directory)/slots") else { return account }
    throw Unusable(
      description:
        "The user \(name.quoted) can't enter \(closedDirectory) on the node, which contains the sandboxes. "
        + "Start the agent with another --data, such as /var/lib/reeve, or run: chmod o+x \(closedDirectory)"
    )
  }
}
