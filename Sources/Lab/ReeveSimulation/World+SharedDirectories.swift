import ReeveCore
import ReeveModel

/// A directory on each second node. These nodes have either copies of it, or parts.
struct SimulatedDataSet: Sendable {
  static let invariant = "each task of a job reads all shared files, in the same versions"
  static let name = "reference"
  static let input = "\(name):*"
  static let paths = ["a", "b"]

  /// The files on the disk of each agent.
  var disks: [Int: [SharedFile]] = [:]
  /// The agents whose disks have failed, so that they have an empty mount point.
  var unmounted: Set<Int> = []
  /// The agents whose files the master knows. No scheduler could notice that the files of another one are missing.
  var recorded: Set<Int> = []
  /// The requests that the master hasn't answered.
  var calls: [RequestNumber: Call] = [:]
  /// The versions that the first task of each job has read.
  var versionsByJob: [JobID: [UInt64]] = [:]

  struct Call: Sendable {
    let agent: Int
    let life: Int
    /// `nil`: the agent reports a scan.
    let request: DataSetRequest?
  }

  /// The stamp of the file is the first word of its checksum.
  static func file(_ path: String, version: UInt8) -> SharedFile {
    var file = SharedFile(path: path)
    file.size = 1 << 10
    file.checksum = DataChecksum(bytes: [UInt8](repeating: version, count: 32))
    file.stamp = file.version
    return file
  }

  func files(on agent: Int) -> [SharedFile] { unmounted.contains(agent) ? [] : disks[agent] ?? [] }

  func probe(on agent: Int) -> DirectoryProbe {
    DirectoryProbe(identity: unmounted.contains(agent) ? 2 : 3, isEmpty: unmounted.contains(agent))
  }

  func scan(on agent: Int) -> DataSetInventory {
    let entries = files(on: agent).map { file in
      var entry = DataSetInventory.Entry(file: file.path, size: file.size)
      entry.identity = file.version
      return entry
    }
    var root = DataSetInventory.Entry(path: "", kind: .directory)
    root.identity = probe(on: agent).identity
    root.isMountPoint = true
    for entry in entries { root.add(entry) }
    return DataSetInventory([root] + entries)
  }
}

extension Workload {
  /// Adds a user whose jobs read the shared directory.
  mutating func addDataSetReaders() {
    let requests = (0..<random.within(1...4)).map { index in
      var spec = JobSpec(id: JobID("reader\(index)"), user: "reader")
      var template = part(random.within(1...4), of: random.pick(nodes), priority: 0)
      template.inputs = [SimulatedDataSet.input]
      spec.append(template, behaviours(random.within(2...12)))
      let time = Instant(microseconds: 0) + random.span(.zero, .seconds(40))
      return Client.PlannedRequest(request: .submit(spec), time: time, mayBeRefused: true)
    }
    clients.append(requests)
  }
}

// Searches in the shared directory. The master's core chooses the versions, and the agent's core fetches them.
extension World {
  mutating func addDataSet() {
    let files = SimulatedDataSet.paths.enumerated().map { SimulatedDataSet.file($1, version: UInt8($0 + 1)) }
    let hasParts = agents.count > 2 && random.chance(0.5)
    for (index, agent) in stride(from: 0, to: agents.count, by: 2).enumerated() {
      share.disks[agent] = hasParts ? [files[index % files.count]] : files
    }
  }

  /// Runs at each tick of an agent. It sometimes reports its files, and they sometimes change.
  mutating func scanDataSet(on agentIndex: Int) {
    guard let files = share.disks[agentIndex], random.chance(0.5) else { return }
    let scan = share.scan(on: agentIndex)
    let name = agents[agentIndex].name
    callMaster(from: agentIndex, nil) { .dataSetScanned($0, scan, set: SimulatedDataSet.name, node: name) }
    if faults.isHealed || random.chance(0.2) { share.unmounted.remove(agentIndex) }
    guard !faults.isHealed, share.recorded.contains(agentIndex), random.chance(0.05) else { return }
    addTrace(.agent(agentIndex), 48, "its shared directory changes")
    if random.chance(0.7) {
      share.unmounted.insert(agentIndex)
    } else {
      share.disks[agentIndex]?[0] = SimulatedDataSet.file(
        files[0].path,
        version: UInt8(random.within(3...255))
      )
    }
  }

