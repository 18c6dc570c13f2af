import ReeveModel
import Testing

@Suite("Quoting") struct QuotingTests {
  @Test(
    arguments: [
      ("a/b-1.txt", "a/b-1.txt"), ("--lr=0.1", "--lr=0.1"), ("", "''"), ("a b", "'a b'"), ("$x", "'$x'"),
      ("it's", #"'it'\''s'"#),
    ]
  )
  func `a word is quoted for a shell only if necessary`(text: String, quoted: String) {
    #expect(text.shellWord == quoted)
  }
}
