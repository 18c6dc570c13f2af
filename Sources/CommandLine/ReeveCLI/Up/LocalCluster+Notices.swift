import Glibc
import ReeveAPI
import ReeveAgent
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput
import ReeveProcess
import ReeveRuntime

extension LocalCluster {
  /// Says how to use the cluster once each node has been up. Virtual nodes may go down before the last one
  /// is up.
  func announce(_ cluster: ClusterAddress, _ roles: RoleSupervisor) async throws {
    try await ClusterClient.with(cluster, outagePolicy: OutagePolicy(limit: .zero)) { client in
      var notice = WaitNotice()
      var seenNodes: Set<String> = []
      while !roles.isEnding {
        let allNodes = try? await client.nodes()
        let nodesUp =
          allNodes?.filter { ![.suspect, .lost, .unknown].contains($0.state) && $0.name.hasPrefix("node-") }
          ?? []
        seenNodes.formUnion(nodesUp.lazy.map(\.name))
        if allNodes != nil, seenNodes.count >= nodes {
          // With a certificate, the page is at a host name that only `reeve ui` shows.
          let page =
            masterOptions.contains("--http-cert") ? nil : try? await client.masters().first?.httpAddress
          options.save(in: directory.path)
          greet(nodesUp, page: page ?? "")
          try printVariables(cluster)
          if isDetached { try BackgroundStart.finish(loggingTo: "\(directory.logs)/up.log") }
          return Readiness.report()
        }
        try checkFirstAgent(roles)
        notice.announce(
          "\(nodes - seenNodes.count) of \(Amounts.count(nodes, "node"))\(reason(besides: seenNodes))"
        )
        // Long lists would take the master's time from the nodes that are joining.
        try await Task.sleep(for: .milliseconds(20 + seenNodes.count / 2))
      }
    }
  }

  /// Ends the start if the first agent is rejected again and again. The others have the same options.
  private func checkFirstAgent(_ roles: RoleSupervisor) throws(Refusal) {
    let name = virtual == nil ? "node-0" : "nodes"
    if roles.refusals(of: name) >= Self.startsMax {
      let line = directory.tail(ofLog: name).split(separator: "\n").last ?? ""
      throw Refusal(.conflict, "the agent doesn't start; its log ends with:\n\(line)")
    }
  }

  /// The last line in the log of the first missing node.
  private func reason(besides seenNodes: Set<String>) -> String {
    guard virtual == nil,
      let missingNode = (0..<nodes).lazy.map({ "node-\($0)" }).first(where: { !seenNodes.contains($0) }),
      let line = directory.tail(ofLog: missingNode).split(separator: "\n").last
    else { return "" }
    return ". The log of \(missingNode) ends with:\n\(line)"
  }

  /// Tells people on standard error. Scripts read the variables on standard output.
  private func greet(_ nodesUp: [Reeve_Api_V1_Node], page: String) {
    let lines =
      LocalClusterNotice.ready(
        nodes: nodes,
        racks: racks,
        resources: share * nodes,
        page: page,
        isVirtual: virtual != nil,
        stopsTasks: stopsTasks,
        stop: isDetached ? directory.downCommand : "Ctrl-C"
      )
      + LocalClusterNotice.missingLimits(
        of: limitsTasks ? nodesUp : [],
        reason: localNodes.first?.limitsProblem,
        isRoot: geteuid() == 0
      ) + LocalClusterNotice.unhealthy(nodesUp)
      + (ServiceManager.current?.endsAtLogout == true ? LocalClusterNotice.endsAtLogout : [])
    StandardError.write(lines.joined(separator: "\n") + "\n")
    if geteuid() != 0, !localNodes.isEmpty { StandardError.write(LocalClusterNotice.oneAccount + "\n") }
  }

  /// Prints the variables of the cluster.
  /// - Throws: `OutputError` if that fails, because a script would wait for the text forever.
  private func printVariables(_ cluster: ClusterAddress) throws {
    // The first line is a comment, so that a shell can read the whole text.
    let text = """
      # Set these variables if a command doesn't find the cluster:
      export REEVE_ADDRESS=\(cluster.addresses.list)
      export REEVE_TOKEN_FILE=\(directory.token.shellWord)

      """
    try StandardOutput.announce(text)
  }

  /// Empty if the nodes are virtual.
  var localNodes: [LocalNode] {
    virtual == nil ? (0..<nodes).map { LocalNode(in: "\(directory.path)/agent/node-\($0)") } : []
  }
}

extension [LocalNode] {
  /// Says which tasks keep running, or stops them. Call this after the end of the agents.
  /// - Returns: The number of these tasks.
  @discardableResult func leaveTasks(stopping: Bool) async throws -> Int {
    // Each node of a gang reports the same task.
    var seenTasks: Set<String> = []
    let tasks = try flatMap { try $0.runningTasks() }.filter { seenTasks.insert($0).inserted }
    let lines = LocalClusterNotice.end(runningTasks: tasks, stopsTasks: stopping)
    StandardError.write(lines.map { $0 + "\n" }.joined())
    guard stopping else { return tasks.count }
    // Each node may need its whole grace period. Supervisors without tasks end, too.
    try await withThrowingTaskGroup(of: Void.self) { group in
      for node in self { group.addTask { try node.stopTasks() } }
      try await group.waitForAll()
    }
    return tasks.count
  }
}
