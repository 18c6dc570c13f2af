import Foundation
import ReeveTestSupport
import Testing

/// `Scripts/python-tools` installs only the listed packages, and fails if one of them needs another.
@Suite("Packages from PyPI") struct RequirementTests {
  @Test func `each package has a pinned version`() throws {
    var count = 0
    for top in ["Examples", "Scripts", "Sources/Clients", "Tests"] {
      let folder = Repository.file(top).path
      for name in try FileManager.default.subpathsOfDirectory(atPath: folder) {
        guard name.hasSuffix(".txt"), name.contains("requirements") else { continue }
        let text = try String(contentsOfFile: "\(folder)/\(name)", encoding: .utf8)
        for line in text.split(separator: "\n") where !line.hasPrefix("#") {
          count += 1
          let isPinned = line.wholeMatch(of: /[\w.-]+==\d[\w.]*/) != nil
          #expect(isPinned, "\(top)/\(name): write \(line) as NAME==VERSION")
        }
      }
    }
    #expect(count > 100, "the scan sees only \(count) packages")
  }
}
