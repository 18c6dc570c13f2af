import GRPCCore
import ReeveCore
import ReeveModel
import ReeveRuntime
import ReeveWire

// Racks say which nodes may have an input, these nodes list it, and the core chooses the versions.
extension DirectoryService {
  private typealias Reply = Reeve_V1_ResolveSharedReply

  /// Asking this many nodes costs little, and finds the copies that are newer than their indexes.
  private static let fewNodes = 8

  @concurrent func resolveShared(request: Reeve_V1_ResolveSharedRequest, context: ServerContext) async throws
    -> Reeve_V1_ResolveSharedReply
  {
    try context.peer.check(isNode: request.node)
    let reader = TaskAttempt(attempt: AttemptID(request.attempt), task: TaskNumber(request.task))
    let question = DataSetRequest(try DataName(parsing: request.input), of: reader, on: request.node)
    guard case .nodes(let sharers, let isPinned) = try await ask({ .dataSetRequested($0, question) }) else {
      return Reply(.job)
    }
    guard sharers.contains(where: { $0.state != .lost }) else { return Reply(.unknown) }
    let own = sharers.filter { isPinned && $0.name == request.node }
    let likely = sharers.filter { $0.bytes != 0 || sharers.count <= Self.fewNodes }
    // The indexes are as old as the last scans, so only all nodes can list a directory, or say that a file is missing.
    for nodes in [own, likely] where !nodes.isEmpty && nodes.count < sharers.count {
      let survey = await runtime.survey(question.input, on: nodes, hashing: false, joining: request)
      guard isPinned || survey.isOneFile else { continue }
      let reply = try await resolve(question, in: survey, of: nodes, for: request, isPinned: isPinned)
      if reply.state == .found || reply.state == .pending { return reply }
    }
    let survey = await runtime.survey(question.input, on: sharers, hashing: false, joining: request)
    return try await resolve(question, in: survey, of: sharers, for: request, isPinned: isPinned)
  }

  @concurrent func recordDataSet(request: Reeve_V1_RecordDataSetRequest, context: ServerContext) async throws
    -> Reeve_V1_RecordDataSetReply
  {
    try context.peer.check(isNode: request.node)
    try DataName.validate(set: request.set, field: "set")
    let scan = try DataSetInventory(wire: request.inventory)
    _ = try await ask { .dataSetScanned($0, scan, set: request.set, node: request.node) }
    return Reeve_V1_RecordDataSetReply()
  }

  private func ask(_ event: (RequestNumber) -> MasterEvent) async throws(Refusal) -> DataSetAnswer {
    switch await runtime.ask(runtime.answers, event).value {
    case .share(let answer): return answer
    case .refused(let refusal): throw refusal
    default: throw Refusal.unexpectedAnswer
    }
  }

  private func resolve(
    _ question: DataSetRequest,
    in survey: DataSetSurvey,
    of nodes: [SharingNode],
    for request: Reeve_V1_ResolveSharedRequest,
    isPinned: Bool,
    hashing: Bool = false
  ) async throws -> Reply {
    let input = question.input
    func hash() async throws -> Reply {
      guard !hashing else { return Reply(.pending) }
      let later = await runtime.survey(input, on: nodes, hashing: true, joining: request)
      return try await resolve(
        question,
        in: later,
        of: nodes,
        for: request,
        isPinned: isPinned,
        hashing: true
      )
    }
    guard survey.problem.isEmpty else {
      return Reply(
        .missing,
        "The input \(input) is too large: \(survey.problem). Give each task a part of it."
      )
    }
    if !isPinned, let gap = survey.gap { return Reply(gap, reading: input) }
    // The only copy of a file needs no checksum while it stays on its node.
    if survey.lacksChecksums, survey.nodes.contains(where: { $0.name != question.node }) {
      return try await hash()
    }
    var choice = question
    choice.survey = survey
    do {
      guard
        case .versions(let versions, let rack) = try await ask({ [choice] in .dataSetRequested($0, choice) })
      else {
        throw Refusal.unexpectedAnswer
      }
      return Reply(survey, versions, for: question.node, in: rack)
    } catch let refusal as Refusal where refusal.code == .conflict {
      if survey.lacksChecksums { return try await hash() }
      let phrases = [refusal.message, refusal.hint].filter { !$0.isEmpty }
      let sentences = phrases.map { "\($0.prefix(1).uppercased())\($0.dropFirst())." }
      return survey.faults.first.map { Reply($0, reading: input) }
        ?? Reply(.missing, sentences.joined(separator: " "))
    } catch let refusal as Refusal where refusal.code != .unavailable && refusal.code != .rateLimited {
      return Reply(.missing, "The versions of \(input) can't be recorded: \(refusal.text).")
    }
  }
}

extension Reeve_V1_ResolveSharedReply {
  private static let holdersMax = 4

  fileprivate init(_ state: State, _ problem: String = "") {
    self.init()
    self.state = state
    self.problem = problem
  }

  fileprivate init(_ fault: DataSetSurvey.Fault, reading input: DataName) {
    let name = fault.node.name
    let problem = "The input \(input) can't be read on node \(name.quoted): \(fault.problem)."
    switch fault.node.state {
    // Such a node is soon up or lost.
    case .unknown, .suspect: self.init(.pending)
    case .lost:
      self.init(.unavailable, "\(problem) If it is gone for good, run `reeve nodes forget \(name)`.")
    default: self.init(.unavailable, "\(problem) Check it with `reeve data \(input.set)`.")
    }
  }

  /// Nodes of the reader's rack come first. The order is random otherwise, so that readers use all copies.
  fileprivate init(_ survey: DataSetSurvey, _ choices: [Int?], for node: String, in rack: String) {
    self.init(.found)
    addresses = survey.nodes.map(\.address)
    let ranks = survey.nodes.map { Double.random(in: 0..<1) + ($0.rack == rack ? 0 : 1) }
    let reader = survey.nodes.firstIndex { $0.name == node }
    for (found, choice) in zip(survey.files, choices) {
      guard let version = choice.map({ found.versions[$0] }) else { continue }
      let holders = version.holders.map { Int($0) }.filter { $0 != reader }.sorted { ranks[$0] < ranks[$1] }
      var file = Reeve_V1_SharedFile(version.file)
      file.holders = holders.prefix(Self.holdersMax).map { UInt32($0) }
      file.remote = holders.allSatisfy { ranks[$0] >= 1 }
      files.append(file)
    }
  }
}
