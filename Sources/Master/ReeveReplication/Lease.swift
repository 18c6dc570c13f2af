/// The right to lead a cluster. Only one master holds it at a time.
package protocol Lease: Sendable {
  /// Shows that this master still decides. It is called several times per lease, and may block.
  func renew()

  /// Whether this master may act now. Effects leave only while it is `true`.
  var isHeld: Bool { get }

  /// Whether the lease isn't held, and no renewal will change that.
  var isLost: Bool { get }

  /// Publishes the leader's addresses for gRPC and for HTTP.
  func listens(at address: String, http: String)

  /// Chooses the standby that leads next.
  /// - Parameter successor: The address of the standby.
  func handOver(to successor: String)

  /// Gives up the lease. Nothing may be written or sent afterwards.
  func release()

  /// The leader, followed by the standbys.
  func masters() -> [MasterRecord]
}

extension Lease {
  package var isLost: Bool { !isHeld }
}
