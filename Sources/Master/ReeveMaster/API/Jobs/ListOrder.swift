import ReeveModel

/// The position of a job or task in a sorted list.
package struct ListPosition: Equatable, Sendable {
  /// The value that the list is sorted by. 0: it is sorted by number.
  var key: Int64
  /// The number of the job or task. It breaks ties.
  var number: UInt64

  package init(key: Int64 = 0, number: UInt64) {
    self.key = key
    self.number = number
  }
}

/// The value of `order_by` in a list request.
struct ListOrder: Equatable, Sendable {
  enum SortKey: String, Sendable {
    case created = "create_time"
    case started = "start_time"
    case ended = "end_time"
    case runTime = "run_time"
    case cpuTime = "cpu_time"
    case peakMemory = "peak_memory"
    case state
  }

  var key: SortKey
  var isDescending: Bool

  /// Parses a text such as `end_time desc`. Empty: `standard`.
  static func parse(_ text: String, among keys: [SortKey], standard: ListOrder) throws(Refusal) -> ListOrder {
    guard !text.isEmpty else { return standard }
    let words = text.split(separator: " ").map(String.init)
    // JSON names are accepted, because HTTP clients see only those.
    let name = (words.first ?? "").replacing("Time", with: "_time").replacing("Memory", with: "_memory")
    guard let key = SortKey(rawValue: name), keys.contains(key),
      [[], ["asc"], ["desc"]].contains(Array(words.dropFirst()))
    else {
      throw Refusal(
        .invalid,
        field: "order_by",
        "invalid order \(text.quoted)",
        hint: "use one of \(keys.map(\.rawValue).joined(separator: ", ")), optionally followed by \" desc\""
      )
    }
    return ListOrder(key: key, isDescending: words.last == "desc")
  }

  /// Numbers are assigned in the order of submission, so they replace the time of creation.
  func position(number: UInt64, started: WallTime = .none, ended: WallTime) -> ListPosition {
    guard key != .created else { return ListPosition(number: number) }
    let time = key == .started ? started : ended
    return ListPosition(key: time == .none ? .max : time.microseconds, number: number)
  }

  func precedes(_ a: ListPosition, _ b: ListPosition) -> Bool {
    isDescending ? (a.key, a.number) > (b.key, b.number) : (a.key, a.number) < (b.key, b.number)
  }
}
