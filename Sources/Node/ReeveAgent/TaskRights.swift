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
        "this option needs an agent that runs as root",
        hint: "start the agent as root, or leave the option out"
      )
    }
    if let runAs, let closedDirectory = try account(named: runAs).firstClosed(onTheWayTo: data) {
      throw Refusal(
        .invalid,
        field: "--run-as",
        "the user \(runAs) can't enter \(closedDirectory), which must contain the tasks' files",
        hint: "choose another --data, such as /var/lib/reeve"
      )
    }
    if hasOwnTmp { try checkOwnTmp(beside: data) }
  }

  private func account(named name: String) throws(Refusal) -> Account {
    if let account = Account(named: name) { return account }
    throw Refusal(
      .notFound,
      field: "--run-as",
      "user \(name.quoted) not found on this machine",
      hint: "create the account, or name another user"
    )
  }

  /// The accounts for the node's tasks. An agent of root also lets all users pass through the data directory.
  /// - Parameter directory: The node's directory, two levels below the data directory.
  /// - Returns: The accounts, which are looked up on first use.
  func accounts(in directory: String) -> TaskAccounts {
    // Local users need the data directory for `login.sock`, before their first task. That task reports a failure.
    if geteuid() == 0 { try? NodeDirectory(directory).openToTasks() }
    return TaskAccounts(self, in: directory)
  }

  private func checkOwnTmp(beside directory: String) throws(Refusal) {
    if "\(URL(filePath: directory).resolvingSymlinksInPath().path)/".hasPrefix("/tmp/") {
      throw Refusal(
        .invalid,
        field: "--private-tmp",
        "the tasks' files are in \(directory), which a private /tmp would hide",
        hint: "choose a --data outside /tmp"
      )
    }
    let line = "unshare --mount mount -t tmpfs tmpfs /tmp"
    guard case .ended(.code(0), _) = ShellCommand(line, environment: [:], timeout: .seconds(10)).run() else {
      throw Refusal(
        .unavailable,
        field: "--private-tmp",
        "this machine doesn't allow private mounts (`\(line)` fails)",
        hint: "leave the option out"
      )
    }
  }
}
