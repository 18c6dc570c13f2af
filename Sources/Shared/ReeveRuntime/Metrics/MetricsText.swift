package import ReeveModel

extension Metric {
  fileprivate var kind: MetricsText.MetricType { rawValue.hasSuffix("_total") ? .counter : .gauge }
}

/// Metrics in the text format of Prometheus (version 0.0.4).
package struct MetricsText: Sendable {
  package enum MetricType: String, Sendable {
    case counter, gauge, histogram
  }

  package private(set) var text = ""
  private var last = ""

  package init() {}

  /// Adds samples of one metric that differ in a label.
  /// - Parameters:
  ///   - metric: The metric. Each metric may be added only once.
  ///   - label: The name of the label.
  ///   - samples: The value of the label and of the metric, for each sample.
  package mutating func add(_ metric: Metric, by label: String, _ samples: [(String, Double)]) {
    for (name, value) in samples {
      add(metric.rawValue, metric.kind, ["\(label)=\(Self.quoted(name))"], value)
    }
  }

  package mutating func add(_ metric: Metric, _ value: Double, labels: KeyValuePairs<String, String> = [:]) {
    add(metric.rawValue, metric.kind, labels.map { "\($0.key)=\(Self.quoted($0.value))" }, value)
  }

  package mutating func add(_ metric: Metric, _ times: TimeHistogram) { add(metric.rawValue, [], times) }

  mutating func add(_ name: String, _ kind: MetricType, _ labels: [String], _ value: Double) {
    let name = Self.legal(name)
    begin(name, kind)
    line(name, labels, Self.number(value))
  }

  mutating func add(_ name: String, _ labels: [String], _ times: TimeHistogram) {
    let name = Self.legal(name)
    begin(name, .histogram)
    var count = 0
    for (i, bound) in (times.bounds.map(Self.number) + ["+Inf"]).enumerated() {
      count += times.counts[i]
      line("\(name)_bucket", labels + ["le=\"\(bound)\""], "\(count)")
    }
    line("\(name)_sum", labels, Self.number(times.sum))
    line("\(name)_count", labels, "\(count)")
  }

  private mutating func begin(_ name: String, _ kind: MetricType) {
    guard name != last else { return }
    last = name
    if let metric = Metric(rawValue: name) { text += "# HELP \(name) \(metric.help)\n" }
    text += "# TYPE \(name) \(kind.rawValue)\n"
  }

  private mutating func line(_ name: String, _ labels: [String], _ value: String) {
    text += "\(name)\(labels.isEmpty ? "" : "{\(labels.joined(separator: ","))}") \(value)\n"
  }

  static func quoted(_ value: String) -> String {
    var quoted = "\""
    for character in value {
      switch character {
      case "\\": quoted += "\\\\"
      case "\"": quoted += "\\\""
      case "\n": quoted += "\\n"
      default: quoted.append(character)
      }
    }
    return quoted + "\""
  }

  /// Replaces characters that Prometheus doesn't allow. Some libraries use dots in their names.
  private static func legal(_ name: String) -> String {
    String(name.map { $0.isASCII && ($0.isLetter || $0.isNumber) || $0 == ":" ? $0 : "_" })
  }

  /// Formats a number, without decimals if it is an integer.
  private static func number(_ value: Double) -> String {
    value == value.rounded() && abs(value) < 1e15 ? "\(Int64(value))" : "\(value)"
  }
}
