import ArgumentParser
import ReeveAgent
import ReeveModel

/// Options for custom resources of this process's nodes.
struct UnitOptions: ParsableArguments {
  @Option(
    name: .customLong("resource"),
    help: ArgumentHelp(
      "Custom resource of each node, such as licence=2 (repeatable)",
      discussion: """
        Resources can have IDs, as in port=[20000-20099]. Agents find GPUs by themselves, and gpu=0 offers \
        none.
        """,
      valueName: "name=count"
    )
  )
  var texts: [String] = []

  /// The value for a node without GPUs on a machine that has some.
  private static let noGPUs = "gpu=0"

  /// The values about GPUs. Empty: a node offers those of its machine.
  private var gpuValues: [String] { texts.filter { $0.hasPrefix("gpu=") } }

  /// The options for another process of this program.
  var arguments: [String] { texts.flatMap { ["--resource", $0] } }

  /// The options for the agent of one of several nodes on this machine.
  ///
  /// The nodes share the machine's ports and GPUs, so each gets its own part of them.
  func arguments(ofNode node: Int, of nodes: Int) throws -> [String] {
    func part(of unit: CustomResourceAmount) -> String? {
      let nodeUnitIDs = unit.ids.indices.filter { $0 % nodes == node }.map { unit.ids[$0] }
      return nodeUnitIDs.isEmpty ? nil : CustomResourceAmount(unit.name, ids: nodeUnitIDs).text
    }
    var values = try units().compactMap { unit in
      unit.name == "port" && !unit.ids.isEmpty ? part(of: unit) : unit.text
    }
    if gpuValues == [Self.noGPUs] {
      values.append(Self.noGPUs)
    } else if gpuValues.isEmpty, nodes > 1, let discoveredGPUs = discoverGPUs() {
      values.append(part(of: discoveredGPUs) ?? Self.noGPUs)
    }
    return values.flatMap { ["--resource", $0] }
  }

  /// The given custom resources, sorted by name.
  func units() throws -> [CustomResourceAmount] {
    try Self.units(gpuValues == [Self.noGPUs] ? texts.filter { $0 != Self.noGPUs } : texts)
  }

  /// The custom resources of a node on this machine, sorted by name. It has the GPUs that are found, unless
  /// the options say otherwise.
  func unitsOfMachine() throws -> [CustomResourceAmount] {
    var units = try units()
    if let gpus = units[CustomResourceAmount.gpuName], gpus.ids.isEmpty {
      units.setGPUs(try numberGPUs(count: Int(gpus.count)))
      try units.validate(field: "--resource")
    }
    guard gpuValues.isEmpty, let discoveredGPUs = discoverGPUs() else { return units }
    return (units + [discoveredGPUs]).inOrder
  }

  /// Parses values of `--resource`, and sorts them by name.
  static func units(_ texts: [String], isRequest: Bool = false) throws -> [CustomResourceAmount] {
    let units = try texts.map { text throws(Refusal) in
      try CustomResourceAmount(parsing: text, field: "--resource")
    }
    .inOrder
    try units.validate(field: "--resource", isRequest: isRequest)
    return units
  }
}
