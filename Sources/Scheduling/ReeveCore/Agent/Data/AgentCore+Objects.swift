package import ReeveModel

// Inputs in S3: each launch asks for the current versions, and then fetches those that the store lacks.
extension AgentCore {
  /// Asks for the objects that a launch names, if the node allows all of them.
  mutating func findObjects(_ names: [DataName], for spawn: AgentEffect.Spawn, at now: Now) {
    if let problem = names.lazy.compactMap(settings.objectInputs.problem).first {
      return abandon(spawn, .dataUnavailable, problem, at: now)
    }
    files.searchingSpawns[spawn.attempt] = spawn
    turn.fetches.append(.findObjects(spawn.attempt, names))
  }

  mutating func finishObjectSearch(_ result: ObjectSearchResult, for attempt: AttemptID, at now: Now) {
    guard var spawn = files.searchingSpawns.removeValue(forKey: attempt) else { return }
    switch result {
    case .found(let sizes):
      spawn.objects = sizes
      prepare(spawn, at: now)
    case .missing(let message): abandon(spawn, .dataMissing, message, at: now)
    case .failed(let message): abandon(spawn, .dataUnavailable, message, at: now)
    }
  }
}

/// The answer of S3 about the inputs of a launch.
package enum ObjectSearchResult: Equatable, Sendable {
  /// The size of each object in bytes, by its name with the version.
  case found([DataName: Int64])
  /// An object doesn't exist, or a prefix has none. The text is for the user.
  case missing(String)
  case failed(String)
}
