import ReeveCloud
import Testing

@Suite("XML") struct XMLTreeTests {
  @Test func `a tree has the texts of its elements, with entities replaced`() throws {
    let text = #"  <?xml version="1.0"?><a xmlns="x"><b><c>1 &amp; ü</c></b><b><c>2</c></b><d/></a>"#
    let tree = try XMLTree(parsing: Array(text.utf8))
    #expect(tree.all("b").map { $0.text("c") } == ["1 & ü", "2"])
    #expect(tree.text("d") == "" && tree.text("b", "x") == nil && tree.first(named: "c")?.text == "1 & ü")
  }

  @Test func `a malformed or deep document is an error`() async throws {
    let deep = String(repeating: "<a>", count: 999) + String(repeating: "</a>", count: 999)
    for text in ["", "{}", "<a><b></a>", "<a>", deep] {
      #expect(try await failure { _ = try XMLTree(parsing: Array(text.utf8)) }.cause == .corrupt)
    }
  }
}
