package import ReeveModel

/// The files that the inputs of a launch select in data sets, in the versions of its job.
package struct SharedInputs: Equatable, Sendable {
  /// The inputs that the files replace. The others belong to jobs.
  package var inputs: Set<DataName> = []
  /// The stamps of the files in the node's own data sets.
  package var local: [DataName: UInt64] = [:]
  package var localBytes: Int64 = 0
  package var remote: [DataName: DataLocation] = [:]
  /// Their part of `TaskEnd.Detail.inputDigest`.
  package var digest: UInt64 = 0

  package init() {}
}

/// The answer to `findShared`. The texts are for the user.
package enum DataSetSearchResult: Equatable, Sendable {
  case found(SharedInputs)
  /// Nodes compute checksums, or no master answers. The launch waits without a limit.
  case pending
  /// No node or job has the data set of this input.
  case unknown(DataName)
  /// A node doesn't answer, or a file keeps changing.
  case unavailable(String)
  case missing(String)
}

/// The progress of a launch with inputs in data sets.
package struct DataSetSearch: Equatable, Sendable {
  /// `nil`: the search hasn't ended.
  package var found: SharedInputs?
  /// How often the found files were gone when the launch needed them.
  package private(set) var repeats = 0
  var failingSince: Instant?

  private static let repeatsMax = 2

  /// Discards the found files. `false`: there are none, or that has happened too often.
  package mutating func restart() -> Bool {
    guard found?.inputs.isEmpty == false, repeats < Self.repeatsMax else { return false }
    found = nil
    repeats = repeats + 1
    return true
  }
}

// Inputs in data sets: each launch asks for the versions of its job, and fetches those that the node lacks.
extension AgentCore {
  /// Replaces the inputs in data sets by the files to fetch. `false`: the launch waits for them.
  mutating func expandSharedInputs(of spawn: inout AgentEffect.Spawn) -> Bool {
    guard settings.searchesDataSets else { return true }
    if let found = spawn.dataSetSearch.found {
      spawn.inputs = spawn.inputs.filter { !found.inputs.contains($0) } + found.remote.keys.sorted()
      return true
    }
    let ownSet = spawn.fileID.text
    let prefix = "\(spawn.fileID):"
    let namesOwnSet = spawn.template.inputs.contains { $0.hasPrefix(prefix) }
    let names = spawn.inputs.filter { $0.mayBeShared && ($0.set != ownSet || namesOwnSet) }
    guard !names.isEmpty else { return true }
    spawn.inputs = []
    files.searchingSpawns[spawn.attempt] = spawn
    turn.fetches.append(.findShared(spawn, names))
    return false
  }

  mutating func finishDataSetSearch(_ result: DataSetSearchResult, for attempt: AttemptID, at now: Now) {
    guard var spawn = files.searchingSpawns.removeValue(forKey: attempt) else { return }
    let since = spawn.dataSetSearch.failingSince ?? now.boot
    let isOver = since + settings.dataWait <= now.boot
    switch result {
    case .found(let inputs): spawn.dataSetSearch.found = inputs
    case .pending: break
    case .missing(let message): return abandon(spawn, .dataMissing, message, at: now)
    case .unavailable(let message) where isOver: return abandon(spawn, .dataUnavailable, message, at: now)
    case .unknown(let name) where isOver:
      let message =
        "The input \(name) isn't on any node that is up. List the shared directories with `reeve data`."
      return abandon(spawn, .dataMissing, message, missing: [name], at: now)
    case .unavailable, .unknown: spawn.dataSetSearch.failingSince = since
    }
    prepare(spawn, at: now)
  }
}
