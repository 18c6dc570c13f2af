import ReeveModel
import Testing

@Suite("Run times of virtual tasks") struct RunTimesTests {
  /// The run times in `C:/jobs`, the only trace file.
  private static let recorded = RunTimes.recorded([.seconds(1), .seconds(3), .seconds(3)])

  private func parse(_ text: String) throws -> RunTimes {
    try RunTimes(parsing: text, field: "run-time") { path in
      guard path == "C:/jobs" else { throw Refusal(.notFound, "there is no \(path)") }
      return Self.recorded
    }
  }

  @Test(
    arguments: [
      ("0s", RunTimes.always(.zero)), ("100ms", .always(.milliseconds(100))),
      ("1m30s", .always(.seconds(90))), ("uniform:1s-5s", .uniform(.seconds(1) ... .seconds(5))),
      ("uniform:0s-0s", .uniform(.zero ... .zero)), ("exponential:2s", .exponential(mean: .seconds(2))),
      ("trace:C:/jobs", recorded),
    ]
  )
  func `run times are a fixed time, a distribution or a trace`(text: String, wanted: RunTimes) throws {
    #expect(try parse(text) == wanted)
  }

  @Test(
    arguments: [
      "", "2", "-1s", "fast", "uniform", "uniform:", "uniform:1s", "uniform:1s-2s-3s", "uniform:1s-",
      "exponential",
      "exponential:", "exponential:2", "normal:1s", "1s-5s", "Exponential:2s", "trace", "trace:",
      "trace:elsewhere", "jobs",
    ]
  )
  func `invalid run times are refused`(text: String) {
    #expect(throws: Refusal.self) { try parse(text) }
  }

  @Test func `a reversed range is refused with the corrected range`() {
    let refusal = #expect(throws: Refusal.self) { try parse("uniform:5s-1s") }
    #expect(refusal?.text.contains("\"uniform:1s-5s\"") == true)
  }

  @Test func `exponential run times have the given mean and distribution`() {
    var chance = SeededRandom(7)
    let drawn = (0..<100_000).map { _ in RunTimes.exponential(mean: .seconds(2)).draw(&chance).seconds }
    let mean: Double = drawn.reduce(0, +) / 100_000
    #expect(abs(mean - 2) < 0.03)
    for (x, part) in [(0.5, 0.6065), (1, 0.3679), (2, 0.1353), (4, 0.0183)] {
      #expect(abs(Double(drawn.count { $0 > 2 * x }) / 100_000 - part) < 0.006)
    }
  }

  @Test func `uniform run times stay in their range and fill both halves equally`() {
    var chance = SeededRandom(7)
    let range = TimeSpan.seconds(1) ... .seconds(5)
    let drawn = (0..<10_000).map { _ in RunTimes.uniform(range).draw(&chance) }
    #expect(drawn.allSatisfy(range.contains))
    #expect(abs(drawn.count { $0 < .seconds(3) } - 5_000) < 200)
  }

  @Test func `recorded run times are drawn as often as they occur in the trace`() {
    var chance = SeededRandom(7)
    let drawn = (0..<9_000).map { _ in Self.recorded.draw(&chance) }
    #expect(drawn.allSatisfy { [.seconds(1), .seconds(3)].contains($0) })
    #expect(abs(drawn.count { $0 == .seconds(3) } - 6_000) < 200)
  }
}
