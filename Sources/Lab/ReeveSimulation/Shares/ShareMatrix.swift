package import ReeveModel

/// The results of some cells of `ShareCell.matrix`.
package struct ShareMatrix: Sendable {
  package private(set) var rows: [(number: Int, result: ShareResult)] = []

  /// One seed can move a gap by several points, so a cell is judged by the mean of this many.
  private static let seedCount: UInt64 = 3

  /// Runs the cells with `seed` and the next seeds. `selection` is `all`, or numbers with commas.
  package init(running selection: String, seed: UInt64 = 1) throws(Refusal) {
    for number in try Self.numbers(in: selection) {
      let cell = ShareCell.matrix[number - 1]
      let results = try (0..<Self.seedCount).map { offset throws(Refusal) in
        ShareResult(of: cell, on: try cell.run(seed: seed &+ offset))
      }
      rows.append((number, ShareResult(of: cell, meanOf: results)))
    }
  }

  package static func numbers(in selection: String) throws(Refusal) -> [Int] {
    let numbers = 1...ShareCell.matrix.count
    guard selection != "all" else { return Array(numbers) }
    return try selection.split(separator: ",", omittingEmptySubsequences: false).map { word throws(Refusal) in
      if let number = Int(word), numbers.contains(number) { return number }
      throw Refusal(
        .invalid,
        field: "shares",
        "unknown cell \(String(word).quoted)",
        hint: "use all, or numbers from 1 to \(numbers.upperBound) such as 3,7"
      )
    }
  }

  /// A table with a header and one line per cell. Shares are percentages, and the ideal follows a slash.
  package var lines: [String] {
    let header = [
      "CELL", "USERS", "GAP", "CPUS", "GPUS", "ONE RACK", "LOST", "MISSES", "SHARES", "WAITS", "TRAITS",
    ]
    let table =
      [header] + rows.map { ["\($0.number)"] + Self.columns(of: $0.result).map { $0.isEmpty ? "-" : $0 } }
    let widths = header.indices.map { column in table.map { $0[column].count }.max() ?? 0 }
    return table.map { row in
      let padded = zip(row.dropLast(), widths).map { $0 + String(repeating: " ", count: $1 - $0.count) }
      return (padded + row.suffix(1)).joined(separator: "  ")
    }
  }

  private static func columns(of result: ShareResult) -> [String] {
    func percent(_ share: Double) -> String { Amounts.decimal(100 * share, whole: true) }
    func tenths(_ value: Double) -> String { Amounts.decimal(value, whole: false) }
    let cell = result.cell
    let groups = result.cell.groups
    let shares = groups.map { group in
      if cell.traits.contains(.log) {
        return "\(percent(result.shares.sum(at: group)))/\(percent(result.idealShares.sum(at: group)))"
      }
      let shares = group.map { result.shares[$0] }
      let least = percent(shares.min() ?? 0)
      let most = percent(shares.max() ?? 0)
      return "\(least)\(least == most ? "" : "-" + most)/\(percent(result.idealShares[group[0]]))"
    }
    let waits = groups.map { Amounts.decimal($0.map { result.longestWaits[$0] }.max() ?? 0, whole: true) }
    return [
      groups.map { "\($0.count > 1 ? "\($0.count)*" : "")\(cell.users[$0[0]].request.name)" }.joined(
        separator: " "
      ),
      tenths(100 * result.largestGap),
      "\(percent(result.cpuUse.actual))/\(percent(result.cpuUse.ideal))",
      result.gpuUse.map { "\(percent($0.actual))/\(percent($0.ideal))" } ?? "",
      result.gangs.map { "\(percent($0.inOneRack)) (\(tenths($0.meanRacks)))" } ?? "",
      tenths(100 * result.lostWork), result.misses.joined(separator: ","),
      shares.joined(separator: " "), waits.joined(separator: " "),
      cell.traits.map(\.rawValue).joined(separator: ","),
    ]
  }
}
