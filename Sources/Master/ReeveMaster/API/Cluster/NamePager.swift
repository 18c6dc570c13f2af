import ReeveModel
import ReeveOutput
import ReeveRuntime

/// Cuts one page out of a list that is ordered by unique names.
///
/// A token contains the last name of its page, so it stays valid while items come and go.
struct NamePager {
  private let size: Int
  private let tokens: PageTokens
  /// The last name of the previous page. `nil`: this is the first page.
  private let lastName: String?

  /// - Parameters:
  ///   - list: Describes the list with its filters and its order. Tokens of other lists are rejected.
  ///   - size: The request's `page_size`.
  ///   - token: The request's `page_token`.
  ///   - call: The call that asks for the page.
  /// - Throws: `invalid` for a negative size, or for a token that is damaged, too old or of another list.
  init(_ list: String, size: Int32, token: String, for call: UserCall) throws(Refusal) {
    self.size = try ListLimits.pageSize(size)
    tokens = PageTokens(listing: Array(list.utf8), cluster: call.runtime.cluster)
    lastName = try tokens.text(of: token, at: BootClock().now().wall)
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
    // Only indices are sorted, because items can be large.
    let names = items.map(name)
    let order = names.indices.filter { i in lastName.map { precedes($0, names[i]) } ?? true }
      .sorted { precedes(names[$0], names[$1]) }
    let page = order.prefix(size).map { items[$0] }
    guard order.count > size else { return (page, "") }
    return (page, tokens.token(after: names[order[size - 1]], at: BootClock().now().wall))
  }
}
