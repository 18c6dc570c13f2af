import Foundation
import ReeveTestSupport
import Testing

extension ClusterTests.ParallelTests {
  /// `Tests/Integration/drivers` runs the drivers with their real engines.
  @Suite("The example driver") struct DriverConformanceTests {
    @Test func `the example driver has 30 lines, and the manual shows it unchanged`() throws {
      let program = try String(
        contentsOfFile: Repository.file("Examples/driver/chroot").path,
        encoding: .utf8
      )
      let page = Repository.file("Sources/Manual/programs/drivers.md").path
      let isShown = try String(contentsOfFile: page, encoding: .utf8).contains(program)
      #expect(isShown && program.count { $0 == "\n" } <= 30)
    }
  }
}
