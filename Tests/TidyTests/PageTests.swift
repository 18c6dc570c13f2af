import Foundation
import ReeveTestSupport
import Testing

@Suite("Manual: links") struct PageTests {
  @Test func `every link leads to an existing file and heading`() throws {
    let pages = try MarkdownPage.all()
    let anchors = Dictionary(uniqueKeysWithValues: pages.map { ($0.path, $0.anchors) })
    for page in pages {
      for link in page.links {
        let exists = FileManager.default.fileExists(atPath: Repository.file(link.path).path)
        #expect(exists, "\(page.path): \(link.path) not found")
        guard exists, let anchor = link.anchor else { continue }
        let hasHeading = anchors[link.path]?.contains(anchor) ?? false
        #expect(hasHeading, "\(page.path): \(link.path) has no heading #\(anchor)")
      }
    }
  }

  /// `Scripts/docs` builds the navigation from the index.
  @Test func `the index links every page of the manual`() throws {
    let pages = try MarkdownPage.manual()
    let index = try #require(pages.first { $0.pathInManual == "index.md" })
    let linked = Set(index.links.map(\.path) + [index.path])
    let missing = pages.filter { !linked.contains($0.path) }.map(\.pathInManual)
    #expect(missing.isEmpty)
  }
}
