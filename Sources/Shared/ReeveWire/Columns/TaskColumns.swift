import FoundationEssentials
package import ReeveModel

extension Reeve_V1_TaskColumns {
  /// Encodes all tasks of a job.
  package init(_ spec: JobSpec) {
    self.init()
    names = Reeve_V1_PackedStrings(spec.taskNames)
    templates = spec.taskTemplates
    arguments = Reeve_V1_PackedLists(spec.arguments)
    dependencyEnds = spec.dependencyEnds
    dependencies = spec.dependencies
    dependencyKinds = Data(spec.dependencyKinds)
    arrays = spec.arrays.map { Reeve_V1_TaskArray($0) }
  }

  /// Encodes a range of a job's tasks. Ends are relative to the start of the range, indices to the whole job.
  init(_ range: Range<Int>, of spec: JobSpec) {
    self.init()
    let start = range.lowerBound == 0 ? 0 : spec.dependencyEnds[range.lowerBound - 1]
    let end = range.isEmpty ? start : spec.dependencyEnds[range.upperBound - 1]
    names = Reeve_V1_PackedStrings(range, of: spec.taskNames)
    templates = Array(spec.taskTemplates[range])
    arguments = Reeve_V1_PackedLists(range, of: spec.arguments)
    dependencyEnds = spec.dependencyEnds[range].map { $0 - start }
    dependencies = Array(spec.dependencies[Int(start)..<Int(end)])
    if !spec.dependencyKinds.isEmpty { dependencyKinds = Data(spec.dependencyKinds[Int(start)..<Int(end)]) }
    arrays = spec.arrays.filter { range.contains(Int($0.entry)) }.map { Reeve_V1_TaskArray($0) }
  }

  /// The size of the columns in memory, in bytes.
  var footprint: Int {
    names.data.count + arguments.strings.data.count
      + 4
      * (names.ends.count + templates.count + arguments.ends.count + arguments.strings.ends.count
        + dependencyEnds.count + dependencies.count) + dependencyKinds.count
      + arrays.reduce(0) { $0 + $1.estimatedBytes }
  }
}

extension JobSpec {
  /// Appends decoded tasks. Dependencies are checked later, because they may refer to tasks that are still
  /// missing.
  mutating func append(wire: Reeve_V1_TaskColumns) throws(WireError) {
    let count = wire.templates.count
    let names = try PackedStrings("names", wire: wire.names)
    let lists = try PackedLists("arguments", wire: wire.arguments)
    try check("names", length: names.count, is: count)
    try check("templates", indices: wire.templates, of: templates.count)
    try check("arguments", length: lists.count, is: count)
    try check("dependency_ends", length: wire.dependencyEnds.count, is: count)
    try check("dependency_ends", ends: wire.dependencyEnds, of: wire.dependencies.count)
    try checkRoom(for: names, lists, wire.dependencies)
    let arrays = try parts("arrays", wire.arrays, TaskArray.init(wire:))
    try check("arrays", indices: arrays.map(\.entry), of: entryCount + count)
    self.arrays += arrays
    try appendKinds(wire)
    if entryCount == 0 {
      taskNames = names
      taskTemplates = wire.templates
      arguments = lists
      dependencyEnds = wire.dependencyEnds
      dependencies = wire.dependencies
    } else {
      let base = UInt32(dependencies.count)
      taskNames.append(contentsOf: names)
      taskTemplates.append(contentsOf: wire.templates)
      arguments.append(contentsOf: lists)
      dependencyEnds.append(contentsOf: wire.dependencyEnds.lazy.map { $0 + base })
      dependencies.append(contentsOf: wire.dependencies)
    }
  }

  /// Appends the conditions of dependencies. There is one for each dependency, or none at all.
  private mutating func appendKinds(_ wire: Reeve_V1_TaskColumns) throws(WireError) {
    let kindBytes = [UInt8](wire.dependencyKinds)
    if !kindBytes.isEmpty {
      try check("dependency_kinds", length: kindBytes.count, is: wire.dependencies.count)
    }
    try check("dependency_kinds", kindBytes, bits: 4)
    if kindBytes.isEmpty && dependencyKinds.isEmpty { return }
    dependencyKinds += Array(repeating: 0, count: dependencies.count - dependencyKinds.count)
    dependencyKinds += kindBytes.isEmpty ? Array(repeating: 0, count: wire.dependencies.count) : kindBytes
  }

  /// Throws if a column would become too long for 32-bit ends.
  private func checkRoom(
    for names: PackedStrings,
    _ lists: PackedLists,
    _ dependencies: [UInt32]
  ) throws(WireError) {
    let longest = max(
      taskNames.bytes.count + names.bytes.count,
      arguments.strings.bytes.count + lists.strings.bytes.count,
      arguments.strings.count + lists.strings.count,
      self.dependencies.count + dependencies.count,
      entryCount + names.count
    )
    guard longest <= UInt32.max else { throw WireError("", "\(longest) entries are too many for one job") }
  }

  /// Throws if a task depends on a task that the job lacks. The scheduler detects cycles.
  func checkDependencies() throws(WireError) {
    try check("dependencies", indices: dependencies, of: entryCount)
  }
}
