extension MasterEffect {
  package var isRecord: Bool { if case .record = self { true } else { false } }
  fileprivate var isOffer: Bool { if case .offered = self { true } else { false } }
  fileprivate var isWelcome: Bool { if case .welcomed = self { true } else { false } }
  fileprivate var isAnswer: Bool { if case .answered = self { true } else { false } }
}

extension [MasterEffect] {
  /// Removes and returns the effects that may leave before the turn's entries are durable.
  ///
  /// They still wait for the entries of earlier turns. There are two kinds:
  ///
  /// - Answers at the start of the turn. They show only earlier changes, so that their clients wait for one
  ///   sync less.
  /// - Offers. An offer acknowledges nothing and can be rescinded at any time. A framework receives free
  ///   resources one sync sooner. If the turn also welcomes a framework, all offers stay, because the welcome
  ///   must be first on its stream.
  package mutating func takeEarlyEffects() -> [MasterEffect] {
    let answers = prefix(while: \.isAnswer)
    var earlyEffects = Array(answers)
    removeFirst(answers.count)
    if contains(where: \.isOffer), !contains(where: \.isWelcome) {
      earlyEffects += filter(\.isOffer)
      removeAll(where: \.isOffer)
    }
    return earlyEffects
  }
}
