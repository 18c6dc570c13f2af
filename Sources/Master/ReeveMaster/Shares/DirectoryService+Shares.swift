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
    let question = ShareRequest(try DataName(parsing: request.input), of: reader, on: request.node)
    guard case .nodes(let sharers, let isPinned) = try await ask(question) else { return Reply(.job) }
    guard sharers.contains(where: { $0.state != .lost }) else { return Reply(.unknown) }
    let own = sharers.filter { isPinned && $0.name == request.node }
    let likely = sharers.filter { $0.bytes != 0 || sharers.count <= Self.fewNodes }
    // The indexes are as old as the last scans, so only all nodes can say that a file is missing.
    for nodes in [own, likely] where !nodes.isEmpty && nodes.count < sharers.count {
      let reply = try await resolve(question, on: nodes, job: request.job, isPinned: isPinned)
      if reply.state == .found || reply.state == .pending { return reply }
    }
    return try await resolve(question, on: sharers, job: request.job, isPinned: isPinned)
  }

  private func ask(_ question: ShareRequest) async throws(Refusal) -> ShareAnswer {
    switch await runtime.ask(runtime.answers, { .shareRequested($0, question) }).value {
    case .share(let answer): return answer
    case .refused(let refusal): throw refusal
    default: throw Refusal.unexpectedAnswer
    }
  }

  private func resolve(
    _ question: ShareRequest,
    on nodes: [SharingNode],
    job: String,
    isPinned: Bool,
    hashing: Bool = false
  ) async throws -> Reply {
    let input = question.input
    let survey = await runtime.survey(input, on: nodes, hashing: hashing, for: job)
    func unavailable(_ silent: (node: SharingNode, problem: String)) -> Reply {
      // Such a node is soon up or lost.
      guard silent.node.state != .unknown, silent.node.state != .suspect else { return Reply(.pending) }
      let hint = " If it is gone for good, run `reeve nodes forget \(silent.node.name)`."
      return Reply(
        .unavailable,
        "The input \(input) can't be read on node \(silent.node.name.quoted): \(silent.problem)."
          + (silent.node.state == .lost ? hint : "")
      )
    }
    func hash() async throws -> Reply {
      hashing
        ? Reply(.pending)
        : try await resolve(question, on: nodes, job: job, isPinned: isPinned, hashing: true)
    }
    guard survey.problem.isEmpty else {
      return Reply(
        .missing,
        "The input \(input) is too large: \(survey.problem). Give each task a part of it."
      )
    }
    if !isPinned, let missed = survey.missedNode { return unavailable(missed) }
    // The only copy of a file needs no checksum while it stays on its node.
    if survey.lacksChecksums, survey.nodes.contains(where: { $0.name != question.node }) {
      return try await hash()
    }
    var choice = question
    choice.survey = survey
    do {
      guard case .versions(let versions, let rack) = try await ask(choice) else {
        throw Refusal.unexpectedAnswer
      }
      return Reply(survey, versions, for: question.node, in: rack)
    } catch let refusal as Refusal where refusal.code == .conflict {
      if survey.lacksChecksums { return try await hash() }
      let phrases = [refusal.message, refusal.hint].filter { !$0.isEmpty }
      let sentences = phrases.map { "\($0.prefix(1).uppercased())\($0.dropFirst())." }
      return survey.silentSharers.first.map(unavailable) ?? Reply(.missing, sentences.joined(separator: " "))
    } catch let refusal as Refusal where refusal.code != .unavailable && refusal.code != .rateLimited {
      return Reply(.missing, "The versions of \(input) can't be recorded: \(refusal.text).")
    }
  }
}

extension Reeve_V1_ResolveSharedReply {
  private static let holdersMax = 4

  fileprivate init(_ state: State, _ problem: String = "") {
    self.init()
    (self.state, self.problem) = (state, problem)
  }

  /// Nodes of the reader's rack come first. The order is random otherwise, so that readers use all copies.
  fileprivate init(_ survey: ShareSurvey, _ choices: [Int?], for node: String, in rack: String) {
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
