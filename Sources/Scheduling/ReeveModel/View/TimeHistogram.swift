/// Counts durations in buckets.
package struct TimeHistogram: Hashable, Sendable {
  /// The upper bounds of the buckets in seconds, ascending. One more bucket counts longer durations.
  package let bounds: [Double]
  package private(set) var counts: [Int]
  /// The sum of all durations, in seconds.
  package private(set) var sum = 0.0

  package init(bounds: [Double]) {
    self.bounds = bounds
    counts = Array(repeating: 0, count: bounds.count + 1)
  }

  package mutating func record(seconds: Double) {
    let bucket = bounds.firstIndex { seconds <= $0 } ?? bounds.count
    counts[bucket] += 1
    sum += seconds
  }
}
