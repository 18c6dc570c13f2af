import ReeveCore
import ReeveModel

// The nodes' stores, and the files that nodes fetch from each other.
extension World {
  /// The size of a node's cache in bytes, so small that files are evicted.
  static var cacheBytes: Int64 { 64 << 10 }

  /// Stores the output files of a task, before its end is reported.
  mutating func publish(_ spawn: AgentEffect.Spawn, on agentIndex: Int) -> [WrittenFile] {
    guard !spawn.template.outputs.isEmpty, let paths = try? spawn.outputPatterns() else { return [] }
    // Each third task is random. The others give the same files for the same inputs.
    let seed = spawn.task.rawValue.isMultiple(of: 3) ? spawn.attempt.rawValue : spawn.task.rawValue
    let content = spawn.inputs.reduce(seed) { $0 &* 31 &+ (fileContents[$1.origin] ?? 0) }
    fileContents[spawn.attempt] = content
    var storedData: [HeldData] = []
    for path in paths {
      guard let name = try? DataName(set: spawn.fileID.text, path: path),
        let checksum = DataChecksum(
          bytes: (0..<32).map { (i: Int) in UInt8(truncatingIfNeeded: content >> (8 * i)) }
        )
      else { continue }
      let size = Int64(random.pick([0, 1, 1 << 10, 20 << 10]))
      let item = DataItem(name: name.bound(to: spawn.attempt), size: size, checksum: checksum)
      storedData.append(HeldData(item, isCopy: false))
    }
    for data in storedData { agents[agentIndex].machine.data[data.item.name] = data }
    if agents[agentIndex].lifecycle.isUp { post(.stored(storedData), to: .agent(agentIndex)) }
    if faults.losesOutputs, now < faults.healsAt, random.chance(0.3) { loseOutputs(of: spawn.fileID) }
    return storedData.map { WrittenFile($0.item) }
  }

  /// Deletes about half of a job's files on each node.
  private mutating func loseOutputs(of job: JobID) {
    for i in agents.indices {
      let names = agents[i].machine.data.keys.sorted().filter { $0.set == job.text && random.chance(0.5) }
      guard !names.isEmpty else { continue }
      for name in names { agents[i].machine.data[name] = nil }
      agents[i].machine.unnoticedLosses += names
      if agents[i].lifecycle.isUp { post(.dataLost(names), to: .agent(i)) }
    }
  }

  mutating func fetch(_ item: DataItem, from address: String, to agentIndex: Int) {
    let incarnation = agents[agentIndex].lifecycle.number
    let time = now + random.skewedSpan(.milliseconds(1), .seconds(1))
    queue.schedule(.transferred(agent: agentIndex, life: incarnation, item, from: address), at: time)
  }

  /// Ends the transfer of a file. Some transfers fail without a reason.
  mutating func transferred(_ item: DataItem, from address: String, to agentIndex: Int) {
    let source = agents.firstIndex { $0.name == address }
    let isServed = source.map { agent in
      let isShared =
        item.name.isSharedVersion && share.files(on: agent).contains { $0.checksum == item.checksum }
      return agents[agent].lifecycle.isUp && !isPartitioned(.agent(agent), .agent(agentIndex))
        && (isShared || agents[agent].machine.data[item.name]?.item == item)
    }
    guard isServed == true, random.chance(0.9) else {
      invariants.tally[.fetchFailed] += 1
      return post(.fetchFailed(item, from: address), to: .agent(agentIndex))
    }
    invariants.tally[.fetched] += 1
    agents[agentIndex].machine.data[item.name] = HeldData(item, isCopy: true)
    post(.fetched(item), to: .agent(agentIndex))
  }

  /// Checks that a starting task has its inputs.
  mutating func checkInputs(of spawn: AgentEffect.Spawn, on agentIndex: Int) {
    guard !spawn.template.inputs.isEmpty, let names = try? spawn.inputNames() else { return }
    invariants.tally[.readData] += 1
    if spawn.template.inputs == [SimulatedDataSet.input] {
      return checkSharedInputs(of: spawn, on: agentIndex)
    }
    let machine = agents[agentIndex].machine
    for name in names where machine.data[name] == nil && !machine.unnoticedLosses.contains(name) {
      reportViolation(
        "a task starts with its inputs there",
        "\(spawn.attempt) starts on node \(agentIndex), which does not have \(name)"
      )
    }
  }
}
