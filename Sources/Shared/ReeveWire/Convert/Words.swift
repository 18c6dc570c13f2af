import ReeveModel

/// Enum cases are words on the wire. The tables are built once, because views of many tasks need them often.
extension FailureReason {
  private static let byCode = Dictionary(uniqueKeysWithValues: allCases.map { ($0.code, $0) })

  init(wire code: String) throws(WireError) {
    guard let reason = Self.byCode[code] else { throw WireError("reason", "unknown reason \"\(code)\"") }
    self = reason
  }
}

extension QueueOrder {
  init(wire word: String) throws(WireError) {
    guard let order = Self(word: word) else {
      throw WireError("policy", "unknown policy \(word.quoted); use one of: \(Self.words)")
    }
    self = order
  }
}

extension TaskState {
  private static let phases = allCases.map(\.phase)
  private static let byPhase = Dictionary(uniqueKeysWithValues: allCases.map { ($0.phase, $0) })

  /// The same text as `phase`, which is slower because it uses reflection.
  var phaseWord: String { Self.phases[Int(rawValue)] }

  init(wire phase: String) throws(WireError) {
    guard let state = Self.byPhase[phase] else { throw WireError("phase", "unknown phase \"\(phase)\"") }
    self = state
  }
}

extension NodeStatus.Liveness {
  init(wire word: String) throws(WireError) {
    guard let state = Self(rawValue: word) else {
      throw WireError("state", "unknown node state \"\(word)\"")
    }
    self = state
  }
}

extension FrameworkView.Presence {
  init(wire word: String) throws(WireError) {
    guard let state = Self(rawValue: word) else {
      throw WireError("state", "unknown framework state \"\(word)\"")
    }
    self = state
  }
}

extension FrameworkView.OfferCode {
  init(wire word: String) throws(WireError) {
    guard let code = Self(rawValue: word) else { throw WireError("code", "unknown code \"\(word)\"") }
    self = code
  }
}

extension RackView.Connectivity {
  init(wire word: String) throws(WireError) {
    guard let state = Self(rawValue: word) else {
      throw WireError("state", "unknown rack state \"\(word)\"")
    }
    self = state
  }
}
