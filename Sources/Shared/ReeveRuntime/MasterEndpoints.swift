import Foundation
import GRPCCore
import OrderedCollections
package import ReeveModel
import Synchronization

/// The addresses of a cluster's masters, as given and as learned from the leader. Each master forwards to it.
package final class MasterEndpoints: Sendable {
  private struct State {
    var addresses: [Address]
    /// The last list from the leader.
    var announced = ""
    /// The master on which the last call has failed. It may accept connections although it can't serve them.
    var failed: Address?
    var allowance = TimeSpan.zero
  }

  private let given: [Address]
  private let file: String?
  private let state: Mutex<State>

  /// The header in which the leader lists the current masters, comma-separated.
  static let header = "reeve-masters"
  /// Former masters are kept up to this number of addresses, because they may only be down for a while.
  private static let learnedMax = 8

  /// - Parameters:
  ///   - given: The addresses from a login, an invitation or an option. They are never forgotten.
  ///   - directory: Keeps the learned addresses, in a file that is named after the given ones. `nil`: none.
  package init(_ given: [Address], storedIn directory: String? = nil) {
    precondition(!given.isEmpty, "a cluster without an address")
    let file = directory.map { "\($0)/masters/\(given.list.prefix(200))" }
    var stored: [Address] = []
    // The check is cheaper than Foundation's error.
    if let file, access(file, R_OK) == 0, let text = try? String(contentsOfFile: file, encoding: .utf8) {
      stored = (try? [Address](parsing: text.filter { !$0.isNewline }, field: "")) ?? []
    }
    self.given = given
    self.file = file
    state = Mutex(State(addresses: Array(OrderedSet(stored + given))))
  }

  /// All known addresses, the last good one first.
  package var addresses: [Address] { state.withLock { $0.addresses } }
  package var current: Address { addresses[0] }
  /// The last list from the leader, for `learn` in other processes. Empty: none yet.
  package var announced: String { state.withLock { $0.announced } }
  /// The `PeerConnection.allowance` of the last connection.
  package var allowance: TimeSpan { state.withLock { $0.allowance } }

  /// Adds the masters that the leader has listed.
  package func learn(_ list: String) {
    state.withLock { state in
      guard !list.isEmpty, list != state.announced, let masters = try? [Address](parsing: list, field: "")
      else { return }
      state.announced = list
      // Behind a tunnel or on another machine, a master's loopback address leads to the wrong place.
      let isLocal = masters.contains { $0.isLoopback && state.addresses.contains($0) }
      prefer([state.addresses[0]] + masters.filter { isLocal || !$0.isLoopback }, &state)
    }
  }

  /// Makes the next connection try the other masters first.
  package func noteFailure(of address: Address) { state.withLock { $0.failed = address } }

  /// Does the same if the error of a call shows that its master is gone.
  package func noteFailure(of address: Address, with error: any Error) {
    if Self.isGone(error), !Task.isCancelled { noteFailure(of: address) }
  }

  private func prefer(_ first: [Address], _ state: inout State) {
    let addresses = Array(
      OrderedSet(Array(OrderedSet(first + state.addresses).prefix(Self.learnedMax)) + given)
    )
    guard addresses != state.addresses else { return }
    state.addresses = addresses
    // If the file can't be written, the next process starts with the given addresses.
    guard let file, Self.makeParent(of: file) else { return }
    try? (addresses.list + "\n").write(toFile: file, atomically: true, encoding: .utf8)
  }

  /// Creates directories only inside this user's own, because `sudo` may keep another user's home.
  private static func makeParent(of path: String) -> Bool {
    guard let slash = path.lastIndex(of: "/") else { return false }
    let parent = String(path[..<slash])
    var status = stat()
    if stat(parent, &status) == 0 { return status.st_uid == geteuid() }
    return makeParent(of: parent) && mkdir(parent, 0o700) == 0
  }

  /// Connects to the last good master, or to the fastest other one if it doesn't answer at once.
  ///
  /// With `noticesSilence` and several masters, the connection ends if its master falls silent.
  @concurrent package func connect(
    credentials: Credentials,
    within limit: TimeSpan,
    noticesSilence: Bool = false
  ) async throws -> PeerConnection {
    let known = state.withLock { $0 }
    var dialer = Dialer(.master, credentials: credentials)
    dialer.interceptors = [MasterHeaders(masters: self, needsHeartbeats: noticesSilence)]
    let candidates = known.addresses.filter { $0 != known.failed }
    // Users wait for their commands. Nodes come by the thousand, and each handshake costs the leader time.
    let headStart = TimeSpan.milliseconds(credentials.certificate == nil ? 150 : 1_000) + known.allowance
    let groups: [Dialer.Group] = [
      (Array(candidates.prefix(1)), headStart), (Array(candidates.dropFirst()), headStart),
      (known.failed.map { [$0] } ?? [], .zero),
    ]
    let connection = try await dialer.connect(to: groups, within: limit + known.allowance + known.allowance)
    state.withLock { state in
      state.failed = nil
      state.allowance = connection.allowance
      prefer([connection.address], &state)
    }
    if noticesSilence {
      // In these 30 round trips, TCP can repeat a packet four times.
      let silenceMax = TimeSpan.seconds(4) + .microseconds(6 * connection.allowance.microseconds)
      // The other masters may become known only through this connection.
      connection.opened.close(afterSilenceOf: silenceMax) { self.addresses.count > 1 }
    }
    return connection
  }

  /// Whether a call failed because the master is gone. Another master, or the same one later, may accept it.
  package static func isGone(_ error: any Error) -> Bool {
    // With `aborted`, a master rejects a stream for good.
    if let error = error as? RPCError, error.code == .aborted { return false }
    return error is PeerTimeout || error is UntrustedServer || Refusal(error)?.code == .unavailable
  }

  /// Runs `body` with a channel to a master that has answered within `limit`.
  /// - Throws: The error of `body`, or the reason why no master could be reached.
  @concurrent package func withChannel<Result: Sendable>(
    credentials: Credentials,
    within limit: TimeSpan = .seconds(10),
    body: @escaping @concurrent @Sendable (Channel) async throws -> Result
  ) async throws -> Result {
    let connection = try await connect(credentials: credentials, within: limit)
    defer { connection.opened.close() }
    do { return try await body(connection.opened.channel) } catch {
      noteFailure(of: connection.address, with: error)
      throw error
    }
  }
}

/// Learns the masters from the header of each answer, requests heartbeats, and adds the request ID.
private struct MasterHeaders: ClientInterceptor {
  let masters: MasterEndpoints
  let needsHeartbeats: Bool

  @concurrent func intercept<Input: Sendable, Output: Sendable>(
    request: StreamingClientRequest<Input>,
    context: ClientContext,
    next:
      @concurrent (StreamingClientRequest<Input>, ClientContext) async throws
      -> StreamingClientResponse<Output>
  ) async throws -> StreamingClientResponse<Output> {
    var request = request
    if needsHeartbeats { request.metadata.addString("1", forKey: SilenceDetector.header) }
    if let ids = RequestIDs.current, !request.metadata.contains(where: { $0.key == CommandID.header }) {
      request.metadata.addString(ids.next(for: context.descriptor.method), forKey: CommandID.header)
    }
    let response = try await next(request, context)
    for list in response.metadata[stringValues: MasterEndpoints.header] { masters.learn(list) }
    return response
  }
}
