package import ReeveModel

/// The parts of a node that one task occupies, in the form that placement compares.
package struct TaskNeeds: Hashable, Sendable {
  package var resources: Resources
  /// Thousandths of a GPU: a fraction of one device, or a multiple of 1,000.
  package private(set) var gpuMillis: Int64 = 0
  /// Custom resources besides GPUs.
  package private(set) var units: [CustomResourceAmount] = []
  /// The anti-affinity name. Empty: none.
  package private(set) var group = ""
  package private(set) var isExclusive = false
  /// Whether the task needs more than CPU, memory, disk and GPUs. Few tasks do.
  private(set) var hasOtherExtras = false

  package init(_ resources: Resources) { self.resources = resources }

  package init(_ resources: Resources, _ placement: PlacementRequest) {
    self.resources = resources
    guard placement.hasExtras else { return }
    for unit in placement.units where unit.count > 0 {
      if unit.name == CustomResourceAmount.gpuName { gpuMillis = unit.millis } else { units.append(unit) }
    }
    group = placement.antiAffinity
    isExclusive = placement.isExclusive
    hasOtherExtras = !units.isEmpty || !group.isEmpty || isExclusive
  }

  package static var wholeNode: TaskNeeds {
    var needs = TaskNeeds(.zero)
    needs.makeExclusive()
    return needs
  }

  mutating func makeExclusive() {
    isExclusive = true
    hasOtherExtras = true
  }

  var hasExtras: Bool { gpuMillis > 0 || hasOtherExtras }
  var sharesGPU: Bool { gpuMillis > 0 && gpuMillis < 1_000 }
}
