package import ReeveModel

/// Templates of launches, under the rack's own numbers.
///
/// The master's numbers aren't used, because a new master can give them to other templates. A template is
/// kept while the master's session can refer to it or an unstarted launch needs it. Then its number is
/// reused, and each node's session carries the new template.
package struct TemplateTable: Sendable {
  private var records: [Row] = []
  private var vacantNumbers: [TemplateNumber] = []
  /// The rack's own numbers by the master's numbers in this session.
  private var ownNumber: [TemplateNumber: TemplateNumber] = [:]
  private var lastKind: FailureTracker.Kind = 0
  private var lastEnvironment: [TaskTemplate.Variable] = []

  private struct Row: Sendable {
    var template: NumberedTemplate
    var constraints: ConstraintNumber
    /// Unique for each template. The number isn't, because it is reused.
    var kind: FailureTracker.Kind
    /// Whether it has inputs, an image or preferences. A look at the template would copy it.
    var hasAffinity: Bool
    var useCount = 0
    var isOfSession = true
  }

  package init() {}

  /// Forgets the master's numbers, because a new session sends its templates again.
  package mutating func beginSession() {
    for localNumber in ownNumber.values.sorted() { leaveSession(localNumber) }
    ownNumber.removeAll()
  }

  /// Adds a template from the master. If its number is known, it replaces the old template from now on.
  /// - Parameters:
  ///   - incoming: the template, with the master's number.
  ///   - constraints: the rack's own number for its constraints.
  /// - Returns: the rack's own number, which may be reused. Pass it to `NodeCommandQueue.redefine`.
  package mutating func admit(
    _ incoming: NumberedTemplate,
    _ constraints: ConstraintNumber = .none
  ) -> TemplateNumber {
    if let oldNumber = ownNumber[incoming.number] { leaveSession(oldNumber) }
    let localNumber = vacantNumbers.popLast() ?? TemplateNumber(UInt32(records.count))
    lastKind &+= 1
    var template = incoming.template
    template.shareEnvironment(with: &lastEnvironment)
    let record = Row(
      template: NumberedTemplate(
        number: localNumber,
        job: incoming.job,
        fileID: incoming.fileID,
        role: incoming.role,
        user: incoming.user,
        template: template
      ),
      constraints: constraints,
      kind: lastKind,
      hasAffinity: !template.inputs.isEmpty || template.hasImage || !template.preferences.isEmpty
    )
    if localNumber.index < records.count {
      records[localNumber.index] = record
    } else {
      records.append(record)
    }
    ownNumber[incoming.number] = localNumber
    return localNumber
  }

  /// The rack's own number for a number of the master. `nil`: unknown.
  package func localNumber(_ number: TemplateNumber) -> TemplateNumber? { ownNumber[number] }

  package subscript(localNumber: TemplateNumber) -> NumberedTemplate { records[localNumber.index].template }

  package func role(of localNumber: TemplateNumber) -> RoleNumber { records[localNumber.index].template.role }

  func hasAffinity(_ localNumber: TemplateNumber) -> Bool { records[localNumber.index].hasAffinity }

  package func kind(of localNumber: TemplateNumber) -> FailureTracker.Kind { records[localNumber.index].kind }

  package func shape(of localNumber: TemplateNumber) -> RackShape {
    RackShape(records[localNumber.index].template.template.resources, records[localNumber.index].constraints)
  }

  /// Constraints that templates still refer to.
  package var constraints: Set<ConstraintNumber> { Set(records.map(\.constraints)) }

  package mutating func retain(_ localNumber: TemplateNumber) { records[localNumber.index].useCount += 1 }

  package mutating func release(_ localNumber: TemplateNumber) {
    records[localNumber.index].useCount -= 1
    dropIfIdle(localNumber)
  }

  private mutating func leaveSession(_ localNumber: TemplateNumber) {
    records[localNumber.index].isOfSession = false
    dropIfIdle(localNumber)
  }

  private mutating func dropIfIdle(_ localNumber: TemplateNumber) {
    guard records[localNumber.index].useCount == 0, !records[localNumber.index].isOfSession else { return }
    records[localNumber.index].template.template = TaskTemplate()
    records[localNumber.index].constraints = .none
    vacantNumbers.append(localNumber)
  }

  /// Number of unstarted launches per template, by the rack's own number.
  package var useCounts: [Int] { records.map(\.useCount) }
  package var count: Int { records.count - vacantNumbers.count }
}
