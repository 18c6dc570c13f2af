import Foundation
package import ReeveModel
package import ReeveReplication
import ReeveRuntime
import ReeveWire

/// The keys of one cluster in etcd.
///
/// | key | value |
/// |---|---|
/// | `cluster` | the cluster's ID in hexadecimal, the version of the keys, and a hash of the cluster's token |
/// | `head` | the last position of the journal |
/// | `journal/POSITION/PIECE` | a frame, in pieces that etcd accepts |
/// | `snapshot` | the position, the number of parts and the version of the snapshot |
/// | `snapshots/POSITION/PART/PIECE` | the parts of the snapshot, as frames |
/// | `leader` | the leader, deleted with its lease |
/// | `masters/ADDRESS` | a standby, deleted with its lease |
/// | `members/ADDRESS` | a master, deleted when it stops, or three days after it has failed |
/// | `successor` | the address of the chosen successor |
/// | `term` | the highest term, if the journal was restored to an earlier state |
/// | `restore` | the value of `term` when a backup was restored |
/// | `usage/SLOT` | a sample of the cluster's load |
package struct EtcdStore: Sendable {
  let client: EtcdClient
  private let prefix: String

  /// The time limit for one request. By then, a failed member is noticed.
  var timeout: Duration { lease * 2 / 3 }
  /// The time limit for a read of many values, or for a large deletion.
  var longTimeout: Duration { lease * 10 }
  /// The silence after which another master replaces the leader.
  package var lease: Duration { client.url.lease }
  /// The reason why etcd can't be used, according to the recent calls of this store. `nil`: it works.
  package var fault: Refusal? { client.fault }

  package init(_ url: EtcdURL) {
    client = EtcdClient(url)
    prefix = url.prefix
  }

  /// The size of etcd's database.
  ///
  /// Newer versions of etcd report it only to the user `root`. For other users it returns an estimate.
  func usage() async throws -> EtcdUsage {
    do {
      return try await measuredUsage()
    } catch let error as JournalError where error.code == .unwritable {
      return EtcdUsage(bytes: client.url.quota / 8 * 3, fileBytes: 0, quota: client.url.quota)
    }
  }

  /// The size of etcd's database, never an estimate.
  /// - Throws: `JournalError`.
  package func measuredUsage() async throws -> EtcdUsage { try await client.usage(within: timeout) }

  func key(_ name: String) -> Data { Data((prefix + name).utf8) }

  /// Runs `operations` in one transaction if all comparisons hold, and `failureOperations` if not. If it fails, the
  /// changes may still have been made.
  /// - Throws: `JournalError`.
  func transact(
    if comparisons: [Etcdserverpb_Compare] = [],
    _ operations: [Etcdserverpb_RequestOp],
    else failureOperations: [Etcdserverpb_RequestOp] = [],
    within time: Duration? = nil
  ) async throws -> Etcdserverpb_TxnResponse {
    var request = Etcdserverpb_TxnRequest()
    request.compare = comparisons
    request.success = operations
    request.failure = failureOperations
    // Values get time for a link of 1 Mbit/s.
    let transferTime = Duration.microseconds(8 * operations.reduce(0) { $0 + $1.requestPut.value.count })
    return try await client.transact(request, within: time ?? timeout + transferTime)
  }

  /// The release that last changed the layout of the keys.
  private static let version = ReleaseVersion.baseline

  func putCluster(_ id: UInt128, token: String) -> Etcdserverpb_RequestOp {
    .put(key("cluster"), Data("\(String(id, radix: 16)) \(Self.version) \(token)".utf8))
  }

  /// Reads the ID of the cluster, or stores a new one if there is none.
  /// - Parameters:
  ///   - proposed: The ID for an empty store.
  ///   - token: The hash of the cluster's token, which must be the same on all masters.
  /// - Returns: The ID of the cluster.
  /// - Throws: `JournalError`.
  package func cluster(orElse proposed: UInt128, token: String) async throws -> UInt128 {
    let answer = try await transact(
      if: [.isAbsent(key("cluster"))],
      [putCluster(proposed, token: token), .put(key("head"), Data("0".utf8))],
      else: [.range(key("cluster"))]
    )
    if answer.succeeded { return proposed }
    let storedID = try read(answer.responses.first?.responseRange.kvs.first?.text ?? "")
    guard storedID.token == token else {
      throw JournalError(
        .otherCluster,
        "this master's token differs from the token of the cluster in this store",
        hint: "copy the file `token` from another master's data directory, or use another prefix in the "
          + "store's address"
      )
    }
    return storedID.cluster
  }

  /// Reads the ID of the cluster.
  /// - Returns: `nil` if the store is empty.
  /// - Throws: `JournalError`.
  package func cluster() async throws -> UInt128? {
    let answer = try await transact([.range(key("cluster"))])
    return try answer.responses.first?.responseRange.kvs.first.map { try read($0.text).cluster }
  }

  /// The highest term that earlier masters had, if the journal may lack it. 0: the journal has all terms.
  /// - Throws: `JournalError`.
  package func highestTerm() async throws -> UInt32 { try await term(named: "term") }

  /// The term to which the last restore of a backup has skipped. 0: there was none.
  package func restoredTerm() async throws -> UInt32 { try await term(named: "restore") }

  private func term(named name: String) async throws -> UInt32 {
    let answer = try await transact([.range(key(name))])
    return answer.responses.first?.responseRange.kvs.first.flatMap { UInt32($0.text) } ?? 0
  }

  /// Makes the next leader take a higher term than this one.
  /// - Throws: `JournalError`.
  package func passOver(_ term: UInt32) async throws {
    let highest = max(term, try await highestTerm())
    _ = try await transact([.put(key("term"), Data("\(highest)".utf8))])
  }

  /// Deletes all keys of the cluster.
  /// - Returns: `false` if there is a leader or a standby.
  /// - Throws: `JournalError`.
  package func clear() async throws -> Bool {
    let masters = try await masters()
    guard masters.leader == nil, masters.standbys.isEmpty else { return false }
    // The first key after all keys with the prefix, which ends with a slash.
    let end = Data(prefix.dropLast().utf8) + [UInt8(ascii: "/") + 1]
    return try await transact(
      if: [.isAbsent(key("leader"))],
      [.delete(Data(prefix.utf8), through: end)],
      within: longTimeout
    ).succeeded
  }

  private func read(_ text: String) throws -> (cluster: UInt128, token: String) {
    let words = text.split(separator: " ").map(String.init)
    guard words.count >= 3, let cluster = UInt128(words[0], radix: 16), let version = ReleaseVersion(words[1])
    else {
      throw JournalError(.damaged, "the etcd key \(prefix)cluster has the invalid cluster ID \"\(text)\"")
    }
    try version.checkReadable("the store \(prefix) in etcd")
    return (cluster, words[2])
  }

  /// Reads the leader, the standbys and the chosen successor in one transaction.
  /// - Throws: `JournalError`.
  package func masters() async throws -> EtcdMasters {
    let answer = try await transact([
      .range(key("leader")), .range(key("masters/"), through: key("masters0")), .range(key("successor")),
    ])
    let storedPairs = answer.responses.map(\.responseRange.kvs)
    guard storedPairs.count == 3 else { return EtcdMasters(leader: nil, standbys: [], successor: "") }
    let leader = storedPairs[0].first.flatMap { MasterRecord([UInt8]($0.value)) }
    let standbys = storedPairs[1].compactMap { MasterRecord([UInt8]($0.value)) }.filter {
      $0.address != leader?.address
    }
    return EtcdMasters(leader: leader, standbys: standbys, successor: storedPairs[2].first?.text ?? "")
  }

  /// The addresses of the masters that have failed, and haven't returned.
  /// - Throws: `JournalError`.
  package func lostMasters() async throws -> [String] {
    let answer = try await transact([
      .range(key("members/"), through: key("members0")), .range(key("leader")),
      .range(key("masters/"), through: key("masters0")),
    ])
    let records = answer.responses.map { $0.responseRange.kvs.compactMap { MasterRecord([UInt8]($0.value)) } }
    let living = records.dropFirst().joined()
    // The port of a leader can differ from the one with which it has registered.
    return (records.first ?? []).filter { member in
      !living.contains { $0.address == member.address || $0.process == member.process }
    }
    .map(\.address)
  }
}

