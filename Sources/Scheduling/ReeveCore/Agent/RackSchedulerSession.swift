package import ReeveModel

/// The agent's side of its session with a rack scheduler.
package struct RackSchedulerSession: Sendable {
  package private(set) var session: SessionNumber?
  package private(set) var isSynchronized = false
  /// The rack scheduler has sent its generation. Earlier commands are ignored.
  package private(set) var isWelcomed = false
  /// The highest generation that the node has obeyed. Commands under a lower one are never obeyed again.
  package private(set) var obeyed: Generation
  /// The templates that the session has carried.
  package private(set) var templates: [TemplateNumber: SharedTemplate] = [:]
  private var lastEnvironment: [TaskTemplate.Variable] = []
  /// The node's use last reported in the session.
  var reportedUse: NodeUse?
  var promisedMemory: [PromisedMemory] = []

  package init(obeyed: Generation) { self.obeyed = obeyed }

  /// Replaces the session. The last opened one is the newest, because each rack scheduler numbers its own
  /// sessions.
  package mutating func open(_ session: SessionNumber) {
    self = RackSchedulerSession(obeyed: obeyed)
    self.session = session
  }

  package mutating func close() { self = RackSchedulerSession(obeyed: obeyed) }

  /// Keeps a template for later launches.
  mutating func add(_ newTemplate: NumberedTemplate) {
    var template = newTemplate.template
    template.shareEnvironment(with: &lastEnvironment)
    templates[newTemplate.number] = SharedTemplate(
      template,
      of: newTemplate.job,
      fileID: newTemplate.fileID,
      user: newTemplate.user
    )
  }

  package mutating func synchronized() { isSynchronized = true }

  /// Accepts the generation of the rack scheduler, unless it is too low.
  /// - Returns: whether the node may obey it.
  package mutating func welcome(_ generation: Generation) -> Bool {
    guard generation >= obeyed else { return false }
    obeyed = generation
    isWelcomed = true
    return true
  }
}
