import ReeveCore
import ReeveGateway
import ReeveModel
import ReeveReplication
import ReeveRuntime

/// Reads the tasks of a job from its copy and the history. The core is asked only for running and resized tasks.
struct JobAnalysis: Sendable {
  private static let batchSize = 1_000
  /// Larger jobs are read one at a time, so that any number of browsers takes only one CPU.
  private static let smallJobMax = 10_000
  private static let largeJobs = AsyncSemaphore(1)

  let call: UserCall
  let job: JobProgress

  init(_ id: String, for call: UserCall) async throws {
    self.call = call
    job = try await call.job(id)
  }

  /// Whether the caller may see the output of the tasks.
  var isReadable: Bool { call.caller.may(.readJob, owner: job.user) }

  /// Passes the tasks in some states to `body`, each with the index of its step. Reused tasks are left out.
  ///
  /// A view has only the state, the times, the node, the request, the result, and a name if `withNames` is set.
  /// With `withMembers`, the details of a gang have its members.
  /// - Returns: the names of the steps.
  func forEachTask(
    in states: [TaskState],
    withNames: Bool = false,
    withMembers: Bool = false,
    _ body: (TaskView, Int) -> Void
  )
    async throws -> [String]
  {
    let pass = states.reduce(0) { $0 + job.counts[$1] } > Self.smallJobMax ? await Self.largeJobs.pass() : nil
    defer { pass?.release() }
    var steps = RowNames()
    var batch = Batch(needsMembers: withMembers)
    var filter = PartFilter()
    filter.skipsCompleted = !states.contains(.succeeded)
    try await call.forEachPart(of: job, filter) { part in
      var entry = -1
      var step = 0
      var view = TaskView(number: part.firstTask, name: "", job: job.id, state: .blocked)
      view.user = job.user
      view.submitted = part.submitted
      let reused = part.spec.files.reused
      for i in 0..<part.layout.count where states.contains(part.states[i]) && reused[i] == nil {
        let unstarted = part.unstartedEnds[i]
        if unstarted?.reason == .dependencyFailed, !states.contains(.skipped) { continue }
        if entry != part.layout.entry(at: i) {
          entry = part.layout.entry(at: i)
          step = steps.index(ofEntry: part.spec.taskNames[entry], isArray: part.layout.array(at: i) != nil)
          let template = Int(part.spec.taskTemplates[entry])
          view.resources = part.spec.templates[template].resources
          view.placement = part.spec.templates[template].placement
          view.nodes = part.spec.templates[template].nodes
        }
        view.number = TaskNumber(part.firstTask.rawValue + UInt64(i))
        view.state = part.states[i]
        view.reason = unstarted?.reason ?? .none
        view.ended = unstarted?.at ?? .none
        if withNames { view.name = part.spec.taskName(at: i, part.layout) }
        if view.state == .running || view.needsOutcome && part.resized[i] != nil {
          batch.inCore.append(batch.views.count)
        }
        batch.views.append(view)
        batch.steps.append(step)
        if batch.views.count == Self.batchSize { try await flush(&batch, body) }
      }
      return true
    }
    try await flush(&batch, body)
    return steps.names
  }

  private struct Batch {
    let needsMembers: Bool
    var views: [TaskView] = []
    var steps: [Int] = []
    /// The indices of the views that only the core can complete.
    var inCore: [Int] = []
  }

  private func flush(_ batch: inout Batch, _ body: (TaskView, Int) -> Void) async throws {
    if !batch.inCore.isEmpty {
      let views = await call.cluster.views(of: batch.inCore.map { batch.views[$0].number })
      for (i, view) in zip(batch.inCore, views) { batch.views[i] = view }
    }
    for i in batch.views.indices where batch.needsMembers && batch.views[i].nodes > 1 {
      await prepareMembers(of: &batch.views[i])
    }
    try call.runtime.history.fill(&batch.views)
    for i in batch.views.indices { body(batch.views[i], batch.steps[i]) }
    batch.views.removeAll(keepingCapacity: true)
    batch.steps = []
    batch.inCore = []
    try Task.checkCancellation()
    await Task.yield()
  }

  /// Adds the details of a running gang, or empty ones that the history fills.
  private func prepareMembers(of view: inout TaskView) async {
    guard !view.needsOutcome else {
      view.details = TaskView.Details(command: [], environment: [], after: [], end: nil)
      return
    }
    guard !view.node.isEmpty else { return }
    let selector = TaskSelector(job: "", user: job.user)
    let query = Query.tasks(
      Query.TaskFilter(selector: selector, after: view.number.rawValue - 1, limit: 1, details: true)
    )
    // `runtime.answer` would wait for the usage from all nodes.
    let answer = await call.runtime.queryCore(call.runtime.answers) { .asked($0, query) }.value
    if case .tasks(let views, _) = call.runtime.complete(answer), views.first?.number == view.number {
      view.details = views[0].details
    }
  }
}

/// Numbers the rows of a summary in the order in which they occur.
struct RowNames {
  /// Further rows share the last one, so that a response stays small and readable.
  static let countMax = 200
  private(set) var names: [String] = []
  private var indices: [String: Int] = [:]

  mutating func index(of name: String) -> Int {
    if let index = indices[name] { return index }
    if names.count == Self.countMax { names.append("(other)") }
    guard names.count < Self.countMax else { return Self.countMax }
    indices[name] = names.count
    names.append(name)
    return names.count - 1
  }

  /// Finds the step of a task or array. A step with one entry has that entry's whole name.
  mutating func index(ofEntry name: String, isArray: Bool) -> Int {
    var stem = name.utf8[...]
    while let separator = stem.lastIndex(where: ".-_".utf8.contains),
      stem[separator...].contains(where: \.isDecimalDigit)
    {
      stem = stem[..<separator]
    }
    // Tasks without a chosen ID start with their position.
    let isUnnamed = stem.prefix { $0 != UInt8(ascii: "-") }.allSatisfy(\.isDecimalDigit)
    let step = isUnnamed ? "tasks" : isArray ? name : String(decoding: stem, as: UTF8.self)
    let knownCount = names.count
    let index = index(of: step)
    if index < Self.countMax { names[index] = index == knownCount && !isUnnamed ? name : step }
    return index
  }
}

extension UInt8 {
  var isDecimalDigit: Bool { (0x30...0x39).contains(self) }
}

extension TaskView {
  /// The run time of an ended task. `nil`: it hasn't ended, or never started.
  var runMicroseconds: Int64? {
    started == .none || ended == .none
      ? nil : max(0, ended.microseconds.saturatingSubtract(started.microseconds))
  }
}
