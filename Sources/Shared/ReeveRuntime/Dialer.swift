import GRPCCore
package import ReeveModel

/// A channel on which a process of the cluster has completed its handshake. Its owner must close it.
///
/// It never reconnects. After its connection has ended, all calls fail as unavailable.
package struct PeerConnection: Sendable {
  package let address: Address
  package let opened: OpenChannel
  /// The time to add to timeouts on this link: five round trips, in which TCP can repeat a packet twice.
  package let allowance: TimeSpan
}

/// Connects to the first of several servers that answers (Happy Eyeballs, RFC 8305).
package struct Dialer: Sendable {
  private let kind: ProcessName.Kind
  private let credentials: Credentials
  var interceptors: [any ClientInterceptor] = []

  /// Addresses that are tried together, and the time after which the next group joins them.
  package typealias Group = (addresses: [Address], headStart: TimeSpan)

  private enum Outcome: Sendable {
    case connected(PeerConnection)
    case failed(Address, any Error)
    case groupDue(Int)
    case expired
  }

  /// A server that has failed is tried again while others are pending, because it may be the next leader.
  private static let retryPause = TimeSpan.milliseconds(250)
  /// A longer round trip means that a process was suspended or overloaded.
  private static let roundTripMax = TimeSpan.seconds(1)

  package init(_ kind: ProcessName.Kind, credentials: Credentials) {
    self.kind = kind
    self.credentials = credentials
  }

  /// Connects to one address of the groups. A group loses its head start when all its addresses have failed.
  /// - Throws: `PeerTimeout` after `limit`, or the error of an address when all have failed.
  @concurrent package func connect(to candidates: [Group], within limit: TimeSpan) async throws
    -> PeerConnection
  {
    let groups = candidates.filter { !$0.addresses.isEmpty }
    let isBusy = LatestValue<Bool>()
    let result = await withTaskGroup(of: Outcome.self, returning: Result<PeerConnection, any Error>?.self) {
      tasks in
      tasks.addTask { await Self.announce(.expired, after: limit) }
      var startedGroups = 0
      var pending = Set<Address>()
      var result: Result<PeerConnection, any Error>?
      var failure: (any Error)? = nil
      var outcome: Outcome? = .groupDue(0)
      race: while let current = outcome, !Task.isCancelled {
        outcome = nil
        switch current {
        case .expired: break race
        case .connected(let connection):
          result = .success(connection)
          break race
        case .failed(let address, let error):
          // The former address of a master may belong to another program now.
          if failure == nil || failure is UntrustedServer { failure = error }
          pending.remove(address)
          if pending.isEmpty, startedGroups == groups.count {
            result = .failure(failure ?? error)
            break race
          }
          if pending.isEmpty { outcome = .groupDue(startedGroups) }
          tasks.addTask { await dial(address, after: Self.retryPause, isBusy) }
        case .groupDue(let index):
          guard index == startedGroups, index < groups.count else { break }
          startedGroups += 1
          pending.formUnion(groups[index].addresses)
          for address in groups[index].addresses {
            tasks.addTask { await dial(address, after: .zero, isBusy) }
          }
          tasks.addTask { await Self.announce(.groupDue(index + 1), after: groups[index].headStart) }
        }
        if outcome == nil { outcome = await tasks.next() }
      }
      tasks.cancelAll()
      if case .connected(let unused)? = outcome { unused.opened.close() }
      for await case .connected(let unused) in tasks { unused.opened.close() }
      return result
    }
    if let result { return try result.get() }
    try Task.checkCancellation()
    throw PeerTimeout(span: limit, mayBeBusy: isBusy.value == true)
  }

  private static func announce(_ outcome: Outcome, after span: TimeSpan) async -> Outcome {
    try? await Task.sleep(span)
    return outcome
  }

  /// Sets `isBusy` if the try is cancelled, and more time could have helped.
  private func dial(_ address: Address, after pause: TimeSpan, _ isBusy: LatestValue<Bool>) async -> Outcome {
    if pause > .zero { try? await Task.sleep(pause) }
    let distrust = LatestValue<UntrustedServer>()
    var channel: OpenChannel?
    do {
      try Task.checkCancellation()
      let opened = try openChannel(
        to: address,
        kind,
        credentials: credentials,
        distrust: distrust,
        interceptors: interceptors
      )
      channel = opened
      let roundTrip = min(try await opened.awaitHandshake(), Self.roundTripMax)
      return .connected(
        PeerConnection(address: address, opened: opened, allowance: .microseconds(5 * roundTrip.microseconds))
      )
    } catch {
      // A host name may take long to resolve, or have further addresses.
      if Task.isCancelled, let channel, channel.isConnected || !address.isNumeric { isBusy.value = true }
      channel?.close()
      return .failed(address, distrust.value ?? error)
    }
  }
}
