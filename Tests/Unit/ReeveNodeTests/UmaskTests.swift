import ReeveModel
import ReeveNode
import Testing

@Suite struct `The umask of a task` {
  @Test(arguments: [(0o077, "600"), (0, "666")] as [(UInt32, String)])
  func `it applies to new files and to the output file`(umask: UInt32, mode: String) async throws {
    try await TestNode.runWithLimits([]) { node, supervisor, events in
      var request = node.shell(1, "touch new; stat -c %a new log")
      request.umask = umask
      request.outputFiles.stdout = "log"
      supervisor.spawn([request])
      _ = try await events.end(of: 1)
      #expect(node.text("slots/1/work/log") == "\(mode)\n\(mode)\n")
    }
  }
}
