import ReeveModel
import Testing

@Suite("Nearest known word") struct NearestTests {
  let known = [
    "command", "cpus", "memory", "disk", "time", "priority", "env", "after", "directory", "grace", "id",
  ]

  @Test(
    arguments: [
      ("memroy", "memory"), ("Memory", "memory"), ("cpu", "cpus"), ("comand", "command"), ("prio", nil),
      ("environment", nil), ("dsik", "disk"), ("afters", "after"), ("x", nil), ("", nil),
      ("directroy", "directory"),
      ("commando", "command"), ("memory", "memory"), ("if", "id"),
    ] as [(String, String?)]
  )
  func `one wrong letter in three is corrected, a different word is not`(word: String, meant: String?) {
    #expect(nearest(to: word, among: known) == meant)
  }

  @Test func `the nearest word wins, or the first of several equally near ones`() {
    #expect(nearest(to: "tile-11", among: ["tile-1", "tile-12", "tile-10"]) == "tile-1")
    #expect(nearest(to: "abcdef", among: ["abcxyf", "abcdeg"]) == "abcdeg")
  }

  @Test func `the suggestion is a question, or nil if no word is near`() {
    #expect(suggestion(for: "memroy", among: known) == #"did you mean "memory"?"#)
    #expect(suggestion(for: "colour", among: known) == nil)
  }

  @Test func `quoting escapes control characters and shortens long texts`() {
    #expect("a\u{1b}[2J".quoted == #""a\u{1B}[2J""#)
    #expect("größe 1".quoted == "\"größe 1\"")
    #expect(String(repeating: "x", count: 100).quoted.count == 63)
  }
}
