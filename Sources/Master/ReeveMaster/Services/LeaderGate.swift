import GRPCCore
import ReeveCore
import ReeveEtcd
import ReeveGateway
import ReeveModel
import ReeveRuntime
import SwiftProtobuf

/// The only way from the gRPC services for users to the leader. A method must name its action to get through.
struct LeaderGate: Sendable {
  private let leader: LeaderAPI
  private let feed: EventHub
  private let gate: Gate

  init(_ leader: LeaderAPI, feed: EventHub, gate: Gate) {
    self.leader = leader
    self.feed = feed
    self.gate = gate
  }

  /// Admits a call if the caller's level allows the action.
  func enter(_ context: ServerContext, for action: AccessAction) throws(Refusal) -> UserCall {
    let permit = try gate.authorize(context.peer, action, object: context.descriptor.method)
    let token: UserToken? = if case .user(let token) = context.peer.identity { token } else { nil }
    return call(with: GuardedCluster(leader, feed: feed, permit: permit, token: token), context: context)
  }

  /// Throws the fault of etcd, if there is one.
  func checkStore() throws(Refusal) { if let fault = leader.masterGroup.etcd?.fault { throw fault } }

  /// Runs a handler. If etcd fails, this throws the fault instead of waiting for the journal.
  func runHandler<R: Sendable>(_ body: @escaping @Sendable () async throws -> R) async throws -> R {
    try await PublicMethod.refusing {
      guard let etcd = leader.masterGroup.etcd else { return try await body() }
      return try await etcd.unlessFaulty(body)
    }
  }

  /// Lets the master itself see the cluster as a user does.
  func call(as reader: Caller) throws(Refusal) -> UserCall {
    let permit = try gate.authorize(reader, at: "", .view, object: "message")
    return call(with: GuardedCluster(leader, feed: feed, permit: permit, token: nil))
  }

  /// Creates the call of a caller that this gate or the HTTP gateway has admitted.
  func call(with cluster: GuardedCluster, context: ServerContext? = nil) -> UserCall {
    UserCall(cluster: cluster, runtime: leader.runtime, masters: leader.masterGroup, context: context)
  }
}

/// A call that has passed the gate.
struct UserCall: Sendable {
  let cluster: GuardedCluster
  /// Relays to nodes need the runtime. They must first authorize their task with `cluster`.
  let runtime: MasterRuntime
  let masters: MasterGroup
  /// The text by which the client marks the repeats of this call. Empty: none.
  var requestID = ""
  /// `nil`: the method has a stream.
  var request: (method: String, message: any Message)?
  /// `nil`: the call has come over HTTP.
  let context: ServerContext?

  var permit: Permit { cluster.permit }
  var caller: Caller { cluster.caller }
}

extension MasterEvent {
  /// Makes the core check the inputs of submitted tasks, unless the caller may read all jobs.
  func limited(to caller: Caller) -> MasterEvent { caller.ownsAllJobs ? self : .restricted(self) }
}
