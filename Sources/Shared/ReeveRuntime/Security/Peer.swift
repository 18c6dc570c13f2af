package import GRPCCore
import NIOCore
package import ReeveModel

/// The authenticated client of a call.
package struct Peer: Sendable {
  package enum Identity: Hashable, Sendable {
    case anonymous
    case user(UserToken)
    case process(CertifiedProcess)
  }

  /// The classes of clients, for the list of those that may call a method.
  package enum Category: Hashable, Sendable {
    case anonymous
    case user
    case process(ProcessName.Kind)
  }

  package var identity: Identity
  /// The client's address. Behind a standby master, it is that of the standby.
  package var address: String
  /// `nil`: the client hasn't named its release, or calls the public API.
  package var version: ReleaseVersion?

  package init(_ identity: Identity, address: String) {
    self.identity = identity
    self.address = address
  }

  /// `nil`: the client isn't a user.
  package var caller: Caller? { if case .user(let token) = identity { token.caller } else { nil } }

  /// `nil`: the client isn't a process of the cluster.
  package var process: CertifiedProcess? { if case .process(let process) = identity { process } else { nil } }

  var category: Category {
    switch identity {
    case .anonymous: .anonymous
    case .user: .user
    case .process(let process): .process(process.name.kind)
    }
  }

  /// The number by which the client's token or certificate can be revoked. 0: it has none.
  var credential: UInt64 {
    switch identity {
    case .anonymous: 0
    case .user(let token): token.credential
    case .process(let process): process.id
    }
  }

  /// Throws unless the client is the agent of this node.
  package func check(isNode node: String) throws(Refusal) {
    guard process?.name == ProcessName(.node, node) else {
      throw Refusal(
        .denied,
        field: "certificate",
        "the certificate is for \(process?.name.description ?? "no process"), not for node \(node)",
        hint: "start the agent with the name under which it joined"
      )
    }
  }
}

extension ServerContext {
  /// The values that `PeerCheck` adds to an admitted call.
  struct Admission: TransportSpecific {
    let peer: Peer
    let metadata: Metadata
    let socket: SocketChannel
  }

  private var admission: Admission? { transportSpecific as? Admission }

  /// The client of this call.
  package var peer: Peer { admission?.peer ?? Peer(.anonymous, address: remotePeer) }

  /// Opens the faster way for the messages of this call.
  package func directStream() -> DirectStream { DirectStream(admission?.metadata ?? [:]) }

  /// Pings the connection of this call from now on, and closes it after a silence of `limit`.
  package func startPings(limit: TimeSpan) {
    guard let socket = admission?.socket else { return }
    SilenceDetector.start(on: socket, limit: .microseconds(limit.microseconds), needsAnswers: true)
  }
}
