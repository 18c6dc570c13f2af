import Foundation
import Testing

extension ClusterTests.ParallelTests {
  /// Runs `Tests/Integration/drivers/run`, which starts the real engine and a cluster in namespaces of their own.
  @Suite("Drivers with real engines", .timeLimit(.minutes(15))) struct DriverConformanceTests {
    private static let root = URL(filePath: #filePath + "/../../..").standardized.path
    /// The exit code of the script if this machine can't run the engine.
    private static let notRun: Int32 = 77

    private func run(_ arguments: String) async throws {
      try await TemporaryCluster.prepare { cluster in
        let script = "'\(Self.root)/Tests/Integration/drivers/run' \(arguments)"
        let ended = try await cluster.shell(script, within: .seconds(840))
        if ended.status == Self.notRun { return print(ended.stderr) }
        #expect(ended.status == 0, "\(ended.stderr.suffix(12_000))")
      }
    }

    @Test(arguments: ["bubblewrap", "charliecloud", "apptainer", "docker", "podman", "example"])
    func `a driver passes the conformance suite`(driver: String) async throws {
      // `Scripts/test --all` sets the variable.
      let option = ProcessInfo.processInfo.environment["REEVE_TEST_MANY_CONTAINERS"] == nil ? "" : "--all"
      try await run("\(option) \(driver)")
    }

    @Test(arguments: ["docker", "podman"])
    func `a driver of root withstands hostile users and restarts of its engine`(driver: String) async throws {
      try await run("--engine \(driver)")
    }

    @Test func `the example driver has 30 lines, and the manual shows it unchanged`() throws {
      let program = try String(contentsOfFile: "\(Self.root)/Examples/driver/chroot", encoding: .utf8)
      let page = "\(Self.root)/Sources/Manual/programs/drivers.md"
      let isShown = try String(contentsOfFile: page, encoding: .utf8).contains(program)
      #expect(isShown && program.count { $0 == "\n" } <= 30)
    }
  }
}
