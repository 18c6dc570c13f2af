import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Run-length map") struct RunLengthMapTests {
  /// Creates random ranges in ascending order, without overlaps.
  private static func ranges(_ dice: inout SeededRandom, below end: Int) -> [Range<Int>] {
    var ranges: [Range<Int>] = []
    var index = Int.random(in: 0..<end, using: &dice)
    for _ in 0..<Int.random(in: 1...4, using: &dice) {
      let start = index + Int.random(in: 0...3, using: &dice)
      guard start < end else { break }
      ranges.append(start..<min(end, start + Int.random(in: 1...9, using: &dice)))
      index = ranges[ranges.count - 1].upperBound
    }
    return ranges.isEmpty ? [0..<1] : ranges
  }

  @Test(.slow, arguments: 0..<20)
  func `each index has the value set last, and runs are maximal and ascending`(_ seed: UInt64) throws {
    var dice = SeededRandom(seed)
    let end = 60
    var map = RunLengthMap<Int>()
    var plain = [Int?](repeating: nil, count: end)
    for _ in 0..<200 {
      let value = Bool.random(using: &dice) ? Int.random(in: 0...2, using: &dice) : nil
      let ranges = Self.ranges(&dice, below: end)
      map.set(ranges, to: value)
      for range in ranges { for index in range { plain[index] = value } }
      #expect((0..<end).map { map[$0] } == plain)
      #expect(RunLengthMap(map.runs, end: end) == map)
      for (a, b) in zip(map.runs, map.runs.dropFirst()) {
        #expect(a.indices.upperBound < b.indices.lowerBound || a.value != b.value)
      }
    }
    var index = 0
    while index < end {
      let run = map.run(in: index..<end)
      #expect(run.indices.lowerBound == index && run.indices.allSatisfy { plain[$0] == run.value })
      index = run.indices.upperBound
    }
  }

  @Test func `invalid runs are refused`() {
    let run = RunLengthMap<Int>.ValueRun(first: 2, count: 3, 7)
    #expect(RunLengthMap([run], end: 5) != nil)
    #expect(RunLengthMap([run], end: 4) == nil)
    #expect(RunLengthMap([run, run], end: 9) == nil)
    #expect(RunLengthMap([RunLengthMap<Int>.ValueRun(first: 2, count: 0, 7)], end: 9) == nil)
    #expect(RunLengthMap([RunLengthMap<Int>.ValueRun(first: .max, count: .max, 7)], end: 9) == nil)
  }

  @Test(.optimised) func `a hundred thousand scattered changes take less than 5 s`() {
    var map = RunLengthMap<Int>()
    let odd = stride(from: 1, to: 200_000, by: 2).map { $0..<$0 + 1 }
    let time = cpuTime {
      map.set(odd, to: 1)
      map.set(odd, to: nil)
      for range in odd { map.set([range], to: 2) }
    }
    #expect(map.runs.count == 100_000 && time < .seconds(5))
  }
}
