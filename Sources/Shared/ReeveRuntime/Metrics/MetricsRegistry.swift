package import CoreMetrics
import Synchronization

/// Stores the metrics that a process records through swift-metrics, so that Prometheus can fetch them.
///
/// It has counters, gauges, and histograms for durations from 10 µs to 10 s.
package final class MetricsRegistry: MetricsFactory {
  private struct Key: Hashable {
    var label: String
    var dimensions: [String]
  }

  private enum Instrument: Sendable {
    case count(CounterCell)
    case level(Level)
    case times(Times)
  }

  private let instruments = Mutex<[Key: Instrument]>([:])

  /// The registry of this process.
  package static let shared: MetricsRegistry = {
    let registry = MetricsRegistry()
    MetricsSystem.bootstrap(registry)
    return registry
  }()

  package init() {}

  private func instrument<I: Sendable>(
    _ label: String,
    _ dimensions: [(String, String)],
    _ make: () -> I,
    _ wrap: (I) -> Instrument,
    _ unwrap: (Instrument) -> I?
  ) -> I {
    let key = Key(label: label, dimensions: dimensions.map { "\($0.0)=\(MetricsText.quoted($0.1))" })
    return instruments.withLock { instruments in
      if let existingInstrument = instruments[key].flatMap(unwrap) { return existingInstrument }
      let newInstrument = make()
      instruments[key] = wrap(newInstrument)
      return newInstrument
    }
  }

  package func makeCounter(label: String, dimensions: [(String, String)]) -> any CounterHandler {
    instrument(label, dimensions, { CounterCell() }, { .count($0) }) {
      if case .count(let existingInstrument) = $0 { existingInstrument } else { nil }
    }
  }

  package func makeMeter(label: String, dimensions: [(String, String)]) -> any MeterHandler {
    instrument(label, dimensions, { Level() }, { .level($0) }) {
      if case .level(let existingInstrument) = $0 { existingInstrument } else { nil }
    }
  }

  package func makeRecorder(label: String, dimensions: [(String, String)], aggregate: Bool)
    -> any RecorderHandler
  {
    instrument(label, dimensions, { Level() }, { .level($0) }) {
      if case .level(let existingInstrument) = $0 { existingInstrument } else { nil }
    }
  }

  package func makeTimer(label: String, dimensions: [(String, String)]) -> any TimerHandler {
    instrument(label, dimensions, { Times() }, { .times($0) }) {
      if case .times(let existingInstrument) = $0 { existingInstrument } else { nil }
    }
  }

  // Instruments exist as long as the process. If a metric is created again, it continues with the old value.
  package func destroyCounter(_ handler: any CounterHandler) {}
  package func destroyMeter(_ handler: any MeterHandler) {}
  package func destroyRecorder(_ handler: any RecorderHandler) {}
  package func destroyTimer(_ handler: any TimerHandler) {}

  /// Adds all metrics to the text.
  package func write(to text: inout MetricsText) {
    let sortedInstruments = instruments.withLock { $0 }.sorted {
      ($0.key.label, $0.key.dimensions.description) < ($1.key.label, $1.key.dimensions.description)
    }
    for (key, instrument) in sortedInstruments {
      switch instrument {
      case .count(let count): text.add(key.label, .counter, key.dimensions, Double(count.value))
      case .level(let level): text.add(key.label, .gauge, key.dimensions, level.value)
      case .times(let times): text.add(key.label, key.dimensions, times.counted)
      }
    }
  }
}

private final class CounterCell: CounterHandler {
  private let count = Atomic<Int64>(0)
  var value: Int64 { count.load(ordering: .relaxed) }
  func increment(by amount: Int64) { count.add(amount, ordering: .relaxed) }
  func reset() { count.store(0, ordering: .relaxed) }
}

private final class Level: MeterHandler, RecorderHandler {
  private let level = Mutex(0.0)
  var value: Double { level.withLock { $0 } }
  func set(_ value: Int64) { set(Double(value)) }
  func set(_ value: Double) { level.withLock { $0 = value } }
  func increment(by amount: Double) { level.withLock { $0 += amount } }
  func decrement(by amount: Double) { level.withLock { $0 -= amount } }
  func record(_ value: Int64) { set(value) }
  func record(_ value: Double) { set(value) }
}

private final class Times: TimerHandler {
  private let state = Mutex(TimeCounts())
  var counted: TimeCounts { state.withLock { $0 } }
  func recordNanoseconds(_ duration: Int64) { state.withLock { $0.count(duration) } }
}

/// A histogram of durations.
package struct TimeCounts: Sendable {
  /// The upper bounds of the buckets, in nanoseconds. Longer durations are counted in one more bucket.
  package static let bounds: [Int64] =
    (4...9).flatMap { power in
      let unit = (0..<power).reduce(1 as Int64) { unit, _ in unit * 10 }
      return [unit, unit * 5 / 2, unit * 5]
    } + [10_000_000_000]

  package private(set) var counts = Array(repeating: 0, count: bounds.count + 1)
  /// The sum of all durations, in nanoseconds.
  package private(set) var sum: Int64 = 0

  package init() {}

  package mutating func count(_ nanoseconds: Int64) {
    counts[Self.bounds.firstIndex { nanoseconds <= $0 } ?? Self.bounds.count] += 1
    sum += nanoseconds
  }
}
