import ReeveCore
package import ReeveModel

// The test plays the frameworks.
extension MasterStory {
  package mutating func subscribe(
    _ id: String,
    on session: SessionNumber,
    role: String = "external",
    failover: TimeSpan = .seconds(60)
  ) {
    turn(.frameworkSubscribed(session, FrameworkInfo(id: JobID(id), role: role, failover: failover)))
  }

  /// Sends a framework's request. Its effects are in `sent`.
  package mutating func say(_ request: FrameworkRequest, on session: SessionNumber) {
    turn(.frameworkSaid(session, self.request(), request))
  }

  /// Demands slices of one shape under key 1.
  package mutating func demand(_ count: Int, of shape: Resources, on session: SessionNumber) {
    say(.demand([ShapeDemand(key: 1, resources: shape, count: count)]), on: session)
  }

  package mutating func accept(
    _ offers: [OfferID],
    _ count: Int,
    of id: String,
    cores: Int = 1,
    named addition: String = "a",
    on session: SessionNumber
  ) {
    var spec = JobSpec.of(0, id: id, cores: cores)
    for i in 0..<count { spec.append(name: "\(addition)-\(i)", template: 0, arguments: [], after: []) }
    spec.addition = addition
    say(.accept(offers, spec, hasRoom: true), on: session)
  }

  /// Offers to a framework in the last turn.
  package func offered(on session: SessionNumber) -> [FrameworkOffer] {
    sent.flatMap { effect -> [FrameworkOffer] in
      if case .offered(session, let offers) = effect { return offers }
      return []
    }
  }

  package func updates(on session: SessionNumber) -> [TaskUpdate] {
    sent.flatMap { effect -> [TaskUpdate] in
      if case .updated(session, let updates) = effect { return updates }
      return []
    }
  }

  package func rescinded(on session: SessionNumber) -> [OfferID] {
    sent.flatMap { effect -> [OfferID] in
      if case .rescinded(session, let offers, _) = effect { return offers }
      return []
    }
  }

  package func inverseOffers(on session: SessionNumber) -> [FrameworkInverseOffer] {
    sent.flatMap { effect -> [FrameworkInverseOffer] in
      if case .inverseOffered(session, let offers) = effect { return offers }
      return []
    }
  }

  /// The count in `fullReply`.
  package var reply: Result<Int, Refusal>? { fullReply?.map(\.count) }

  /// The answer of the last turn to a framework's request. `nil`: there was none.
  package var fullReply: Result<FrameworkReply, Refusal>? {
    sent.compactMap { effect -> Result<FrameworkReply, Refusal>? in
      if case .replied(_, let result) = effect { return result }
      return nil
    }.last
  }

  package var refusal: Refusal? {
    if case .failure(let refusal)? = reply { return refusal }
    return nil
  }
}
