import ReeveModel

// Finds the files of frameworks. Only the racks know where they are.
extension MasterCore {
  /// The unanswered requests of one framework, and the nodes per file in a reply. Both bound the master's memory.
  private static let locateRequestsMax = 16
  private static let locatedNodesMax = 64
  /// The inputs of a waiting demand are located again after this time, because files get copied and deleted.
  private static let relocateAfter = TimeSpan.seconds(5)

  mutating func locate(
    _ inputs: [String],
    for request: RequestNumber,
    of framework: FrameworkNumber,
    at now: Instant
  ) throws(Refusal) {
    guard data.searches.requestCount(of: framework) < Self.locateRequestsMax else {
      throw Refusal(
        .unavailable,
        "\(Self.locateRequestsMax) requests to locate files are still unanswered",
        hint: "wait for their replies"
      )
    }
    guard !awaitsRack(at: now) else {
      throw Refusal(.unavailable, "a rack scheduler is reconnecting", hint: "try again")
    }
    let job = cluster.state.jobs[cluster.state.frameworks[framework].job].spec.fileID
    let user = cluster.state.frameworks[framework].info.user
    let groups = try inputs.map { input throws(Refusal) in
      [cluster.state.bind(try DataName(parsing: withFileID(input, of: user), of: job))]
    }
    _ = data.search(groups, for: .request(request, inputs: inputs), of: framework, in: &cluster, at: now)
  }

  /// Asks the racks for the inputs of a demand, unless that has happened recently.
  /// - Returns: `false` while the demand should wait for the first answer.
  mutating func locateInputs(
    of demand: FrameworkSession.OpenDemand,
    by framework: FrameworkNumber,
    at now: Instant
  ) -> Bool {
    guard !demand.declared.inputs.isEmpty else { return true }
    if demand.inputSearch.map({ $0.askedAt + Self.relocateAfter <= now }) ?? true, !awaitsRack(at: now) {
      let (key, job) = (
        demand.declared.key, cluster.state.jobs[cluster.state.frameworks[framework].job].spec.fileID
      )
      let user = cluster.state.frameworks[framework].info.user
      let names = demand.declared.inputs.compactMap {
        try? cluster.state.bind(DataName(parsing: withFileID($0, of: user), of: job))
      }
      let query = data.search(
        [names],
        for: .demand(key: key, demand.shape),
        of: framework,
        in: &cluster,
        at: now
      )
      frameworks[framework].changeDemand(key, demand.shape) {
        $0.inputSearch = ($0.inputSearch?.query ?? query, now)
      }
    }
    let deadline = demand.declaredAt + max(DataLocality.timeout, demand.declared.wait)
    guard demand.preference.inputShares == nil, now < deadline else { return true }
    allocator.scheduleRound(at: min(deadline, now + DataLocality.timeout))
    return false
  }

  /// Whether a rack is expected back soon, as after a change of the leader. A search would miss its files.
  private func awaitsRack(at now: Instant) -> Bool {
    cluster.racks.rows.contains { rack in
      !rack.isSynchronized && rack.disconnectedSince.map { now < $0 + settings.rackLostAfter } ?? true
    }
  }

  /// Passes the racks' answers on to requests and demands.
  mutating func finishFileSearches(at now: Instant, into effects: inout [MasterEffect]) {
    guard data.searches.nextDeadline != nil else { return }
    let lastAnswered = data.lastQuery(answeredBy: cluster.racks)
    while let (search, isComplete) = data.searches.takeFinished(lastAnswered: lastAnswered, at: now) {
      switch search.purpose {
      case .request(let request, let inputs) where isComplete:
        let locations = zip(inputs, search.holders).map { location(of: $0, on: $1) }
        effects.append(.replied(request, .success(FrameworkReply(locations: locations))))
      case .request(let request, _):
        let refusal = Refusal(.unavailable, "a rack scheduler didn't answer in time", hint: "try again")
        effects.append(.replied(request, .failure(refusal)))
      case .demand(let key, let shape):
        guard cluster.state.frameworks.rows.has(search.framework.index) else { continue }
        let shares = inputShares(of: search.holders[0], suiting: shape)
        frameworks[search.framework].changeDemand(key, shape) {
          if $0.inputSearch?.query ?? .max <= search.queries.lowerBound { $0.preference.inputShares = shares }
        }
      }
    }
  }

  private func location(of input: String, on holders: [InputHolder]) -> LocatedInput {
    let registry = cluster.state.registry
    let nodes = holders.filter { registry.has($0.node) }.prefix(Self.locatedNodesMax).map {
      registry[$0.node]
    }.sorted { $0.name < $1.name }
    return LocatedInput(
      input,
      bytes: holders.map(\.bytes).max() ?? 0,
      nodes: nodes.map(\.name),
      racks: nodes.map { registry[$0.rack].name }
    )
  }

  private mutating func inputShares(of holders: [InputHolder], suiting shape: ShapeNumber) -> [Int: Double] {
    let suitable = cluster.suitableNodes(for: shape)
    var bytesByNode: [Int: Int64] = [:]
    for holder in holders where cluster.state.registry.has(holder.node) {
      let rack = cluster.state.registry[holder.node].rack
      if let node = cluster.nodes.index(of: holder.node, in: rack), suitable[node] {
        bytesByNode[node] = holder.bytes
      }
    }
    let mostBytes = bytesByNode.values.reduce(1, max)
    return bytesByNode.mapValues { Double($0) / Double(mostBytes) }
  }
}
