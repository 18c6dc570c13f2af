import ArgumentParser
import Foundation
import Glibc
import ReeveAgent
import ReeveClient
import ReeveModel
import ReeveOutput
import ReeveRuntime

struct Down: Command {
  static let configuration = CommandConfiguration(
    commandName: "down",
    abstract: "Stop the cluster that `reeve up` runs on this machine",
    discussion: """
      Examples:
        reeve down               Stop the cluster, and let its tasks continue
        reeve down --stop-tasks  Stop its tasks, too

      The command returns when the cluster has stopped. It also succeeds if the cluster wasn't running. \
      Your jobs are kept, and the next `reeve up` continues with them.
      """
  )

  @Flag(
    help: ArgumentHelp(
      "Also stop running tasks",
      discussion: "The next `reeve up` requeues those that may run again."
    )
  )
  var stopTasks = false

  @Option(help: DataDirectory.help)
  var data: String?

  /// Exceeds the time that `reeve up` gives to its roles and then to its tasks.
  private static let stopTimeout = Duration.seconds(150)
  /// The time in which a new `reeve up` records its ID, and in which the masters of a killed one end.
  private static let settleTime = Duration.seconds(2)

  @concurrent func perform() async throws -> Int32 {
    let path = data ?? ClusterAddress.dataDirectory()
    let wasRunning = DataDirectory.isHeld(path)
    if wasRunning { try await stopCluster(in: path) } else { try await checkIsStopped(path) }
    // The lock keeps a new cluster away, whose agents would lose their connections to the supervisors.
    let directory = try DataDirectory(holding: path)
    directory.retireAddress()
    let names = (try? FileManager.default.contentsOfDirectory(atPath: "\(directory.path)/agent")) ?? []
    let nodes = names.filter { $0.hasPrefix("node-") && Int($0.dropFirst("node-".count)) != nil }.sorted()
      .map { LocalNode(in: "\(directory.path)/agent/\($0)") }
    if try await nodes.leaveTasks(stopping: stopTasks) == 0 {
      StandardError.notice(wasRunning ? "the cluster has stopped" : "no cluster is running in \(path.quoted)")
    }
    return ExitStatus.done
  }

  private func stopCluster(in path: String) async throws {
    _ = try await wait(for: Self.settleTime) {
      DataDirectory.holder(of: path) != nil || !DataDirectory.isHeld(path)
    }
    guard let pid = DataDirectory.holder(of: path), kill(pid, SIGTERM) == 0 else {
      guard DataDirectory.isHeld(path) else { return }
      throw Refusal(
        .conflict,
        field: "data",
        "the cluster in \(path.quoted) runs on another machine or as another user",
        hint: "run `reeve down` on its machine, as its user"
      )
    }
    // Ctrl-Z may have suspended it.
    kill(pid, SIGCONT)
    guard try await wait(for: Self.stopTimeout, until: { !DataDirectory.isHeld(path) }) else {
      throw Refusal(
        .unavailable,
        "the cluster in \(path.quoted) hasn't stopped in time",
        hint: "try again, or kill process \(pid)"
      )
    }
  }

  /// Rejects a directory that has never had a `reeve up`, and a cluster that another command runs.
  private func checkIsStopped(_ path: String) async throws {
    let isService = data == nil && access("\(LoginSocket.serviceDirectory)/\(LoginSocket.name)", F_OK) == 0
    let isKnown = access(DataDirectory.lock(in: path), R_OK) == 0
    if errno == EACCES, !isKnown {
      throw Refusal(
        .denied,
        field: "data",
        "you don't have permission to use \(path.quoted)",
        hint: "run `reeve down` as the user of the cluster"
      )
    }
    let isFree = try await wait(for: Self.settleTime) { !DataDirectory.hasMaster(path) }
    guard isFree, isKnown || !isService else {
      throw Refusal(
        .conflict,
        field: "data",
        "the cluster wasn't started by `reeve up`",
        hint: isFree
          ? "run `sudo systemctl stop reeve-agent reeve-server`" : "stop its `reeve server` or `reeve master`"
      )
    }
    guard isKnown else {
      throw Refusal(
        .notFound,
        field: "data",
        "no cluster of `reeve up` found in \(path.quoted)",
        hint: "use the same --data as for `reeve up`"
      )
    }
  }

  /// - Returns: Whether the condition became true in time.
  private func wait(for limit: Duration, until condition: () -> Bool) async throws -> Bool {
    let end = ContinuousClock.now + limit
    while !condition() {
      guard ContinuousClock.now < end else { return false }
      try await Task.sleep(for: .milliseconds(20))
    }
    return true
  }
}
