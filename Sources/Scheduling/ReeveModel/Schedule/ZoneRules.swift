/// The offsets of a time zone. Leaders copy them into the journal, so that neither cores nor replays read files.
package struct ZoneRules: Hashable, Sendable {
  package let name: String
  /// The times at which the offset changes, in seconds since 1970, ascending.
  package private(set) var changes: [Int64] = []
  /// The seconds east of Greenwich before each change, and after the last one.
  package private(set) var offsets: [Int64]

  package static let utc = ZoneRules(name: "UTC", offset: 0)

  package init(name: String, offset: Int64) {
    self.name = name
    offsets = [offset]
  }

  /// Adds a change, unless a later one is known.
  package mutating func change(to offset: Int64, at seconds: Int64) {
    guard seconds > changes.last ?? Int64.min else { return }
    changes.append(seconds)
    offsets.append(offset)
  }

  /// The first planned time after `time`.
  package func next(_ line: CronLine, after time: WallTime) -> WallTime {
    let seconds = time.microseconds / 1_000_000
    let next = line.isInterval ? nextShown(line, after: seconds) : nextReached(line, after: seconds)
    return WallTime(microseconds: next * 1_000_000)
  }

  /// The next moment at which the local clock shows a match. A repeated hour has its matches twice.
  private func nextShown(_ line: CronLine, after seconds: Int64) -> Int64 {
    var start = seconds
    var i = changes.partitioningIndex { $0 > seconds }
    while true {
      let match = line.next(after: start + offsets[i]) - offsets[i]
      if i == changes.count || match < changes[i] { return match }
      start = changes[i] - 1
      i += 1
    }
  }

  /// The next moment at which the local clock first reaches or passes a match.
  ///
  /// A skipped hour thus runs once at the change, and a repeated hour runs only the first time.
  private func nextReached(_ line: CronLine, after seconds: Int64) -> Int64 {
    var i = changes.partitioningIndex { $0 > seconds }
    let reachedEarlier: Int64 = i == 0 ? 0 : changes[i - 1] - 1 + offsets[i - 1]
    let local = line.next(after: max(seconds + offsets[i], reachedEarlier))
    while i < changes.count, local - offsets[i] >= changes[i] { i += 1 }
    let start: Int64 = i == 0 ? 0 : changes[i - 1]
    return max(start, local - offsets[i])
  }

  /// The first and the last planned time after `start`, up to `end`. `nil`: none.
  /// - Complexity: A binary search, because a clock can skip years.
  package func times(of line: CronLine, after start: WallTime, through end: WallTime) -> ClosedRange<
    WallTime
  >? {
    let first = next(line, after: start)
    guard first <= end else { return nil }
    guard next(line, after: first) <= end else { return first...first }
    let last = (first.microseconds / 1_000_000..<end.microseconds / 1_000_000).partitioningIndex {
      next(line, after: WallTime(microseconds: $0 * 1_000_000)) > end
    }
    return first...WallTime(microseconds: last * 1_000_000)
  }

  /// Formats a time by RFC 3339: `2027-03-01T02:00:00+01:00`.
  package func text(of time: WallTime) -> String {
    func pad(_ number: Int64) -> String { number < 10 ? "0\(number)" : "\(number)" }
    func clock(_ seconds: Int64) -> String { "\(pad(seconds / 3_600 % 24)):\(pad(seconds / 60 % 60))" }
    let seconds = time.microseconds / 1_000_000
    let offset = offsets[changes.partitioningIndex { $0 > seconds }]
    let local = max(0, seconds + offset)
    let date = CivilDate(daysSince1970: local / 86_400)
    let zone = offset == 0 ? "Z" : (offset < 0 ? "-" : "+") + clock(abs(offset))
    return "\(date.year)-\(pad(date.month))-\(pad(date.day))T\(clock(local)):\(pad(local % 60))\(zone)"
  }
}
