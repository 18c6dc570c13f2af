import DequeModule
import ReeveModel

/// The searches of frameworks and nodes for files, while the answers of the racks arrive.
struct FileSearches: Sendable {
  enum Purpose: Sendable {
    /// A request with one query per input.
    case request(RequestNumber, inputs: [String])
    /// A demand with one query for all of its inputs.
    case demand(key: UInt32, ShapeNumber)
    /// An input of a launch, with a second query for its whole share.
    case share(RequestNumber, DataName, JobNumber)
  }

  struct Search: Sendable {
    let framework: FrameworkNumber
    let purpose: Purpose
    let queries: Range<UInt64>
    let deadline: Instant
    /// The answers to each query.
    var holders: [[InputHolder]]
  }

  /// In the order of their queries and deadlines.
  private var searches = Deque<Search>()

  /// The longest wait for a rack's answer.
  private static let timeout = TimeSpan.seconds(10)

  var nextDeadline: Instant? { searches.first?.deadline }

  func requestCount(of framework: FrameworkNumber) -> Int {
    searches.count { if case .request = $0.purpose { $0.framework == framework } else { false } }
  }

  mutating func begin(
    _ queries: Range<UInt64>,
    for purpose: Purpose,
    of framework: FrameworkNumber,
    at now: Instant
  ) {
    searches.append(
      Search(
        framework: framework,
        purpose: purpose,
        queries: queries,
        deadline: now + Self.timeout,
        holders: queries.map { _ in [] }
      )
    )
  }

  /// Records an answer.
  /// - Returns: `false` if it belongs to no search.
  mutating func add(_ holder: InputHolder) -> Bool {
    let index = searches.partitioningIndex { $0.queries.upperBound > holder.query }
    guard index < searches.count, searches[index].queries.contains(holder.query) else { return false }
    searches[index].holders[Int(holder.query - searches[index].queries.lowerBound)].append(holder)
    return true
  }

  /// Removes the oldest search if it is complete or its time is up.
  mutating func takeFinished(lastAnswered: UInt64, at now: Instant) -> (Search, isComplete: Bool)? {
    guard let first = searches.first else { return nil }
    let isComplete = first.queries.upperBound <= lastAnswered + 1
    return isComplete || first.deadline <= now ? (searches.removeFirst(), isComplete) : nil
  }
}
