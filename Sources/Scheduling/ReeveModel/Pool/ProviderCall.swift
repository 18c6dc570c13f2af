/// A call of a pool's provider. The runtime answers each call with exactly one `ProviderReply`, even if the
/// provider hangs.
package struct ProviderCall: Hashable, Sendable {
  package enum Operation: Hashable, Sendable {
    case list
    /// A new leader may repeat the call. The provider starts nothing twice for the same key.
    case start(count: Int, key: String)
    /// Stops machines by their IDs. They may be stopping or gone already.
    case stop([String])
  }

  package var pool: MachinePool
  package var operation: Operation

  package init(_ operation: Operation, of pool: MachinePool) {
    self.pool = pool
    self.operation = operation
  }

  /// The reply for a call that has failed.
  package func reply(_ failure: ProviderFailure) -> ProviderReply {
    switch operation {
    case .list: .listed(pool: pool.name, .failure(failure))
    case .start(_, let key): .started(pool: pool.name, key: key, .failure(failure))
    case .stop: .stopped(pool: pool.name, failure)
    }
  }
}

/// The result of a `ProviderCall`.
package enum ProviderReply: Hashable, Sendable {
  /// All machines of the pool that still exist.
  case listed(pool: String, Result<[ListedMachine], ProviderFailure>)
  /// The number of machines that exist for the key. Fewer than ordered: the provider had no more capacity.
  case started(pool: String, key: String, Result<Int, ProviderFailure>)
  /// `nil`: the provider is stopping the machines.
  case stopped(pool: String, ProviderFailure?)
}

/// A machine as its provider lists it.
package struct ListedMachine: Hashable, Sendable {
  package enum State: Sendable {
    /// It waits in the queue of a batch system.
    case queued
    /// It is starting or running.
    case active
    case stopping
    /// It is gone. A provider lists it so that a machine that ends at once isn't missed.
    case ended
  }

  /// Unique within the pool.
  package var id: String
  /// The key of the call that started it.
  package var key: String
  /// The name under which its agent joins.
  package var node: String
  package var state: State
  /// Why it is queued or has ended, as one line without a final period. Empty: unknown.
  package var reason = ""

  package init(id: String, key: String, node: String, isStopping: Bool = false) {
    self.id = id
    self.key = key
    self.node = node
    state = isStopping ? .stopping : .active
  }

  /// Whether it is stopping or gone.
  package var isStopping: Bool { state == .stopping || state == .ended }
}

/// The reason why a pool delivers no machines.
package struct ProviderFailure: Error, Hashable, Sendable {
  /// The raw values are part of the API.
  package enum FailureClass: String, Sendable, CaseIterable {
    case capacity
    case quota
    case denied
    case invalid
    case busy
    /// The provider hung, crashed or printed no valid answer.
    case failed
    /// Machines were started, but their nodes didn't join. Only the master finds this.
    case notJoined = "not-joined"
  }

  package var cause: FailureClass
  /// One line in lower case, without a final period.
  package var message: String

  package init(_ cause: FailureClass, _ message: String) {
    self.cause = cause
    self.message = message
  }
}
