import ReeveModel
import SwiftProtobuf

/// Reads the matching jobs or tasks from the core in small batches, so that a listing never delays the scheduler.
protocol ListScan: Sendable {
  associatedtype Listed: Sendable

  /// The order in which `batch` returns the items.
  static var naturalOrder: ListOrder { get }

  /// Reads the next items. A batch may be empty, or have more items than `limit`.
  /// - Parameters:
  ///   - cursor: the number of the last item that was examined. 0: none.
  ///   - limit: the number of items that the caller needs.
  /// - Returns: the items, and the next cursor. `nil`: no more items follow.
  /// - Throws: if a filter names a job, task or node that doesn't exist.
  func batch(after cursor: UInt64, limit: Int) async throws(Refusal) -> (items: [Listed], next: UInt64?)

  func position(of item: Listed, in order: ListOrder) -> ListPosition
}

/// The limits of list requests.
enum ListLimits {
  static let defaultPageSize = 1_000
  static let pageSizeMax = 10_000
  /// Leaves room below the 4 MiB that gRPC clients accept by default.
  static let pageBytesMax = 3 << 20
  /// The batches for one page in natural order. With rare matches, the client then gets a short page instead of a
  /// timeout.
  static let batchesMax = 100
  /// The items that one request may sort. This takes about a second.
  static let sortedMax = 1_000_000

  static func pageSize(_ requested: Int32) throws(Refusal) -> Int {
    let size = Int(try Refusal.check(requested, in: 0...Int32.max, field: "page_size"))
    return size == 0 ? defaultPageSize : min(size, pageSizeMax)
  }

  /// Converts the fields `since` and `until`.
  /// - Returns: the range of submission times.
  static func period(
    since: Google_Protobuf_Timestamp?,
    until: Google_Protobuf_Timestamp?
  ) throws(Refusal) -> Range<WallTime> {
    var start = WallTime(microseconds: .min)
    var end = WallTime(microseconds: .max)
    if let since { start = try WallTime(since, field: "since") }
    if let until { end = try WallTime(until, field: "until") }
    guard start < end else {
      throw Refusal(
        .invalid,
        field: "until",
        "until isn't later than since",
        hint: "swap them, or leave one out"
      )
    }
    return start..<end
  }

  /// The number of items at the start that fit into one response. The first item always does.
  static func fittingCount<Listed>(of items: [Listed], bytes: (Listed) -> Int) -> Int {
    var total = 0
    let overflowing = items.firstIndex { item in
      total += bytes(item)
      return total > pageBytesMax
    }
    return overflowing.map { max(1, $0) } ?? items.count
  }
}

extension ListScan {
  /// Finds up to `size` items after a position.
  /// - Returns: the items, and the position of the next page. `nil`: this is the last page.
  func page(
    after start: ListPosition?,
    size: Int,
    in order: ListOrder
  ) async throws(Refusal) -> (items: [Listed], next: ListPosition?) {
    var items = [Listed]()
    var next = ListPosition?.none
    if order == Self.naturalOrder {
      var cursor: UInt64? = start?.number ?? 0
      for _ in 0..<ListLimits.batchesMax {
        guard let currentCursor = cursor, items.count < size else { break }
        let listedBatch = try await batch(after: currentCursor, limit: size - items.count)
        items += listedBatch.items
        cursor = listedBatch.next
      }
      next = cursor.map { ListPosition(number: $0) }
    } else {
      items = try await firstItems(size + 1, after: start, in: order)
    }
    guard items.count > size else { return (items, next) }
    items.removeLast(items.count - size)
    return (items, position(of: items[size - 1], in: order))
  }

  /// Reads all items, and keeps the first `count` after a position.
  private func firstItems(_ count: Int, after start: ListPosition?, in order: ListOrder) async throws(Refusal)
    -> [Listed]
  {
    var best: [(position: ListPosition, item: Listed)] = []
    func trim() {
      // Indices are sorted, because the items are large.
      let sorted = best.indices.sorted { order.precedes(best[$0].position, best[$1].position) }
      best = sorted.prefix(count).map { best[$0] }
    }
    var cursor = UInt64?.some(0)
    var total = 0
    while let currentCursor = cursor {
      let listedBatch = try await batch(after: currentCursor, limit: ListLimits.pageSizeMax)
      cursor = listedBatch.next
      total += listedBatch.items.count
      guard total <= ListLimits.sortedMax else {
        throw Refusal(
          .invalid,
          field: "order_by",
          "more than \(ListLimits.sortedMax) results can't be sorted",
          hint: "add a filter, or use the default order"
        )
      }
      for item in listedBatch.items {
        let position = position(of: item, in: order)
        if start.map({ order.precedes($0, position) }) ?? true { best.append((position, item)) }
      }
      if best.count > 2 * count { trim() }
    }
    trim()
    return best.map(\.item)
  }
}

extension TaskTemplate.Variable {
  /// Parses a filter such as `team=blue`. `nil`: the text is empty.
  static func label(parsing text: String) throws(Refusal) -> Self? {
    guard !text.isEmpty else { return nil }
    let parts = text.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
    guard parts.count == 2 else {
      throw Refusal(.invalid, field: "label", "invalid label \(text.quoted)", hint: "write it as key=value")
    }
    return Self(name: String(parts[0]), value: String(parts[1]))
  }
}
