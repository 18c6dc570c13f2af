import Foundation
import Testing

extension ClusterTests.ParallelTests {
  /// `Tests/Integration/drivers` runs the drivers with their real engines.
  @Suite("The example driver") struct DriverConformanceTests {
    private static let root = URL(filePath: #filePath + "/../../..").standardized.path

    @Test func `the example driver has 30 lines, and the manual shows it unchanged`() throws {
      let program = try String(contentsOfFile: "\(Self.root)/Examples/driver/chroot", encoding: .utf8)
      let page = "\(Self.root)/Sources/Manual/programs/drivers.md"
      let isShown = try String(contentsOfFile: page, encoding: .utf8).contains(program)
      #expect(isShown && program.count { $0 == "\n" } <= 30)
    }
  }
}
