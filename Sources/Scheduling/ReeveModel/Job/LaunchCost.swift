/// Estimates the steps of a `WorkBudget` that master, rack scheduler and agent spend on the texts of one launch.
package struct LaunchCost: Sendable {
  /// Each role parses, hashes and tracks the name of a file.
  package static let fileSteps = 16 * WorkBudget.itemSteps
  /// Up to this, a launch costs less than the start of its process.
  private static let cheapSteps = 1 << 16
  /// A placeholder is looked up, and its value is created.
  private static let placeholderSteps = 2 * WorkBudget.itemSteps
  /// A rack tests a preference on each of its nodes.
  private static let preferenceSteps = 128 * WorkBudget.itemSteps

  private var fixedSteps = 0
  private var placeholderCount = 0

  package init(of template: TaskTemplate) {
    let fileCount = template.inputs.count + template.outputs.count
    fixedSteps = Self.fileSteps * fileCount + 4 * (template.inputs.byteCount + template.outputs.byteCount)
    fixedSteps += template.standardInput.count / 16 + JobSpec.bytesMax(of: template.inheritedEnvironment) / 4
    fixedSteps += template.constraints.wireBytesMax
    for rule in template.preferences {
      fixedSteps += Self.preferenceSteps
      for value in rule.values { add(value.utf8) }
    }
    for word in template.command { add(word.utf8) }
    for variable in template.environment { add(variable.value.utf8) }
    for name in template.inputs + template.outputs { add(name.utf8) }
  }

  /// Unlike a template, the arguments of an entry are sent with each launch. Each role encrypts and copies them.
  private static func sendingSteps(ofEntry entry: Int, in spec: JobSpec) -> Int {
    4 * spec.arguments.range(entry).reduce(0) { $0 + spec.arguments.strings.range($1).count }
  }

  private mutating func add(_ word: some Collection<UInt8>) {
    fixedSteps += WorkBudget.itemSteps + word.count / 4
    placeholderCount += word.count { $0 == UInt8(ascii: "%") }
  }

  /// The steps for a task of an entry with this template. No value of a placeholder exceeds `valueBytes`.
  package func steps(ofEntry entry: Int, in spec: JobSpec, valueBytes: Int) -> Int {
    textSteps(ofEntry: entry, in: spec, valueBytes: valueBytes) + Self.sendingSteps(ofEntry: entry, in: spec)
  }

  private func textSteps(ofEntry entry: Int, in spec: JobSpec, valueBytes: Int) -> Int {
    var cost = self
    spec.arguments.strings.bytes.withUnsafeBufferPointer { bytes in
      for word in spec.arguments.range(entry) { cost.add(bytes[spec.arguments.strings.range(word)]) }
    }
    let inserted = cost.placeholderCount * max(valueBytes, spec.taskNames.range(entry).count)
    return cost.fixedSteps + Self.placeholderSteps * cost.placeholderCount
      + min(inserted, Limits.templateBytes)
  }

  /// The steps for all tasks of a job that aren't cheap, without the values of other tasks.
  package static func costlySteps(of spec: JobSpec) -> Int {
    let costs = spec.templates.map { LaunchCost(of: $0) }
    var sum = 0
    var arrays = spec.arrays[...]
    for entry in 0..<spec.entryCount {
      var count = 1
      var valueBytes = 0
      if !arrays.isEmpty, arrays[arrays.startIndex].entry == entry {
        let array = arrays.removeFirst()
        count = array.count
        valueBytes = array.grid?.valueBytesMax ?? 0
        for element in 0..<array.values.count {
          valueBytes = max(valueBytes, array.values.range(element).count)
        }
      }
      var steps = costs[Int(spec.taskTemplates[entry])].textSteps(
        ofEntry: entry,
        in: spec,
        valueBytes: valueBytes
      )
      // Without an array, the size of the job already bounds the bytes to send.
      if count > 1 { steps += sendingSteps(ofEntry: entry, in: spec) }
      if steps > cheapSteps { sum += count * steps }
    }
    return sum
  }
}
