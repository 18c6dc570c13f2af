/// Bounds a computation whose cost is a product of sizes that a user chooses.
///
/// Cores have no clock, so they count steps. A step examines about one byte, and takes some nanoseconds.
package struct WorkBudget: Sendable {
  /// The steps of one computation. They keep a core busy for about a quarter of a second.
  package static let stepsMax = 1 << 26
  /// The steps for creating or looking up a short string.
  package static let itemSteps = 64

  private let limit: Int
  package private(set) var spent = 0

  package init(steps: Int = stepsMax) { limit = steps }

  package var isExhausted: Bool { spent > limit }

  /// - Returns: whether the budget covers the work.
  @discardableResult package mutating func spend(items: Int = 0, steps: Int = 0) -> Bool {
    spent += items * Self.itemSteps + steps
    return !isExhausted
  }

  /// Counts the creation of some strings.
  @discardableResult package mutating func spend(on texts: [String]) -> Bool {
    spend(items: texts.count, steps: texts.byteCount)
  }
}

extension [String] {
  package var byteCount: Int { reduce(0) { $0 + $1.utf8.count } }
}
