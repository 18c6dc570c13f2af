import Foundation
import ReeveSimulation
import ReeveTestSupport
import Testing

/// Tests the checkers, because a checker without findings may check nothing.
///
/// The search for each bug begins at the seed that found it last. A change of the simulator or of a core can give that seed
/// another world, and then the search continues. With `REEVE_RECORD=1`, the test records the new seeds.
@Suite("Simulator: planted bugs", .optimised) struct PlantedBugTests {
  private static let file = Repository.file("Tests/Unit/ReeveSimulationTests/PlantedBugSeeds.json")

  @Test(.enabled(if: SimulationTests.isFull, "it needs at least 900 seeds"))
  func `each planted bug is found`() throws {
    let recordedSeeds = try JSONDecoder().decode([String: UInt64].self, from: Data(contentsOf: Self.file))
    var seeds: [String: UInt64] = [:]
    for bug in PlantedBug.allCases {
      let first = recordedSeeds[bug.rawValue] ?? 1
      let count = seedsUntilFound(bug, from: first, atMost: 1_000)
      #expect(count != nil, "\(bug) from seed \(first)")
      seeds[bug.rawValue] = count.map { first + UInt64($0 - 1) }
    }
    guard ProcessInfo.processInfo.environment["REEVE_RECORD"] == "1" else { return }
    let encoder = JSONEncoder()
    encoder.outputFormatting = [.prettyPrinted, .sortedKeys]
    try (encoder.encode(seeds) + Data("\n".utf8)).write(to: Self.file)
  }
}
