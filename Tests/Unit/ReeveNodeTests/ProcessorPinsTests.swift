import ReeveNode
import Testing

@Suite("Processors of pinned tasks") struct ProcessorPinsTests {
  private let pins = ProcessorPins([0, 1, 2, 3], node: "n", cpuMillis: 4_000)

  @Test func `each task gets the processors that the fewest others have`() {
    #expect(pins.choose(for: 2_000, besides: []) == [0, 1])
    #expect(pins.choose(for: 2_000, besides: [[0, 1], []]) == [2, 3])
    #expect(pins.choose(for: 1_000, besides: [[0, 1], [3]]) == [2])
    #expect(pins.choose(for: 1_000, besides: [[0, 1], [3], [2], [0]]) == [1])
  }

  @Test func `only whole CPUs are pinned, and never all of them`() {
    #expect(pins.choose(for: 500, besides: []) == [])
    #expect(pins.choose(for: 1_500, besides: []) == [])
    #expect(pins.choose(for: 0, besides: []) == [])
    #expect(pins.choose(for: 4_000, besides: []) == [])
    #expect(ProcessorPins([], node: "n", cpuMillis: 0).choose(for: 1_000, besides: []) == [])
  }

  @Test func `numbered nodes on one machine begin with different processors`() {
    let first = (0..<3).map { node in
      ProcessorPins([0, 1, 4, 5], node: "node-\(node)", cpuMillis: 2_000).choose(for: 2_000, besides: [])
    }
    #expect(first == [[0, 1], [4, 5], [0, 1]])
  }

  @Test func `a resized task that is no longer pinned may use all processors`() {
    #expect(pins.change(from: [1], to: [1, 2]) == [1, 2])
    #expect(pins.change(from: [1], to: []) == [0, 1, 2, 3])
    #expect(pins.change(from: [], to: []) == [])
  }
}
