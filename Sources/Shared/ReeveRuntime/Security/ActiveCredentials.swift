package import ReeveModel
import Synchronization

/// The numbers of the listed tokens and node certificates that are valid, and the rights of users.
///
/// This is an allow list. A credential that the journal doesn't know is rejected.
package final class ActiveCredentials: Sendable {
  private struct State {
    var ids: Set<UInt64> = []
    var users: [String: UserRecord] = [:]
    var observers: [@Sendable (Set<UInt64>) -> Void] = []
  }

  private let state = Mutex(State())

  package init() {}

  /// Unlisted credentials have the number 0, and are always valid.
  package func contains(_ id: UInt64) -> Bool { id == 0 || state.withLock { $0.ids.contains(id) } }

  package func insert(_ id: UInt64) { change { $0.insert(id) } }
  package func remove(_ id: UInt64) { change { $0.remove(id) } }
  package func remove(_ ids: [UInt64]) { change { $0.subtract(ids) } }
  package func replace(with ids: Set<UInt64>) { change { $0 = ids } }

  package func apply(_ record: UserRecord) { state.withLock { $0.users[record.name] = record } }

  /// Rejects the login of a task whose owner has no rights any more. Other logins pass.
  func checkOwner(of token: UserToken, at now: WallTime = .machine) throws(Refusal) {
    guard token.caller.origin == .task, let owner = state.withLock({ $0.users[token.caller.user] }) else {
      return
    }
    let issued = WallTime(microseconds: token.expires * 1_000_000 - UserRecord.taskLoginLifetime.microseconds)
    try owner.checkRights(.work(since: issued, now: now))
  }

  /// Calls `observer` with the numbers that are removed from now on.
  package func observeRemovals(_ observer: @escaping @Sendable (Set<UInt64>) -> Void) {
    state.withLock { $0.observers.append(observer) }
  }

  private func change(_ body: (inout Set<UInt64>) -> Void) {
    let (removed, observers) = state.withLock { state in
      let previousIDs = state.ids
      body(&state.ids)
      return (previousIDs.subtracting(state.ids), state.observers)
    }
    if !removed.isEmpty { for observer in observers { observer(removed) } }
  }
}
