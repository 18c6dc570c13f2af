import ReeveCore
import ReeveModel

// Copies of the files of idle machines, in the object storage or on a node that stays.
extension World {
  mutating func saveFiles(_ request: FileSaveRequest) {
    let time = now + random.skewedSpan(.milliseconds(1), .seconds(1))
    queue.schedule(.cloud(.save(request, life: master.lifecycle.number)), at: time)
  }

  /// Performs a request at its agent. The answer may take so long that more attempts end meanwhile.
  mutating func save(_ request: FileSaveRequest, life: Int) {
    let problem = copyFiles(for: request) ? nil : "as it happens"
    addTrace(.master, 71, "saves the files of node \(request.name): \(problem ?? "done")")
    let time = now + random.skewedSpan(.milliseconds(1), .seconds(5))
    queue.schedule(.cloud(.saveReply(request, problem: problem, life: life)), at: time)
  }

  private mutating func copyFiles(for request: FileSaveRequest) -> Bool {
    guard let i = agent(at: request.address), !occurs(.saveFailed) else { return false }
    let originals = agents[i].machine.data.values.filter { !$0.isCopy }.sorted { $0.item.name < $1.item.name }
    if let address = request.keeper {
      guard let keeper = agent(at: address), cloud.machines[keeper] == nil else { return false }
      for data in originals { agents[keeper].machine.data[data.item.name] = data }
      post(.stored(originals), to: .agent(keeper))
    } else {
      for data in originals { cloud.bucket[data.item.name] = data.item }
    }
    invariants.tally[request.keeper == nil ? .savedToStorage : .savedToNode] += 1
    observe(.filesSaved(agent: i, running: agents[i].machine.running.map(\.spawn.attempt)))
    return true
  }

  /// The running agent with an address.
  private func agent(at address: String) -> Int? {
    agents.firstIndex { $0.name == address && $0.lifecycle.isUp }
  }

  mutating func searchStorage(for names: [DataName], by agentIndex: Int) {
    let storedItems = names.compactMap { cloud.bucket[$0] }
    if !storedItems.isEmpty { post(.foundInStorage(storedItems), to: .agent(agentIndex)) }
  }
}
