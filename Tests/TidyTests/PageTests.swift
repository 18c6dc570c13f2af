import Foundation
import ReeveTestSupport
import Testing

@Suite("Manual: links and language") struct PageTests {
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

  @Test func `every page keeps the limits of plain language`() throws {
    for page in try MarkdownPage.all() {
      let isGuide = ["tutorials/", "guides/", "operators/", "install.md", "quickstart.md"].contains {
        page.pathInManual.hasPrefix($0)
      }
      for missed in Prose(page).missedLimits(isGuide: isGuide) { Issue.record("\(page.path): \(missed)") }
    }
  }

  @Test func `code, tables and headings aren't prose`() {
    let text = """
      # A heading of words

      Run `reeve ps --all` to see [your jobs](a.md): all of them. It ends
      here: Now **read** on.

      ```sh
      $ echo this is code
      ```

      | a table with words |

          indented code with words

      - One item here
      - No sentence
      """
    let sentences = Prose(MarkdownPage(path: "a.md", text: text)).sentences.map { $0.joined(separator: " ") }
    #expect(
      sentences == ["Run X to see your jobs: all of them.", "It ends here:", "Now read on.", "One item here"]
    )
  }

  @Test(arguments: [
    ("See what runs.", "what, who"), ("Then nobody sees it.", "nobody"), ("There it is.", "start with"),
    ("It runs; it ends.", "semicolons"), ("A" + String(repeating: " word", count: 25) + ".", "over 25"),
    (String(repeating: "The task runs on a node. ", count: 100), "you and your"),
  ])
  func `each limit detects its fault`(sentence: String, measure: String) {
    let good = String(repeating: "You can run a task here. ", count: 50)
    #expect(Prose(MarkdownPage(path: "a.md", text: good)).missedLimits(isGuide: true).isEmpty)
    let bad = good + String(repeating: sentence + " ", count: 10)
    let missed = Prose(MarkdownPage(path: "a.md", text: bad)).missedLimits(isGuide: true)
    #expect(missed.count == 1 && missed[0].contains(measure), "\(missed)")
  }
}
