import OrderedCollections
import ReeveModel

/// Size of the input data that each rack has, by data set.
///
/// The queue uses it to choose a rack. Only racks know which node has a file.
struct InputLocations: Sendable {
  /// Data sets that racks were asked about, the newest last.
  private var sets: OrderedDictionary<String, LocationRow> = [:]
  /// Data sets beyond this number replace the oldest. Asking about a set again costs a round trip.
  private static let setsMax = 1_000
  /// Time that a task waits for the racks' answers before it is placed without them.
  private static let timeout = TimeSpan.milliseconds(500)

  private struct LocationRow: Sendable {
    var asked: Instant
    /// Size of the data set on each rack that has answered.
    var bytes: [RackNumber: Int64] = [:]
  }

  /// Adds a data set.
  /// - Returns: Whether it is new, so that the racks must be asked.
  mutating func want(_ set: String, at now: Instant) -> Bool {
    guard sets[set] == nil else { return false }
    if sets.count == Self.setsMax { sets.removeFirst() }
    sets[set] = LocationRow(asked: now)
    return true
  }

  /// Data sets that a rack is asked about when its session opens.
  var all: [String] { Array(sets.keys) }

  mutating func note(_ held: HeldSet, in rack: RackNumber) { sets[held.set]?.bytes[rack] = held.bytes }

  /// Total size of some data sets on each rack. `nil`: an answer is missing and may still come.
  func bytes(of wanted: Set<String>, in racks: [RackNumber], at now: Instant) -> [RackNumber: Int64]? {
    var sums: [RackNumber: Int64] = [:]
    for set in wanted {
      guard let row = sets[set] else { continue }
      if now < row.asked + Self.timeout, racks.contains(where: { row.bytes[$0] == nil }) { return nil }
      for (rack, bytes) in row.bytes where bytes > 0 { sums[rack] = (sums[rack] ?? 0).saturatingAdd(bytes) }
    }
    return sums
  }

  /// Next time at which a question times out. `nil`: none is open.
  func deadline(after now: Instant) -> Instant? {
    // The newest question is last.
    guard let last = sets.values.last, last.asked + Self.timeout > now else { return nil }
    return sets.values.lazy.map { $0.asked + Self.timeout }.first { $0 > now }
  }
}

/// Location of a task's input data, for the choice of a rack.
enum InputLocality: Equatable, Sendable {
  /// The task reads nothing, or no rack has its data.
  case alike
  /// Bytes on each rack.
  case known([RackNumber: Int64])
  /// The racks haven't answered yet.
  case unknown

  var isKnown: Bool { if case .known = self { true } else { false } }

  func bytes(in rack: RackNumber) -> Int64 {
    if case .known(let bytes) = self { bytes[rack] ?? 0 } else { 0 }
  }
}
