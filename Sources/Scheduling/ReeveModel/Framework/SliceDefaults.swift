/// The amounts that a task of an accept doesn't set, so that it gets those of its slice.
package struct SliceDefaults: OptionSet, Hashable, Sendable {
  package let rawValue: UInt8

  package init(rawValue: UInt8) { self.rawValue = rawValue }

  package static let cpus = SliceDefaults(rawValue: 1)
  package static let memory = SliceDefaults(rawValue: 2)
  package static let disk = SliceDefaults(rawValue: 4)
  package static let gpus = SliceDefaults(rawValue: 8)
  /// All custom resources except GPUs.
  package static let otherUnits = SliceDefaults(rawValue: 16)

  /// Upper bound of the bytes that `apply` adds to a template on the wire.
  package static let wireBytesMax = 64 * Limits.unitKinds

  /// Copies these amounts from a slice to a task.
  package func apply(_ slice: Shape, to template: inout TaskTemplate) {
    if contains(.cpus) { template.resources.cpuMillis = slice.resources.cpuMillis }
    if contains(.disk) { template.resources.disk = slice.resources.disk }
    if contains(.memory) {
      template.resources.memory = slice.resources.memory
      template.memoryLimit = slice.resources.memory > 0 ? slice.resources.memory : nil
    }
    let units = slice.placement.units.filter {
      contains($0.name == CustomResourceAmount.gpuName ? .gpus : .otherUnits)
    }
    if !units.isEmpty { template.placement.units = (template.placement.units + units).inOrder }
  }
}

extension JobSpec {
  /// Copies each template whose tasks differ in their defaults.
  /// - Parameter defaultsByEntry: the defaults of each task or array.
  /// - Returns: the defaults of each template.
  package mutating func splitTemplates(by defaultsByEntry: [SliceDefaults]) -> [SliceDefaults] {
    if let first = defaultsByEntry.first, defaultsByEntry.allSatisfy({ $0 == first }) {
      return templates.map { _ in first }
    }
    let originals = templates
    var numbers = originals.map { _ in [SliceDefaults: UInt32]() }
    var defaultsByTemplate: [SliceDefaults] = []
    templates = []
    for (entry, defaults) in defaultsByEntry.enumerated() {
      let original = Int(taskTemplates[entry])
      taskTemplates[entry] = numbers[original][defaults] ?? UInt32(templates.count)
      guard numbers[original].updateValue(taskTemplates[entry], forKey: defaults) == nil else { continue }
      templates.append(originals[original])
      defaultsByTemplate.append(defaults)
    }
    return defaultsByTemplate
  }
}
