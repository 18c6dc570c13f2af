import Foundation
import ReeveModel
import ReeveOutput
import ReeveRuntime

/// Cuts one page out of a list that is ordered by unique names.
///
/// A token contains the last name of its page, so it stays valid while items come and go. Its checksum
/// detects tokens that are damaged or belong to another list.
struct NamePager {
  private static let checksumBytes = 12

  private let size: Int
  private let list: String
  /// The last name of the previous page. `nil`: this is the first page.
  private let after: String?

  /// - Parameters:
  ///   - list: Describes the list with its filters and its order. Tokens of other lists are rejected.
  ///   - size: The request's `page_size`.
  ///   - token: The request's `page_token`.
  /// - Throws: `invalid` for a negative size or a damaged token or a token of another list.
  init(_ list: String, size: Int32, token: String) throws(Refusal) {
    self.size = try ListLimits.pageSize(size)
    self.list = list
    guard !token.isEmpty else {
      after = nil
      return
    }
    // Tokens use the alphabet of base64 for URLs, without padding.
    let padding = String(repeating: "=", count: (4 - token.utf8.count % 4) % 4)
    let bytes = Data(base64Encoded: token.replacing("-", with: "+").replacing("_", with: "/") + padding)
    let name = String(decoding: (bytes ?? Data()).dropFirst(Self.checksumBytes), as: UTF8.self)
    guard token == Self.token(after: name, in: list) else {
      throw Refusal(
        .invalid,
        field: "page_token",
        "page token \(token.quoted) doesn't belong to this list",
        hint: "keep the filters and the order of the previous page, or start without a token"
      )
    }
    after = name
  }

  private static func token(after name: String, in list: String) -> String {
    let checksum = DataChecksum.sha256(of: Array("\(list)\n\(name)".utf8)).description.prefix(checksumBytes)
    let text = Data("\(checksum)\(name)".utf8).base64EncodedString()
    return text.replacing("+", with: "-").replacing("/", with: "_").filter { $0 != "=" }
  }

  /// Sorts the items by name, and returns the page with the token of the next one.
  func page<Item>(of items: [Item], isDescending: Bool = false, name: (Item) -> String)
    -> (items: [Item], next: String)
  {
    func precedes(_ a: String, _ b: String) -> Bool {
      let (a, b) = isDescending ? (b, a) : (a, b)
      // The natural order doesn't distinguish `n1` from `n01`.
      return byName(a, b) || !byName(b, a) && a < b
    }
    let rest = items.map { (name: name($0), item: $0) }
      .filter { named in after.map { precedes($0, named.name) } ?? true }
      .sorted { precedes($0.name, $1.name) }
    let page = rest.prefix(size).map(\.item)
    guard rest.count > size else { return (page, "") }
    return (page, Self.token(after: rest[size - 1].name, in: list))
  }
}
