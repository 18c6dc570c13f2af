import Foundation
import Testing

extension ClusterTests.ParallelTests {
  @Suite("Fencing of nodes", .timeLimit(.minutes(2))) struct FencingTests {
    @Test func `a node keeps the generation that it obeyed, and continues under it`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let path = "\(cluster.data)/agent/node-0/fence"
        try await waitUntil("it has obeyed") { FileManager.default.fileExists(atPath: path) }
        func generation() throws -> String {
          String(try String(contentsOfFile: path, encoding: .utf8).split(separator: "\n").last ?? "")
        }
        // The rack may have had several generations already if a stream ended early.
        let first = try generation()
        #expect(first.hasPrefix("1."), "\(first)")
        try await cluster.killRole("rack")
        try await waitUntil("the next rack scheduler is obeyed") {
          let next = try generation()
          return next.hasPrefix("1.") && (Int(next.dropFirst(2)) ?? 0) > (Int(first.dropFirst(2)) ?? .max)
        }
        try await cluster.killRole("agent")
        #expect(try await cluster.reeve("run", "--", "echo", "on").stdout == "on\n")
      }
    }

    @Test func `a node of another cluster is rejected with a reason`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let data = "\(cluster.directory)/moved"
        let own = "\(data)/agent/moved"
        try FileManager.default.createDirectory(atPath: own, withIntermediateDirectories: true)
        try Data("reeve fence 1\nabc\n7.3\n".utf8).write(to: URL(fileURLWithPath: "\(own)/fence"))
        let agent = try cluster.begin("agent", "--name", "moved", "--data", data)
        defer { agent.endNow() }
        try await waitUntil("it says so") { agent.stderr.contains("belongs to cluster abc") }
        #expect(try await !cluster.reeve("nodes").stdout.contains("moved"))
      }
    }

    @Test func `a damaged fencing record stops the agent with a message`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let data = "\(cluster.directory)/damaged"
        let own = "\(data)/agent/damaged"
        try FileManager.default.createDirectory(atPath: own, withIntermediateDirectories: true)
        try Data("reeve fence 2\n".utf8).write(to: URL(fileURLWithPath: "\(own)/fence"))
        let agent = try await cluster.reeve("agent", "--name", "damaged", "--data", data)
        #expect(agent.status == 3 && agent.stderr.contains("damaged or from a newer version"), "\(agent)")
      }
    }
  }
}
