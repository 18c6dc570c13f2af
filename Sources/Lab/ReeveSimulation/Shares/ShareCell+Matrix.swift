import ReeveModel

extension ShareCell {
  /// All cells. Their numbers begin at 1.
  package static let matrix: [ShareCell] = pairwise + selected + large

  /// A covering array: any two values of two factors meet in a cell.
  ///
  /// Fewer than half of the cells have short tasks, because these take most of the time.
  package static let pairwise: [ShareCell] = [
    ShareCell(10, [.cpu, .cpu], [.short, .mixed, .limits, .weights]),
    ShareCell(2, [.cpu, .node], [.mixed, .unequal, .limits, .racks, .weights]),
    ShareCell(3, [.cpu, .node], [.unequal, .limits]),
    ShareCell(2, [.cpu, .gang], [.unequal, .racks]),
    ShareCell(10, [.cpu, .gang], [.mixed, .limits]),
    ShareCell(2, [.node, .cpu], [.short, .limits, .weights]),
    ShareCell(3, [.node, .cpu], [.short, .mixed, .racks, .weights]),
    ShareCell(10, [.node, .node], [.short, .frameworks, .limits, .racks]),
    ShareCell(3, [.node, .gang], [.frameworks, .unequal, .limits, .racks]),
    ShareCell(10, [.node, .gang], [.short, .racks]),
    ShareCell(2, [.gang, .cpu], [.limits, .racks]),
    ShareCell(10, [.gang, .cpu], [.short, .unequal]),
    ShareCell(10, [.gang, .cpu], [.short, .frameworks, .unequal, .racks, .weights]),
    ShareCell(3, [.gang, .node], [.short, .mixed, .racks]),
    ShareCell(10, [.gang, .node], [.short, .weights]),
    ShareCell(2, [.gang, .gang], [.frameworks, .limits, .weights]),
    ShareCell(2, [.cpu, .gpu], [.unequal]),
    ShareCell(3, [.cpu, .gpu], [.frameworks, .racks, .weights]),
    ShareCell(2, [.cpu, .gpuGang], [.frameworks]),
    ShareCell(2, [.node, .gpu], [.mixed, .unequal]),
    ShareCell(3, [.node, .gpuGang], [.unequal, .weights]),
    ShareCell(3, [.gang, .gpu], [.mixed, .unequal, .limits, .racks, .weights]),
    ShareCell(10, [.gang, .gpuGang], [.mixed, .unequal, .racks]),
    ShareCell(3, [.gpu, .cpu], [.frameworks]),
    ShareCell(3, [.gpu, .node], [.unequal, .limits, .weights]),
    ShareCell(2, [.gpu, .gang], [.mixed, .unequal]),
    ShareCell(10, [.gpu, .gpu], [.frameworks, .limits, .racks]),
    ShareCell(10, [.gpu, .gpuGang], [.short, .unequal, .limits, .racks, .weights]),
    ShareCell(2, [.gpuGang, .cpu], [.mixed, .limits, .racks]),
    ShareCell(10, [.gpuGang, .cpu], [.frameworks, .unequal, .weights]),
    ShareCell(2, [.gpuGang, .node], [.frameworks, .unequal, .racks]),
    ShareCell(3, [.gpuGang, .gang], [.unequal, .limits, .racks, .weights]),
    ShareCell(10, [.gpuGang, .gpu], [.short, .weights]),
    ShareCell(3, [.gpuGang, .gpuGang], [.mixed, .limits]),
  ]

  /// Cases that once were unfair, and those that the factors don't cover.
  private static let selected: [ShareCell] = [
    ShareCell(
      4,
      [.cpu, Request("2cpus", cpus: 2), Request("node", cpus: 8), Request("gang", cpus: 8, nodes: 3)],
      [.limits, .racks],
      on: NodeBlueprint(cpus: 8) * 24,
      seconds: 700,
      turnovers: 12
    ),
    ShareCell(
      4,
      [.gpu, .cpu, .cpu, .cpu],
      [.unequal, .limits],
      on: NodeBlueprint(cpus: 8) * 2 + NodeBlueprint(cpus: 8, gpus: 4) * 2,
      seconds: 3
    ),
    ShareCell(
      2,
      [Request("2cpus", cpus: 2), Request("half", cpus: 4, nodes: 2)],
      [.short, .limits],
      on: NodeBlueprint(cpus: 4) * 4,
      seconds: 6,
      turnovers: 50
    ),
    ShareCell(
      2,
      [Request("2cpus", cpus: 2), Request("all", cpus: 4, nodes: 4)],
      [.short],
      on: NodeBlueprint(cpus: 4) * 4,
      seconds: 6,
      turnovers: 50
    ),
    ShareCell(2, [.cpu, .cpu], [.short], on: NodeBlueprint(cpus: 4) * 4, seconds: 10),
    ShareCell(
      2,
      [Request("2cpus", cpus: 2), Request("memory", memoryGiB: 8)],
      [.racks],
      on: NodeBlueprint(cpus: 8) * 8,
      seconds: 20
    ),
    ShareCell(3, [.cpu, .node], [.frameworks, .roles, .racks, .weights], seconds: 20),
    ShareCell(3, [.cpu, .node], [.both, .limits], seconds: 20),
    // No schedule reaches the ideal, because a task on a whole node leaves its GPUs idle.
    ShareCell(2, [.gpu, .node], [.limits]),
  ]

  /// Cells in which the master paces its rounds, samples nodes and skips lanes.
  private static let large = [
    ShareCell(logWith: .node), ShareCell(logWith: .gpus), ShareCell(logWith: .gang),
  ]
}
