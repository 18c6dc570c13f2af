import ReeveModel

// Finds the files of frameworks and in shares. Only the racks know where they are.
extension MasterCore {
  /// The unanswered requests of one framework, and the nodes per file in a reply. Both bound the master's memory.
  private static let locateRequestsMax = 16
  private static let locatedNodesMax = 64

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
    guard !cluster.awaitsRack(within: settings.rackLostAfter, at: now) else {
      throw Refusal(.unavailable, "a rack scheduler is reconnecting", hint: "try again")
    }
    let job = cluster.state.jobs[cluster.state.frameworks[framework].job].spec.fileID
    let user = cluster.state.frameworks[framework].info.user
    let groups = try inputs.map { input throws(Refusal) in
      [cluster.state.bind(try DataName(parsing: cluster.state.withFileID(input, of: user), of: job))]
    }
    _ = data.search(groups, for: .request(request, inputs: inputs), of: framework, in: &cluster, at: now)
  }

  /// Finds the nodes that may have a shared input, or chooses among the versions that they have listed.
  mutating func resolve(
    _ request: DataSetRequest,
    for number: RequestNumber,
    at now: Instant,
    into effects: inout [MasterEffect]
  ) {
    do throws(Refusal) {
      let active = try verifiedAttempt(request.reader.task, request.reader.attempt, on: request.node)
      var pins = DataSetPins(job: cluster.state.jobs[active.job].head)
      guard let survey = request.survey else {
        let groups = [[request.input], [try DataName(set: request.input.set, path: "*")]]
        _ = data.search(
          groups,
          for: .share(number, request.input, pins.job),
          of: .batch,
          in: &cluster,
          at: now
        )
        return
      }
      let answer = try cluster.state.chooseVersions(in: survey, for: request.node, adding: &pins)
      queue.pacer.charge(
        LaunchCost.fileSteps * survey.files.count,
        to: cluster.state.jobs.user(of: pins.job),
        at: now
      )
      try admit(bytes: pins.storedBytes, of: cluster.state.jobs[pins.job].spec.user)
      if pins.storedBytes > 0 { commit(.dataSetsPinned(pins), into: &effects) }
      effects.append(.answered(number, .share(answer)))
    } catch { effects.append(.answered(number, .refused(error))) }
  }

  /// Journals the changes that a node has found in a share.
  mutating func record(
    _ scan: DataSetInventory,
    of set: String,
    on name: String,
    for request: RequestNumber,
    into effects: inout [MasterEffect]
  ) {
    guard let node = cluster.state.registry.node(named: name) else {
      return effects.append(.answered(request, .refused(Refusal(.notFound, "node \(name.quoted) not found"))))
    }
    let earlier = cluster.state.inventories[set, node] ?? DataSetInventory()
    let new = earlier.updated(by: scan)
    if new != earlier { commit(.dataSetRecorded(DataSetRecord(new, of: set, on: node)), into: &effects) }
    effects.append(.answered(request, .share(.recorded)))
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
      case .share(let request, let input, let job):
        effects.append(.answered(request, cluster.sharers(of: input, for: job, search.holders)))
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

  private func inputShares(of holders: [InputHolder], suiting shape: ShapeNumber) -> [Int: Double] {
    var bytesByNode: [Int: Int64] = [:]
    for holder in holders where cluster.state.registry.has(holder.node) {
      let rack = cluster.state.registry[holder.node].rack
      if let node = cluster.nodes.index(of: holder.node, in: rack), cluster.suits(node, shape) {
        bytesByNode[node] = holder.bytes
      }
    }
    let mostBytes = bytesByNode.values.reduce(1, max)
    return bytesByNode.mapValues { Double($0) / Double(mostBytes) }
  }
}
