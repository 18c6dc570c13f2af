package import CoreMetrics
import ReeveModel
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
  private static let bounds: [Double] = [
    1e-5, 2.5e-5, 5e-5, 1e-4, 2.5e-4, 5e-4, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5,
    5, 10,
  ]
  private let state = Mutex(TimeHistogram(bounds: Times.bounds))
  var counted: TimeHistogram { state.withLock { $0 } }
  func recordNanoseconds(_ duration: Int64) { state.withLock { $0.record(seconds: Double(duration) / 1e9) } }
}
