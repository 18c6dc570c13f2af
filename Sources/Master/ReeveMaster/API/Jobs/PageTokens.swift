package import ReeveModel
package import ReeveRuntime

/// Creates and reads the page tokens of one listing.
///
/// A token contains a position, so the master keeps no state, and tokens survive a change of leader. They grant no
/// rights. Their checksum only detects mistakes.
package struct PageTokens: Sendable {
  /// Tokens expire, so that a later version can change their format.
  private static let lifetime = TimeSpan.seconds(86_400)

  /// The name of the listing and its encoded filters and order.
  private let listing: [UInt8]
  private let cluster: ClusterID

  package init(listing: [UInt8], cluster: ClusterID) {
    self.listing = listing
    self.cluster = cluster
  }

  /// Creates the token for the page after a position, which can be any text.
  package func token(after position: String, at now: WallTime) -> String {
    let digits = position.utf8.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined()
    let text = "\(digits)-\(String(UInt64(clamping: now.microseconds), radix: 36))-\(clusterTag)"
    return "\(text)-\(checksum(of: text))"
  }

  /// - Returns: the text of the position. `nil` for an empty token, which stands for the first page.
  /// - Throws: if the token is damaged, too old, or belongs to another listing or cluster.
  package func text(of token: String, at now: WallTime) throws(Refusal) -> String? {
    guard !token.isEmpty else { return nil }
    let parts = token.split(separator: "-", maxSplits: 4, omittingEmptySubsequences: false)
    guard parts.count == 4, let position = Self.bytes(ofDigits: parts[0]),
      let issued = Int64(parts[1], radix: 36)
    else { throw Self.invalid(token) }
    guard parts[2] == clusterTag else { throw Self.refusal("the page token is from another cluster") }
    guard parts[3] == checksum(of: parts.dropLast().joined(separator: "-")) else {
      throw Self.refusal("the page token belongs to a request with other filters or another order")
    }
    guard now.microseconds - issued <= Self.lifetime.microseconds else {
      throw Self.refusal("the page token is older than \(Quantity.text(Self.lifetime))")
    }
    return String(decoding: position, as: UTF8.self)
  }

  /// Creates the token for the page after a job or a task.
  package func token(for position: ListPosition, at now: WallTime) -> String {
    token(after: "\(String(position.key, radix: 36)) \(String(position.number, radix: 36))", at: now)
  }

  /// Like `text(of:at:)`, for a token of `token(for:at:)`.
  package func position(of token: String, at now: WallTime) throws(Refusal) -> ListPosition? {
    guard let parts = try text(of: token, at: now)?.split(separator: " ") else { return nil }
    guard parts.count == 2, let key = Int64(parts[0], radix: 36), let number = UInt64(parts[1], radix: 36),
      number < 1 << Limits.numberBits
    else { throw Self.invalid(token) }
    return ListPosition(key: key, number: number)
  }

  private static func bytes(ofDigits text: Substring) -> [UInt8]? {
    let digits = text.compactMap(\.hexDigitValue)
    guard digits.count == text.utf8.count, digits.count.isMultiple(of: 2) else { return nil }
    return stride(from: 0, to: digits.count, by: 2).map { UInt8(digits[$0] << 4 | digits[$0 + 1]) }
  }

  private static func invalid(_ token: String) -> Refusal { refusal("invalid page token \(token.quoted)") }

  private var clusterTag: String { String(UInt32(truncatingIfNeeded: cluster.value), radix: 36) }

  private func checksum(of text: String) -> Substring {
    DataChecksum.sha256(of: listing + text.utf8).description.prefix(12)
  }

  private static func refusal(_ message: String) -> Refusal {
    Refusal(.invalid, field: "page_token", message, hint: "start again without a page token")
  }
}
