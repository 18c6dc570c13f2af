import GRPCCore
import ReeveModel
import Synchronization

/// The addresses of a cluster's masters, and the one to use now. Each master forwards to the leader.
package final class MasterEndpoints: Sendable {
  package let addresses: [Address]
  private let index = Atomic<Int>(0)

  package init(_ addresses: [Address]) {
    precondition(!addresses.isEmpty, "a cluster without an address")
    self.addresses = addresses
  }

  package var current: Address { addresses[index.load(ordering: .relaxed)] }

  /// Makes the next address the current one, unless another call has already left `address`.
  package func switchMaster(from address: Address) {
    let oldIndex = index.load(ordering: .relaxed)
    guard addresses[oldIndex] == address else { return }
    _ = index.compareExchange(
      expected: oldIndex,
      desired: (oldIndex + 1) % addresses.count,
      ordering: .relaxed
    )
  }

  /// Whether a call failed because the master is gone. Another master, or the same one later, may accept it.
  package static func isGone(_ error: any Error) -> Bool {
    // With `aborted`, a master rejects a stream for good.
    if let error = error as? RPCError, error.code == .aborted { return false }
    return error is PeerTimeout || error is UntrustedServer || Refusal(error)?.code == .unavailable
  }

  /// Runs `body` with a channel to a master. If the master is gone, it tries the next one.
  /// - Throws: The error of `body`. If all masters are gone, the error of the last try.
  @concurrent package func withChannel<Result: Sendable>(
    credentials: Credentials,
    body: @escaping @concurrent @Sendable (Channel) async throws -> Result
  ) async throws -> Result {
    var tries = addresses.count
    while true {
      let address = current
      do {
        return try await ReeveRuntime.withChannel(to: address, .master, credentials: credentials, body: body)
      } catch {
        guard Self.isGone(error) else { throw error }
        switchMaster(from: address)
        tries -= 1
        guard tries > 0, !Task.isCancelled else { throw error }
      }
    }
  }
}
