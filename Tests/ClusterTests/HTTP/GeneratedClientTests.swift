import Foundation
import Testing

extension ClusterTests.ParallelTests {
  /// Runs the parts of `Tests/Integration/api/run`, which use the public API as other people's programs do.
  @Suite("Public API from outside", .timeLimit(.minutes(10))) struct GeneratedClientTests {
    private static let root = URL(filePath: #filePath + "/../../../..").standardized.path

    /// - Returns: The output of the part's example.
    private func run(_ part: String, on cluster: TemporaryCluster) async throws -> String {
      let ended = try await cluster.shell(
        "'\(Self.root)/Tests/Integration/api/run' \(part)",
        within: .seconds(500)
      )
      #expect(ended.status == 0, "\(part): \(ended.stderr.suffix(8_000))")
      return ended.stdout
    }

    private func expectWorkflow(_ part: String, on cluster: TemporaryCluster) async throws {
      let output = try await run(part, on: cluster)
      #expect(output.hasSuffix("4 completed, 1 failed\ncheck.3: checking 3\n"), "\(part): \(output)")
    }

    @Test func `generated clients run a job, and wrong requests name their field`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        _ = try await run("http", on: cluster)
        try await expectWorkflow("grpc", on: cluster)
        try await expectWorkflow("openapi", on: cluster)
      }
    }

    /// `Scripts/test --all` installs Go and sets the variable.
    @Test(.enabled(if: ProcessInfo.processInfo.environment["REEVE_TEST_GO"] != nil))
    func `a generated Go client runs a job`() async throws {
      try await TemporaryCluster.run(nodes: 1) { try await expectWorkflow("go", on: $0) }
    }

    @Test func `the comparison with the last release finds each kind of breaking change`() async throws {
      try await TemporaryCluster.prepare { _ = try await run("compatibility", on: $0) }
    }

    @Test(arguments: [
      ("with_grpc.py", "grpc-python.md", 30), ("with_openapi.py", "http.md", 30), ("main.go", "go.md", 60),
    ])
    func `an example is short, and the manual shows it unchanged`(file: String, page: String, linesMax: Int)
      throws
    {
      let program = try String(contentsOfFile: "\(Self.root)/Examples/api/\(file)", encoding: .utf8)
      let folder = "\(Self.root)/Sources/Manual/programs"
      let isShown = try String(contentsOfFile: "\(folder)/\(page)", encoding: .utf8).contains(program)
      #expect(isShown, "\(page) doesn't show \(file)")
      #expect(program.count { $0 == "\n" } <= linesMax)
    }
  }
}