  mutating func findShared(_ names: [DataName], for spawn: AgentEffect.Spawn, on agentIndex: Int) {
    guard let input = names.first(where: { $0.set == SimulatedDataSet.name }) else {
      return post(.agentEvent(.sharedFound(spawn.attempt, .found(SharedInputs()))), to: .agent(agentIndex))
    }
    // Without an answer, the agent asks again.
    post(.agentEvent(.sharedFound(spawn.attempt, .pending)), to: agentIndex, after: .seconds(1))
    guard share.recorded.count == share.disks.count else { return }
    let reader = TaskAttempt(attempt: spawn.attempt, task: spawn.task)
    let request = DataSetRequest(input, of: reader, on: agents[agentIndex].name)
    callMaster(from: agentIndex, request) { .dataSetRequested($0, request) }
  }

  private mutating func callMaster(
    from agentIndex: Int,
    _ request: DataSetRequest?,
    _ event: (RequestNumber) -> MasterEvent
  ) {
    guard master.lifecycle.isUp, !isPartitioned(.agent(agentIndex), .master) else { return }
    let number = master.takeRequest()
    share.calls[number] = .init(
      agent: agentIndex,
      life: agents[agentIndex].lifecycle.number,
      request: request
    )
    post(.masterEvent(event(number)), to: .master)
  }

  mutating func endDataSetCall(_ number: RequestNumber, with answer: Answer) {
    guard let call = share.calls.removeValue(forKey: number), isAlive(.agent(call.agent), call.life) else {
      return
    }
    if case .share(.recorded) = answer { share.recorded.insert(call.agent) }
    guard var request = call.request else { return }
    let result: DataSetSearchResult
    switch (answer, request.survey) {
    case (.share(.nodes(let nodes, let isPinned)), _):
      request.survey = survey(request.input, on: nodes)
      if !isPinned, request.survey?.gap != nil, !isPlanted(.ignoresDataSetGaps) {
        invariants.tally[.dataSetIncomplete] += 1
        return
      }
      return callMaster(from: call.agent, request) { .dataSetRequested($0, request) }
    case (.share(.versions(let choices, _)), let survey?):
      result = .found(inputs(choices, in: survey, for: request.node))
    case (.refused(let refusal), let survey?) where refusal.code == .conflict && survey.faults.isEmpty:
      invariants.tally[.sharedVersionsDiffer] += 1
      result = .missing(refusal.message)
    default: return
    }
    post(.agentEvent(.sharedFound(request.reader.attempt, result)), to: .agent(call.agent))
  }

  private func survey(_ input: DataName, on nodes: [SharingNode]) -> DataSetSurvey {
    var survey = DataSetSurvey(of: input)
    for node in nodes {
      if node.state == .up, let i = agents.firstIndex(where: { $0.name == node.name && $0.lifecycle.isUp }) {
        survey.add(share.files(on: i), probes: [share.probe(on: i)], of: node)
      } else {
        survey.add(silent: node, problem: "no answer")
      }
    }
    return survey
  }

  private func inputs(_ choices: [Int?], in survey: DataSetSurvey, for reader: String) -> SharedInputs {
    var found = SharedInputs()
    found.inputs = [survey.input]
    for case (let file, let choice?) in zip(survey.files, choices) {
      let version = file.versions[choice]
      guard let name = try? DataName(set: SimulatedDataSet.name, path: version.file.path),
        let checksum = version.file.checksum
      else { continue }
      let holders = version.holders.map { survey.nodes[Int($0)].name }
      if holders.contains(reader) {
        found.local[name] = version.file.stamp
      } else {
        let item = DataItem(name: name.sharedVersion(checksum), size: version.file.size, checksum: checksum)
        found.remote[item.name] = DataLocation(item, at: holders)
      }
    }
    return found
  }

  /// Checks that a starting task has all shared files, in the same versions as the other tasks of its job.
  mutating func checkSharedInputs(of spawn: AgentEffect.Spawn, on agentIndex: Int) {
    let fetched = spawn.inputs.compactMap { agents[agentIndex].machine.data[$0]?.item.checksum.firstWord }
    let versions = (fetched + (spawn.dataSetSearch.found?.local ?? [:]).values).sorted()
    if !fetched.isEmpty { invariants.tally[.readRemoteDataSet] += 1 }
    let first = share.versionsByJob[spawn.job] ?? versions
    share.versionsByJob[spawn.job] = first
    guard versions != first || versions.count != SimulatedDataSet.paths.count else { return }
    reportViolation(
      SimulatedDataSet.invariant,
      "\(spawn.attempt) reads \(versions), and the first task has read \(first)"
    )
  }
}
