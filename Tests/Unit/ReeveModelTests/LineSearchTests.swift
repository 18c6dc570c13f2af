import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Search for the last lines") struct LineSearchTests {
  /// Searches a text of which a part was discarded, as `OutputLog.read` returns it.
  private func start(ofLast lines: Int, in text: [UInt8], without gap: Range<Int> = 0..<0) -> Int {
    var search = LineSearch(lines: lines, size: UInt64(text.count))
    while let range = search.next {
      let from = gap.contains(Int(range.lowerBound)) ? gap.upperBound : Int(range.lowerBound)
      let end = min(from + range.count, from < gap.lowerBound ? gap.lowerBound : text.count)
      search.scan(at: Array(text[from..<end]), from: UInt64(from))
    }
    return Int(search.start)
  }

  @Test(arguments: ["a\nbb\n\nccc\n", "a\nbb\n\nccc", "\n", "x", ""])
  func `it finds the beginning of each line`(text: String) {
    let bytes = Array(text.utf8)
    let ends = bytes.indices.filter { bytes[$0] == UInt8(ascii: "\n") && $0 + 1 < bytes.count }
    let starts = ([0] + ends.map { $0 + 1 }).reversed()
    for (lines, expected) in zip(1..., starts) { #expect(start(ofLast: lines, in: bytes) == expected) }
    #expect(start(ofLast: 100, in: bytes) == 0)
  }

  @Test(.slow) func `long output is searched in parts, and discarded parts are skipped`() {
    let line = Array("0123456789abcde\n".utf8)
    let text = Array(repeatElement(line, count: 40_000).joined())
    #expect(start(ofLast: 30_000, in: text) == 10_000 * line.count)
    let gap = 100_000..<500_000
    #expect(start(ofLast: 5_000, in: text, without: gap) == 35_000 * line.count)
    #expect(start(ofLast: 30_000, in: text, without: gap) == 0)
  }
}
