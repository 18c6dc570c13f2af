import ReeveModel

/// A sparse bitset of jobs, which can be read in order without sorting all of them.
struct JobSet: Equatable, Sendable {
  private static let wordSize = UInt32(UInt64.bitWidth)

  /// No word is 0, so that equal sets have equal words.
  private var words: [UInt32: UInt64] = [:]

  mutating func set(_ job: JobNumber, isMember: Bool) {
    let (index, offset) = job.rawValue.quotientAndRemainder(dividingBy: Self.wordSize)
    let bit = UInt64(1) << offset
    let word = words[index] ?? 0
    guard (word & bit != 0) != isMember else { return }
    words[index] = word == bit ? nil : word ^ bit
  }

  /// The members with lower numbers, the newest first.
  func members(before end: JobNumber) -> some Sequence<JobNumber> {
    let earlierWords = words.filter { $0.key * Self.wordSize < end.rawValue }.sorted { $0.key > $1.key }
    return earlierWords.lazy.flatMap { index, word -> [JobNumber] in
      let offsets = (0..<Self.wordSize).reversed().filter { word >> $0 & 1 == 1 }
      return offsets.map { JobNumber(index * Self.wordSize + $0) }.filter { $0 < end }
    }
  }
}

extension TaskCounts {
  /// Whether users see a job with these counts as running or ended.
  var hasBegun: Bool { pending == 0 || pending < total }
}
