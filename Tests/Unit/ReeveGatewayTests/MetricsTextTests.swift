import Metrics
import ReeveRuntime
import Testing

@Suite("Text for Prometheus") struct MetricsTextTests {
  @Test func `counters, gauges and timers are separate families, and labels are quoted`() {
    let registry = MetricsRegistry()
    let counter = Counter(
      label: "reeve_launches_total",
      dimensions: [("to", "a\"b\\c\nd")],
      factory: registry
    )
    counter.increment(by: 3)
    Counter(label: "reeve_launches_total", dimensions: [("to", "a\"b\\c\nd")], factory: registry).increment()
    Meter(label: "other.level", dimensions: [], factory: registry).set(0.5)
    let timer = Timer(label: "reeve_journal_seconds", dimensions: [], factory: registry)
    for microseconds in [9, 2_000, 20_000_000] { timer.recordMicroseconds(microseconds) }
    var text = MetricsText()
    registry.write(to: &text)
    let lines = text.text.split(separator: "\n").map(String.init)
    #expect(lines.contains("# TYPE other_level gauge"))
    #expect(lines.contains("other_level 0.5"))
    #expect(lines.contains("# TYPE reeve_launches_total counter"))
    #expect(lines.contains(#"reeve_launches_total{to="a\"b\\c\nd"} 4"#))
    #expect(lines.contains("reeve_journal_seconds_bucket{le=\"1e-05\"} 1"))
    #expect(lines.contains("reeve_journal_seconds_bucket{le=\"0.0025\"} 2"))
    #expect(lines.contains("reeve_journal_seconds_bucket{le=\"10\"} 2"))
    #expect(lines.contains("reeve_journal_seconds_bucket{le=\"+Inf\"} 3"))
    #expect(lines.contains("reeve_journal_seconds_count 3"))
  }
}
