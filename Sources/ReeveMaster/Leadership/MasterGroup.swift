import Dispatch
import Glibc
import ReeveModel
import ReeveReplication
import ReeveRuntime

/// The leader and its standbys.
struct MasterGroup: Sendable {
  let lease: any Lease
  /// The last position of the journal.
  let position: @Sendable () -> UInt64

  private static let answerTime = DispatchTimeInterval.milliseconds(10)

  /// All masters, the leader first.
  var masters: [MasterView] {
    get async {
      let position = position()
      return await onThread(lease.masters).enumerated().map { i, record in
        MasterView(
          address: record.address,
          isLeading: i == 0,
          behind: i == 0 ? 0 : Int(position - min(record.count, position)),
          pid: Int(record.process.pid),
          http: record.http
        )
      }
    }
  }

  /// The addresses at which other machines reach the masters, the leader first.
  func reachableAddresses() async throws(Refusal) -> [Address] {
    let known = await masters.compactMap { try? Address(parsing: $0.address) }.filter { $0.port != 0 }
    guard !known.isEmpty else {
      throw Refusal(.unavailable, "the master hasn't published its address yet", hint: "try again")
    }
    return known.map(\.reachable)
  }

  /// Transfers the leadership to a standby. An empty address: to the one that is least behind.
  /// - Returns: The address of the next leader.
  func promote(_ address: String) async throws(Refusal) -> String {
    let all = await onThread(lease.masters)
    let others = all.dropFirst()
    guard address.isEmpty || address != all.first?.address else { return address }
    let wanted = address.isEmpty ? others.max { $0.count < $1.count } : others.first { $0.address == address }
    guard let wanted else {
      let known = others.map(\.address).joined(separator: ", ")
      throw Refusal(
        .notFound,
        field: "address",
        others.isEmpty
          ? "no standby master found"
          : "no standby master found at \(address.quoted)",
        hint: others.isEmpty
          ? "start one with `reeve master` on the same data directory" : "use one of: \(known)"
      )
    }
    // The master ends as if by SIGTERM, which keeps all decisions. The delay lets the answer leave first.
    DispatchQueue.global().asyncAfter(deadline: .now() + Self.answerTime) {
      lease.leave(to: wanted.address)
      kill(getpid(), SIGTERM)
    }
    return wanted.address
  }
}
