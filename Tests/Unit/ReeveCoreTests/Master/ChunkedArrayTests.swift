import ReeveCore
import Testing

@Suite("Chunked arrays") struct ChunkedArrayTests {
  private static func chunked<Element>(_ elements: [Element]) -> ChunkedArray<Element> {
    var array = ChunkedArray<Element>()
    for element in elements { array.append(element) }
    return array
  }

  @Test(arguments: [0, 1, 255, 256, 257, 512, 700])
  func `swaps and removals work as in an array`(keptCount: Int) {
    var reference = Array(0..<700)
    var array = Self.chunked(reference)
    for (i, j) in [(0, 1), (5, 5), (255, 256), (699, 3), (300, 511)] {
      reference.swapAt(i, j)
      array.swapAt(i, j)
    }
    reference.removeLast(700 - keptCount)
    array.removeLast(700 - keptCount)
    reference.append(-1)
    array.append(-1)
    #expect(Array(array) == reference)
    #expect(array == Self.chunked(reference))
  }

  @Test func `a copy keeps its elements`() {
    let original = Self.chunked(Array(0..<600))
    var copy = original
    copy[1] = -1
    copy.swapAt(2, 599)
    copy.removeLast(10)
    #expect(Array(original) == Array(0..<600))
    #expect(Array(copy.prefix(3)) == [0, -1, 599])
  }
}
