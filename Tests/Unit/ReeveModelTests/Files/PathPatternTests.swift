import Glibc
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Path patterns") struct PathPatternTests {
  @Test(.slow) func `a pattern matches the same paths as in the C library, which finds the outputs`() {
    func texts(_ parts: [String]) -> [String] {
      (0..<3).reduce([""]) { starts, _ in [""] + starts.flatMap { start in parts.map { start + $0 } } }
    }
    let paths = texts(["a", "c", ".", "/", "["])
    // After `*?`, glibc wrongly treats a dot as the start of a name.
    for text in texts(["a", ".", "/", "*", "?", "[a-b]", "[!a]", "[[]"]) where !text.contains("*?[") {
      let expected = paths.filter { fnmatch(text, $0, FNM_PATHNAME | FNM_PERIOD) == 0 }
      var budget = WorkBudget()
      let matches = paths.filter { PathPattern(text).matches($0, &budget) }
      #expect(matches == expected, "\(text)")
    }
  }
}
