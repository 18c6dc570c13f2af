import ReeveModel
import Testing

@Suite struct ArrayCounterpartTests {
  private static let lists = ["0-9", "3-5", "1-9:2", "0-8:2", "0-9:3", "4", "0-2,5,7-9", "20-22"]

  @Test(arguments: lists, lists) func `tasks are paired by their indices`(own: String, other: String) throws {
    let own = TaskArray(entry: 0, runs: try TaskArray.parse(own, field: "").runs)
    let other = TaskArray(entry: 0, runs: try TaskArray.parse(other, field: "").runs)
    var paired: [Int?] = []
    while paired.count < own.count {
      let (elements, first) = own.counterparts(of: paired.count..<own.count, in: other)
      try #require(!elements.isEmpty && elements.lowerBound == paired.count)
      paired += (0..<elements.count).map { offset in first.map { $0 + offset } }
    }
    let otherIndices = (0..<other.count).map(other.index)
    #expect(paired == (0..<own.count).map { otherIndices.firstIndex(of: own.index($0)) })
  }
}
