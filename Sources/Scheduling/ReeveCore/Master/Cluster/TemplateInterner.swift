import ReeveModel

/// Finds equal templates within an open job. Racks and nodes then receive each only once.
///
/// A framework that submits its tasks one by one sends a template with each.
struct TemplateInterner: Sendable {
  private var firstNumberByKey: [Key: TemplateNumber] = [:]
  private var lastLookup: (own: TemplateNumber, shared: TemplateNumber)?

  /// Size at which the table is cleared, to limit its memory.
  private static let countMax = 1_024

  private struct Key: Hashable, Sendable {
    var job: JobNumber
    var template: TaskTemplate
  }

  /// Finds the first template that equals this one.
  /// - Parameters:
  ///   - jobTemplate: number of the template.
  ///   - template: its content.
  ///   - head: job that it belongs to.
  /// - Returns: The number of the first equal template in the same job. `jobTemplate`: there is none.
  mutating func shared(_ jobTemplate: TemplateNumber, _ template: TaskTemplate, of head: JobNumber)
    -> TemplateNumber
  {
    if let lastLookup, lastLookup.own == jobTemplate { return lastLookup.shared }
    if firstNumberByKey.count >= Self.countMax { firstNumberByKey.removeAll(keepingCapacity: true) }
    let key = Key(job: head, template: template)
    let sharedTemplate = firstNumberByKey[key] ?? jobTemplate
    firstNumberByKey[key] = sharedTemplate
    lastLookup = (jobTemplate, sharedTemplate)
    return sharedTemplate
  }
}
