/// Measurements of the same thing.
struct Samples: Sendable {
  private var sorted: [Double]

  init(_ values: [Double]) {
    precondition(!values.isEmpty, "nothing was measured")
    sorted = values.sorted()
  }

  var minimum: Double { sorted[0] }
  var maximum: Double { sorted[sorted.count - 1] }
  var median: Double { (percentile(50) + sorted[sorted.count / 2]) / 2 }

  /// The smallest value that `percent` % of the values don't exceed.
  func percentile(_ percent: Int) -> Double { sorted[max(0, (sorted.count * percent + 99) / 100 - 1)] }
}

extension Duration {
  var seconds: Double {
    let (seconds, attoseconds) = components
    return Double(seconds) + Double(attoseconds) / 1e18
  }
  var milliseconds: Double { seconds * 1e3 }
}

extension Figure {
  /// The usual percentiles of some times. Empty: nothing was measured.
  static func percentiles(_ name: String, ofMillis times: [Double]) -> [Figure] {
    guard !times.isEmpty else { return [] }
    let samples = Samples(times)
    return [50, 90, 99].map { Figure("\(name)_p\($0)", samples.percentile($0), "ms") }
  }
}