/// The masters of a cluster at one moment.
package struct EtcdMasters: Sendable {
  package let leader: MasterRecord?
  package let standbys: [MasterRecord]
  /// The address of the chosen successor. Empty: any standby may lead.
  package let successor: String

  /// Whether the master at this address has won the lease, even if it doesn't listen yet.
  package func isLeader(_ address: String) -> Bool {
    leader.map { $0.address.isEmpty ? $0.successor : $0.address } == address
  }
}

extension Etcdserverpb_KeyValue {
  var text: String { String(decoding: value, as: UTF8.self) }
}

extension Etcdserverpb_Compare {
  static func isAbsent(_ key: Data) -> Self { isOf(0, key) }

  /// Compares the revision at which the key was created.
  static func isOf(_ revision: Int64, _ key: Data) -> Self {
    var compare = Self()
    compare.target = .create
    compare.key = key
    compare.createRevision = revision
    return compare
  }

  static func holds(_ value: Data, _ key: Data) -> Self {
    var compare = Self()
    compare.target = .value
    compare.key = key
    compare.value = value
    return compare
  }
}

extension Etcdserverpb_RequestOp {
  static func put(_ key: Data, _ value: Data, lease: Int64 = 0) -> Self {
    var operation = Self()
    operation.requestPut.key = key
    operation.requestPut.value = value
    operation.requestPut.lease = lease
    return operation
  }

  /// Reads one key, or all keys from `key` up to but excluding `end`.
  static func range(_ key: Data, through end: Data? = nil, limit: Int64 = 0, keysOnly: Bool = false) -> Self {
    var operation = Self()
    operation.requestRange.key = key
    if let end { operation.requestRange.rangeEnd = end }
    operation.requestRange.limit = limit
    operation.requestRange.keysOnly = keysOnly
    return operation
  }

  static func delete(_ key: Data, through end: Data? = nil) -> Self {
    var operation = Self()
    operation.requestDeleteRange.key = key
    if let end { operation.requestDeleteRange.rangeEnd = end }
    return operation
  }
}
