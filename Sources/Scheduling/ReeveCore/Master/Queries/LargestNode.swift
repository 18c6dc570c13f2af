import ReeveModel

/// The largest amount of each resource on any node, for error messages.
struct LargestNode {
  private let largestAmounts: Resources

  init(of nodes: [Resources]) {
    largestAmounts = nodes.reduce(.zero) { $0.maximum($1) }
  }

  /// Explains why a request fits on no node.
  /// - Parameters:
  ///   - requested: the requested resources, which exceed each node.
  ///   - constraints: the constraints that the nodes meet.
  ///   - field: the field of the request.
  /// - Returns: a refusal that names the largest possible amount.
  func refusal(of requested: Resources, on constraints: [AttributeConstraint], field: String) -> Refusal {
    let node = constraints.isEmpty ? "node" : "node with \(constraints.words)"
    let amounts = zip(Self.texts(of: requested, .up), Self.texts(of: largestAmounts, .down))
    let exceeds = [
      requested.cpuMillis > largestAmounts.cpuMillis, requested.memory > largestAmounts.memory,
      requested.disk > largestAmounts.disk,
    ]
    for ((amount, limit), isTooMuch) in zip(amounts, exceeds) where isTooMuch {
      return Refusal(
        .exceedsLargestNode,
        field: "\(field).\(amount.name)",
        "requested \(amount.words), but the largest \(node) has \(limit.value)",
        hint: "request at most \(limit.value), or list the nodes with `reeve nodes`"
      )
    }
    let requestText = Self.texts(of: requested, .up).map(\.words).joined(separator: ", ")
    return Refusal(
      .exceedsLargestNode,
      field: field,
      "no \(node) has all of these together: \(requestText)",
      hint: "list the nodes with `reeve nodes`"
    )
  }

  /// Requests are rounded up and limits down, so that the message stays true.
  private static func texts(of resources: Resources, _ rule: FloatingPointRoundingRule)
    -> [(name: String, value: String, words: String)]
  {
    let memory = Quantity.text(bytes: resources.memory, rounding: rule)
    let disk = Quantity.text(bytes: resources.disk, rounding: rule)
    return [
      ("cpus", Quantity.text(cpuMillis: resources.cpuMillis), Quantity.words(cpuMillis: resources.cpuMillis)),
      ("memory", memory, "\(memory) of memory"), ("disk", disk, "\(disk) of disk"),
    ]
  }
}
