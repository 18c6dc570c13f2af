package import ReeveEtcd
package import ReeveModel
package import ReeveRuntime

/// The options of a master process.
package struct MasterOptions: Sendable {
  /// The address for all clients, racks and other masters. Port 0: any free port.
  package var address: Address
  /// The data directory of the cluster. The master creates `token`, `address` and `master/` in it.
  package var data: String
  /// The access level of local users other than root and the user of the master. `nil`: they get no login.
  package var localAccess: AccessLevel?
  /// The address for HTTP. `nil`: the port is ten above that of `address`, or any free one.
  package var http: Address?
  /// Host names at which browsers may open the web page, besides those of this machine.
  package var httpNames: [String]
  /// The etcd store that masters on several machines share. `nil`: the masters share the data directory.
  package var store: EtcdURL?
  /// The smallest growth of the journal between two snapshots, in bytes without compression. If half of the
  /// last snapshot is more, that counts.
  package var snapshotBytes: Int
  /// The maximum size of racks that the master forms from nodes without a named rack.
  package var rackSize: Int
  /// A node is lost after this silence.
  package var nodeTimeout: TimeSpan
  /// A task fails when it has lost its node this many times.
  package var nodeLosses: UInt8
  /// Agents keep files for this time after the end of their job.
  package var keepFinished: TimeSpan

  /// The replay of this much takes less than a second.
  package static let defaultSnapshotBytes = 16 << 20

  package init(
    address: Address,
    data: String,
    localAccess: AccessLevel? = .user,
    http: Address? = nil,
    httpNames: [String] = [],
    store: EtcdURL? = nil,
    snapshotBytes: Int = defaultSnapshotBytes,
    rackSize: Int = Limits.defaultRackSize,
    nodeTimeout: TimeSpan = Limits.defaultNodeTimeout,
    nodeLosses: UInt8 = Limits.defaultNodeLosses,
    keepFinished: TimeSpan = Limits.defaultFileRetention
  ) {
    self.address = address
    self.data = data
    self.localAccess = localAccess
    self.http = http
    self.httpNames = httpNames
    self.store = store
    self.snapshotBytes = snapshotBytes
    self.rackSize = rackSize
    self.nodeTimeout = nodeTimeout
    self.nodeLosses = nodeLosses
    self.keepFinished = keepFinished
  }

  /// The addresses to try for HTTP, in order of preference. `own` is the address for gRPC.
  func httpAddresses(beside own: Address) -> [Address] {
    if let http { return [http] }
    // The next ports may belong to other masters on this machine, so this one is ten higher.
    let near = own.port + 10
    return [Address(host: own.host, port: near < 65_536 ? near : 0), Address(host: own.host, port: 0)]
  }
}
