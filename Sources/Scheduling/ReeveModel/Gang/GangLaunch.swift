/// The values that the launches of a gang's members share.
package struct GangLaunch: Hashable, Sendable {
  /// The attempt of rank 0. The others follow it.
  package var first: AttemptID
  package var count: Int
  /// The addresses of the agents by rank, with commas. It is one text, because each of the nodes gets all of it.
  package var addressList: String

  package init(first: AttemptID, count: Int, addressList: String) {
    self.first = first
    self.count = count
    self.addressList = addressList
  }

  package init(first: AttemptID, addresses: [String]) {
    let list = addresses.map { $0.filter { $0 != "," } }.joined(separator: ",")
    self.init(first: first, count: addresses.count, addressList: list)
  }
}

/// The part of a gang on one node. It is a class, so that it adds only a pointer to other launches.
package final class GangMember: Equatable, Sendable {
  package let rank: Int
  package let gang: GangLaunch

  package init(rank: Int, of gang: GangLaunch) {
    self.rank = rank
    self.gang = gang
  }

  /// The addresses of the agents by rank, as `node@host:port`.
  /// - Complexity: O(*n*) in the number of nodes.
  package var hosts: [String] {
    gang.addressList.split(separator: ",", omittingEmptySubsequences: false).map { String($0) }
  }

  package static func == (a: GangMember, b: GangMember) -> Bool { a.rank == b.rank && a.gang == b.gang }
}

extension AttemptID {
  /// The index among consecutive attempts. `nil`: this isn't one of them.
  package func rank(from first: AttemptID, count: Int) -> Int? {
    self >= first && rawValue - first.rawValue < UInt64(count) ? Int(rawValue - first.rawValue) : nil
  }
}
