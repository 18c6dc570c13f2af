package import ReeveEtcd
package import ReeveGateway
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
  /// The address for HTTP, on loopback unless `web` has a certificate. `nil`: the port is ten above that of
  /// `address`, or any free one.
  package var http: Address?
  /// The address for Prometheus. `nil`: there is none.
  package var metrics: Address?
  package var web: WebSettings
  /// The etcd store that masters on several machines share. `nil`: the masters share the data directory.
  package var store: EtcdURL?
  /// The smallest growth of the journal between two snapshots, in bytes without compression. If half of the
  /// last snapshot is more, that counts.
  package var snapshotBytes: Int
  /// The maximum size of racks that the master forms from nodes without a named rack.
  package var rackSize: Int
  /// A node is lost after this silence.
  package var nodeTimeout: TimeSpan
  /// The longest time for which a framework may keep an offer that others need.
  package var answerTimeMax: TimeSpan
  /// A task fails when it has lost its node this many times.
  package var nodeLosses: UInt8
  /// Agents keep files for this time after the end of their job.
  package var keepFinished: TimeSpan
  /// The archive keeps jobs for this time after their end.
  package var keepHistory: TimeSpan
  /// The number of daily backups that the leader keeps. 0: it makes none.
  package var keepBackups: Int
  /// The number of finished jobs that stay in memory. `nil`: the default of the core.
  package var archiveAfter: Int?
  /// The S3 URL to which the machines of pools copy the files of tasks. `nil`: there is none.
  package var storage: String?
  /// Whether the parent process starts the master again when it exits.
  package var isSupervised = false

  /// The replay of this much takes less than a second.
  package static let defaultSnapshotBytes = 16 << 20
  /// A year, and time for its report.
  package static let defaultKeepHistory = TimeSpan.seconds(400 * 86_400)
  /// Damage that is noticed after a weekend still has an earlier backup.
  package static let defaultKeepBackups = 3

  package init(
    address: Address,
    data: String,
    localAccess: AccessLevel? = .user,
    http: Address? = nil,
    metrics: Address? = nil,
    web: WebSettings = WebSettings(),
    store: EtcdURL? = nil,
    snapshotBytes: Int = defaultSnapshotBytes,
    rackSize: Int = Limits.defaultRackSize,
    nodeTimeout: TimeSpan = Limits.defaultNodeTimeout,
    answerTimeMax: TimeSpan = Limits.defaultAnswerTimeMax,
    nodeLosses: UInt8 = Limits.defaultNodeLosses,
    keepFinished: TimeSpan = Limits.defaultFileRetention,
    keepHistory: TimeSpan = defaultKeepHistory,
    keepBackups: Int = defaultKeepBackups,
    archiveAfter: Int? = nil,
    storage: String? = nil
  ) {
    self.address = address
    self.data = data
    self.localAccess = localAccess
    self.http = http
    self.metrics = metrics
    self.web = web
    self.store = store
    self.snapshotBytes = snapshotBytes
    self.rackSize = rackSize
    self.nodeTimeout = nodeTimeout
    self.answerTimeMax = answerTimeMax
    self.nodeLosses = nodeLosses
    self.keepFinished = keepFinished
    self.keepHistory = keepHistory
    self.keepBackups = keepBackups
    self.archiveAfter = archiveAfter
    self.storage = storage
  }

  /// The addresses to try for HTTP, in order of preference. `ownAddress` is the address for gRPC.
  func httpAddresses(beside ownAddress: Address) -> [Address] {
    if let http { return [http] }
    // The next ports may belong to other masters on this machine, so this one is ten higher.
    let preferredPort = ownAddress.port + 10
    let host = web.usesHTTPS || ownAddress.isLoopback ? ownAddress.host : "127.0.0.1"
    return [
      Address(host: host, port: preferredPort < 65_536 ? preferredPort : 0), Address(host: host, port: 0),
    ]
  }
}

extension WebSettings {
  /// Rejects an address at which tokens would cross the network unencrypted.
  package func check(_ http: Address?) throws(Refusal) {
    if let http, !http.isLoopback, !usesHTTPS {
      throw Refusal(
        .invalid,
        field: "--http",
        "\(http) isn't a loopback address, and the web page has no certificate",
        hint: "add --http-cert and --http-key, or use --http 127.0.0.1:\(http.port) and a tunnel: ssh -L "
          + "\(http.port):127.0.0.1:\(http.port) HOST"
      )
    }
  }
}
