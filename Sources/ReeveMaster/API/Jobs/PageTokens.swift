package import ReeveModel
package import ReeveRuntime

/// Creates and reads the page tokens of one listing of jobs or tasks.
///
/// A token contains a position, so the master keeps no state, and tokens survive a change of leader. They grant no
/// rights. Their checksum only detects mistakes.
package struct PageTokens: Sendable {
  /// Tokens expire, so that a later version can change their format.
  private static let lifetime = TimeSpan.seconds(86_400)

  /// The name of the listing and its encoded filters and order.
  private let listing: [UInt8]
  private let cluster: ClusterID

  package init(listing: [UInt8], cluster: ClusterID) { (self.listing, self.cluster) = (listing, cluster) }

  package func token(for position: ListPosition, at now: WallTime) -> String {
    let numbers = [
      UInt64(bitPattern: position.key), position.number, UInt64(clamping: now.microseconds), clusterTag,
    ]
    let text = numbers.map { String($0, radix: 36) }.joined(separator: "-")
    return "\(text)-\(checksum(of: text))"
  }

  /// - Returns: `nil` for an empty token, which stands for the first page.
  /// - Throws: if the token is damaged, too old, or belongs to another listing or cluster.
  package func position(of token: String, at now: WallTime) throws(Refusal) -> ListPosition? {
    guard !token.isEmpty else { return nil }
    let parts = token.split(separator: "-", maxSplits: 5, omittingEmptySubsequences: false)
    let numbers = parts.dropLast().compactMap { UInt64($0, radix: 36) }
    guard parts.count == 5, numbers.count == 4, numbers[1] < 1 << Limits.numberBits,
      let issued = Int64(exactly: numbers[2])
    else { throw Self.refusal("invalid page token \(token.quoted)") }
    guard numbers[3] == clusterTag else { throw Self.refusal("the page token is from another cluster") }
    guard parts[4] == checksum(of: parts.dropLast().joined(separator: "-")) else {
      throw Self.refusal("the page token belongs to a request with other filters or another order")
    }
    guard now.microseconds - issued <= Self.lifetime.microseconds else {
      throw Self.refusal("the page token is older than \(Quantity.text(Self.lifetime))")
    }
    return ListPosition(key: Int64(bitPattern: numbers[0]), number: numbers[1])
  }

  private var clusterTag: UInt64 { UInt64(UInt32(truncatingIfNeeded: cluster.value)) }

  private func checksum(of text: String) -> Substring {
    DataChecksum.sha256(of: listing + text.utf8).description.prefix(12)
  }

  private static func refusal(_ message: String) -> Refusal {
    Refusal(.invalid, field: "page_token", message, hint: "start again without a page token")
  }
}
