import Foundation
import ReeveTestSupport
import Testing

extension ClusterTests.ParallelTests {
  /// `Tests/Integration/api` runs these examples.
  @Suite("Examples of the public API") struct GeneratedClientTests {
    @Test(arguments: [
      ("with_grpc.py", "grpc.md", 30), ("with_openapi.py", "http.md", 30), ("main.go", "grpc.md", 60),
    ])
    func `an example is short, and the manual shows it unchanged`(file: String, page: String, linesMax: Int)
      throws
    {
      let program = try String(contentsOfFile: Repository.file("Examples/api/\(file)").path, encoding: .utf8)
      let folder = Repository.file("Sources/Manual/programs").path
      let isShown = try String(contentsOfFile: "\(folder)/\(page)", encoding: .utf8).contains(program)
      #expect(isShown, "\(page) doesn't show \(file)")
      #expect(program.count { $0 == "\n" } <= linesMax)
    }
  }
}
