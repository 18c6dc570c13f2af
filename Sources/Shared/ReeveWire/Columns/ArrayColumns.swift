import ReeveModel
import SwiftProtobuf

extension Reeve_V1_TaskArray {
  init(_ array: TaskArray) {
    self.init()
    entry = array.entry
    firsts = array.runs.map(\.first)
    steps = array.runs.map(\.step)
    counts = array.runs.map(\.count)
    parallel = array.parallel
    if !array.values.isEmpty { values = Reeve_V1_PackedStrings(array.values) }
    for axis in array.grid?.axes ?? [] {
      grid.append(
        .with {
          $0.name = axis.name
          $0.values = Reeve_V1_PackedStrings(axis.values)
        }
      )
    }
  }

  var estimatedBytes: Int {
    func bytes(of texts: Reeve_V1_PackedStrings) -> Int { 64 + texts.data.count + 4 * texts.ends.count }
    return grid.reduce(12 * firsts.count + bytes(of: values)) {
      $0 + $1.name.utf8.count + bytes(of: $1.values)
    }
  }
}

extension TaskArray {
  /// Checks only lengths and the grid. The model rejects steps and counts of 0, and sums that overflow.
  init(wire: Reeve_V1_TaskArray) throws(WireError) {
    let firsts = wire.firsts
    let steps = wire.steps
    let counts = wire.counts
    try check("steps", length: steps.count, is: firsts.count)
    try check("counts", length: counts.count, is: firsts.count)
    self.init(
      entry: wire.entry,
      runs: firsts.indices.map { IndexRun(first: firsts[$0], step: steps[$0], count: counts[$0]) },
      parallel: wire.parallel,
      values: try PackedStrings("values", wire: wire.values)
    )
    guard !wire.grid.isEmpty else { return }
    var axes: [Grid.Axis] = []
    for axis in wire.grid { axes.append(Grid.Axis(axis.name, try PackedStrings("grid", wire: axis.values))) }
    do throws(Refusal) { grid = try Grid(axes, field: "grid") } catch {
      throw WireError("grid", error.message)
    }
  }
}
