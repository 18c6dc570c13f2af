import Foundation
import ReeveNode
package import ReeveModel

/// The operator's settings for all tasks of a node: their user and their view of `/tmp`.
package struct TaskRights: Sendable {
  /// The name of the user that runs the tasks. `nil`: the owner of the job, or the user of an agent without root.
  package var runAs: String?
  /// Whether an agent of root runs the tasks of root.
  package var allowsRoot: Bool
  /// Whether each task has its own `/tmp` in memory.
  package var hasOwnTmp: Bool

  package init(runAs: String? = nil, allowsRoot: Bool = false, hasOwnTmp: Bool = false) {
    self.allowsRoot = allowsRoot
    self.runAs = runAs
    self.hasOwnTmp = hasOwnTmp
  }

  /// Checks that this machine supports the settings.
  /// - Parameter data: The data directory, which may not exist yet.
  /// - Throws: The reason why it doesn't, with a solution.
  package func validate(for data: String) throws(Refusal) {
    guard runAs != nil || hasOwnTmp else { return }
    let data = URL(filePath: data).standardizedFileURL.path
    guard geteuid() == 0 else {
      throw Refusal(
        .denied,
        field: runAs == nil ? "--private-tmp" : "--run-as",
        "Only an agent that runs as root can do that for its tasks. Start it as root, or leave it out."
      )
    }
    if let runAs, let closed = try account(named: runAs).firstClosed(onTheWayTo: data) {
      throw Refusal(
        .invalid,
        field: "--run-as",
        "\(runAs) may not enter \(closed), or it is not there, and the files of tasks are to be below it. "
          + "Choose another --data, such as /var/lib/reeve."
      )
    }
    if hasOwnTmp { try checkOwnTmp(beside: data) }
  }

  private func account(named name: String) throws(Refusal) -> Account {
    if let account = Account(named: name) { return account }
    throw Refusal(.notFound, field: "--run-as", "There is no user \(name.quoted) on this machine.")
  }

  /// Checks that the running supervisor supports the settings. It may be older than this agent.
  ///
  /// An agent of root also lets all users pass through the data directory.
  /// - Parameters:
  ///   - directory: The node's directory, two levels below the data directory.
  ///   - supervisor: The features of the supervisor.
  /// - Returns: The accounts for the node's tasks.
  /// - Throws: `Refusal` with a solution.
  func accounts(in directory: String, with supervisor: HostControls) throws(Refusal) -> TaskAccounts {
    guard supervisor.contains(.rights) || runAs == nil && !hasOwnTmp else {
      throw Refusal(
        .unavailable,
        field: runAs == nil ? "--private-tmp" : "--run-as",
        "The reeve-spawn of an older version still runs here and cannot do that. Leave it out until "
          + "its tasks have ended."
      )
    }
    // Local users need the data directory for `login.sock`, before their first task. That task reports a failure.
    if geteuid() == 0 { try? NodeDirectory(directory).openToTasks() }
    return TaskAccounts(self, in: directory, canChangeUser: supervisor.contains(.rights))
  }

  private func checkOwnTmp(beside directory: String) throws(Refusal) {
    if "\(URL(filePath: directory).resolvingSymlinksInPath().path)/".hasPrefix("/tmp/") {
      throw Refusal(
        .invalid,
        field: "--private-tmp",
        "The files of tasks are in \(directory), and would not be seen any more. Choose a --data outside of /tmp."
      )
    }
    let line = "unshare --mount mount -t tmpfs tmpfs /tmp"
    guard case .ended(.code(0), _) = ShellCommand(line, environment: [:], timeout: .seconds(10)).run() else {
      throw Refusal(
        .unavailable,
        field: "--private-tmp",
        "This machine lets nobody mount anything for himself, as `\(line)` shows. Leave it out."
      )
    }
  }
}
