import ReeveModel
import ReeveSimulation
import ReeveTestSupport
import Testing

/// Checks the judge, and a few cells. The suite `quality` runs all cells.
@Suite("The matrix of shares") struct ShareMatrixTests {
  @Test(.slow, arguments: [2, 3, 21, 37]) func `a cell meets all targets`(number: Int) throws {
    let matrix = try ShareMatrix(running: "\(number)")
    #expect(matrix.rows.map(\.result.misses) == [[]], "\(matrix.lines)")
  }

  /// With a claim for each user that binds all others, users of whole nodes lose a sixth of their share.
  @Test(.slow, .optimised) func `200 users of a busy master get their shares`() throws {
    let cell = ShareCell.matrix[43]
    #expect(ShareResult(of: cell, on: try cell.run(seed: 1)).misses.isEmpty)
  }

  /// One task is 3 points of this cell. One of its seeds packs a task less, so the mean has a gap of 5.2.
  @Test(.slow) func `users of CPUs and of memory come close to their shares`() throws {
    let result = try #require(try ShareMatrix(running: "40").rows.first).result
    #expect(result.largestGap < 0.055)
    #expect(result.misses.allSatisfy { $0 == "shares" })
  }

  /// With run times as weights, the cores act like a scheduler that gives each user the same number of starts.
  @Test(.slow) func `a planted bug that favours long tasks is found`() throws {
    let cell = ShareCell.matrix[38]
    var planted = cell
    for i in cell.users.indices { planted.users[i].weight = cell.users[i].meanRunTime.seconds }
    let result = ShareResult(of: cell, on: try planted.run())
    #expect(result.misses == ["shares"] && result.shares[1] > 0.75, "\(result.shares)")
  }

  @Test(.slow, .optimised) func `a planted bug that favours the first 50 of 200 users is found`() throws {
    let cell = ShareCell.matrix[43]
    var planted = cell
    for i in 0..<50 { planted.users[i].weight = 2 }
    let result = ShareResult(of: cell, on: try planted.run())
    #expect(result.misses.contains("shares") && result.largestGap > 0.1, "\(result.largestGap)")
  }

  @Test(.slow) func `a cell is judged by the mean of three seeds`() throws {
    let cell = ShareCell.matrix[36]
    let gaps = try [2, 3, 4].map { ShareResult(of: cell, on: try cell.run(seed: $0)).largestGap }
    #expect(Set(gaps).count == 3)
    #expect(try ShareMatrix(running: "37", seed: 2).rows.map(\.result.largestGap) == [gaps.reduce(0, +) / 3])
  }

  @Test func `any two values of two factors meet in a cell`() {
    let factors: [[ShareCell.Trait]] = [
      [.frameworks, .mixed], [.short], [.unequal], [.limits], [.racks], [.weights],
    ]
    let rows = ShareCell.pairwise.map { cell -> [String] in
      let traits = factors.map { $0.first(where: cell.traits.contains)?.rawValue ?? "" }
      return ["\(cell.users.count)"] + cell.requests.map(\.name) + traits
    }
    let valueCounts = [3, 5, 5] + factors.map { $0.count + 1 }
    for a in valueCounts.indices {
      for b in 0..<a {
        let pairs = Set(rows.map { [$0[a], $0[b]] })
        #expect(pairs.count == valueCounts[a] * valueCounts[b], "factors \(a) and \(b)")
      }
    }
  }

  private func percentages(_ needs: [IdealShares.Fractions], weights: [Double]) -> [Int] {
    IdealShares.divide(needs: needs.map { $0 / 18 }, weights: weights, gpuNodes: [0.5, 0.5, 1])
      .map { Int(($0.max() * 100).rounded()) }
  }

  @Test func `the reference gives the shares of the DRF paper`() {
    #expect(percentages([[2, 4, 0], [6, 1, 0]], weights: [1, 1]) == [67, 67])
  }

  @Test func `the reference follows weights, and hands out unused resources`() {
    #expect(percentages([[1, 0, 0], [4, 0, 0], [0, 1, 0]], weights: [1, 3, 1]) == [25, 75, 100])
  }

  @Test func `the reference divides the GPUs first`() {
    #expect(percentages([[1, 0, 4], [2, 0, 8], [1, 0, 0]], weights: [1, 3, 100]) == [25, 75, 75])
  }
}
