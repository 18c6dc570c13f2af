import GRPCCore
import ReeveAPI
import ReeveCloud
import ReeveCore
import ReeveModel
import ReeveRuntime
import ReeveWire
import Synchronization

/// The master's calls about data sets that others can join or reuse.
final class DataSetCalls: Sendable {
  let surveys = Mutex<[[String]: Task<DataSetSurvey, Never>]>([:])
  /// The last comparison of each data set, and the digests of its indexes.
  let comparisons = LockedDictionary<String, (digests: [UInt64], totals: Reeve_Api_V1_DataSet)>()
  let comparing = AsyncSemaphore(1)
  /// Limits the surveys for users, so that the threads of nodes stay free for tasks.
  let browsing = AsyncSemaphore(8)

  /// The number of nodes that are asked at the same time.
  static let callsMax = 32
}

extension MasterRuntime {
  /// The nodes of each data set, ordered by name.
  func sharingNodes() async -> [String: [SharingNode]] {
    guard case .share(.shares(let nodes)) = await answer(.sharingNodes) else { return [:] }
    return nodes
  }

  /// Calls the agents of some nodes. Each result has the reply, or the reason why there is none.
  func callDataSets<Reply: Sendable>(
    on sharers: [SharingNode],
    _ body:
      @escaping @concurrent @Sendable (Reeve_V1_NodeDataSets.Client<NodeTransport>, SharingNode, CallOptions)
      async throws ->
      Reply
  ) async -> [(reply: Reply?, problem: String)] {
    let results = try? await sharers.concurrentMap(atMost: DataSetCalls.callsMax) {
      [nodes] node -> (reply: Reply?, problem: String) in
      guard node.state == .up else { return (nil, "the node is \(node.state.rawValue)") }
      var options = callOptions
      options.timeout = .seconds(20)
      do {
        return (
          try await nodes.withChannel(to: node.name, awaitsRestart: false) {
            try await body(.init(wrapping: $0), node, options)
          }, ""
        )
      } catch { return (nil, (error as? RPCError)?.message ?? "\(error)") }
    }
    return results ?? sharers.map { _ in (nil, "the call was cancelled") }
  }

  /// Asks nodes for the files of an input. With `hashing`, they begin to compute the missing checksums.
  ///
  /// With `user`, the files that this user can't read on a node have a problem there.
  @concurrent func survey(_ input: DataName, on sharers: [SharingNode], hashing: Bool, for user: String = "")
    async -> DataSetSurvey
  {
    var survey = DataSetSurvey(of: input)
    for start in stride(from: 0, to: sharers.count, by: DataSetCalls.callsMax) {
      let batch = Array(sharers[start...].prefix(DataSetCalls.callsMax))
      let results = await callDataSets(on: batch) { client, node, options in
        var request = Reeve_V1_ListSharedRequest()
        request.input = input.description
        request.hashing = hashing
        request.user = user
        request.directories = node.inventory?.directories(for: input).map(\.path) ?? []
        return try await client.list(request, options: options)
      }
      for (node, result) in zip(batch, results) {
        guard let reply = result.reply else {
          survey.add(silent: node, problem: result.problem)
          continue
        }
        if reply.tooMany {
          survey.problem = "it has more than \(Limits.dataNames) files, or takes too long to list"
        }
        let probes = reply.probes.map { DirectoryProbe(wire: $0) }
        survey.add(reply.files.map { SharedFile(wire: $0) }, probes: probes, of: node)
      }
    }
    return survey
  }

  /// Like `survey`, but the tasks of a job join a call that is under way.
  func survey(
    _ input: DataName,
    on sharers: [SharingNode],
    hashing: Bool,
    joining request: Reeve_V1_ResolveSharedRequest
  ) async
    -> DataSetSurvey
  {
    let key = [request.job, request.user, input.description, "\(hashing)"] + sharers.map(\.name)
    let call = dataSetCalls.surveys.withLock { surveys in
      let call =
        surveys[key]
        ?? Task.detached { [self] in
          defer { dataSetCalls.surveys.withLock { $0[key] = nil } }
          return await survey(input, on: sharers, hashing: hashing, for: request.user)
        }
      surveys[key] = call
      return call
    }
    return await call.value
  }

  /// The digests of those inputs that are in data sets, and equal on all nodes.
  /// - Throws: a refusal if files may be missing, or if a node needs long for a checksum.
  func digests(ofShared inputs: [DataName]) async throws -> [(DataName, UInt64?)] {
    let sharers = inputs.isEmpty ? [:] : await sharingNodes()
    return try await inputs.concurrentMap(atMost: 8) { [self] input in
      let nodes = sharers[input.set] ?? []
      let deadline = ContinuousClock.now + .seconds(10)
      while true {
        let pass = try await dataSetCalls.browsing.passUnlessCancelled()
        let survey = await survey(input, on: nodes, hashing: true)
        pass.release()
        let gap = survey.gap
        guard survey.lacksChecksums || gap != nil else { return (input, survey.digest) }
        guard .now < deadline else {
          let problem = gap.map { "\($0.problem) (node \($0.node.name.quoted))" }
          throw Refusal(
            gap == nil ? .unavailable : .conflict,
            field: "resume",
            "the input \(input) can't be compared now: \(problem ?? "its checksums aren't ready")",
            hint: "check it with `reeve data \(input.description.shellWord)`, and try again"
          )
        }
        try await Task.sleep(for: .milliseconds(500))
      }
    }
  }
}
