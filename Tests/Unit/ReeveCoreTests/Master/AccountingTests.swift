import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master: accounting") struct AccountingTests {
  @Test func `an attempt that spans midnight is divided between its days`() {
    var master = MasterStory()
    master.connect()
    master.submit(JobSpec.of(1))
    master.offer(.cores(1, memory: 64))
    var end = master.end(1)
    let midnight = 19_676 * UsagePeriod.dayMicroseconds
    end.started = WallTime(microseconds: midnight - 100_000_000)
    end.ended = WallTime(microseconds: midnight + 300_000_000)
    end.reason = .exitCode
    end.status = 1
    end.usage.cpu = .seconds(40)
    master.report { [end] in $0.ends = [end] }
    let sums = master.replayed.ledger.series.flatMap(\.periods).map(\.total)
    #expect(sums.map(\.wasted.cpu) == [100, 300])
    #expect(sums.map(\.usedCPU) == [10, 30])
    #expect(master.core.state.jobs.jobs[0].usage.requested.cpu == 400)
  }

  @Test func `a clock that jumps ahead on a node adds no days`() {
    var master = MasterStory()
    master.connect()
    master.submit(JobSpec.of(1))
    master.offer(.cores(1, memory: 64))
    var end = master.end(1)
    end.started = WallTime(microseconds: 19_675 * UsagePeriod.dayMicroseconds)
    end.ended = WallTime(microseconds: 21_000 * UsagePeriod.dayMicroseconds)
    master.report { [end] in $0.ends = [end] }
    let days: [Range<Int>] = master.replayed.ledger.series.flatMap(\.periods).map(\.days)
    #expect(days == [19_675..<19_676])
  }

  private func addSecond(on day: Int, labels: [String: String] = [:], to ledger: inout UsageLedger) {
    var sum = UsageSum()
    sum.seconds = 1
    ledger.add(
      sum,
      on: day,
      user: "ann",
      role: "batch",
      labels: labels.map { .init(name: $0.key, value: $0.value) }
    )
  }

  @Test func `old days are merged by month, and a report names the whole month`() {
    var ledger = UsageLedger()
    // Day 19,754 is 1 February 2024.
    for day in 19_700..<20_000 { addSecond(on: day, to: &ledger) }
    let report = UsageReport(of: ledger, days: 19_760..<19_761, by: .userAndRole)
    #expect(report.days == 19_754..<19_783)
    #expect(report.rows.map(\.value.seconds) == [29])
    for month in 0..<300 { addSecond(on: 20_000 + 31 * month, to: &ledger) }
    #expect(ledger.series[0].periods.count == 220)
    #expect(UsageReport(of: ledger, days: 0..<99_999, by: .userAndRole).rows.map(\.value.seconds) == [600])
  }

  @Test(.slow) func `a label that numbers jobs is bounded, and displaces no other label`() throws {
    var ledger = UsageLedger()
    for job in 0..<12_000 {
      addSecond(on: job / 150, labels: ["run": "\(job)", "team": "\(job % 2)"], to: &ledger)
    }
    func seconds(by group: String) throws -> [Double] {
      UsageReport(of: ledger, days: 0..<99, by: try .init([group], field: "")).rows.map(\.value.seconds)
    }
    let teams = try seconds(by: "label=team")
    let runs = try seconds(by: "label=run")
    #expect(teams == [6_000, 6_000])
    #expect(runs.count < 5_100)
    #expect(runs.reduce(0, +) == 12_000)
  }

  @Test func `a report has the requests of a running attempt, and counts them once after its end`() {
    var master = MasterStory()
    master.connect()
    _ = master.place("n")
    master.submit(JobSpec.of(1))
    master.offer(.cores(1, memory: 64))
    var start = master.start(1)
    start.started = master.core.state.jobs.jobs[0].submitted
    master.report { [start] in $0.started = [start] }
    master.time += 2_000
    func requestedCPUSeconds() -> Double {
      master.turn(.asked(master.request(), .usage(includesRunning: true)))
      for case .answered(_, .usage(let ledger)) in master.sent {
        return ledger.series.flatMap(\.periods).reduce(0) { $0 + $1.total.requested.cpu }.rounded()
      }
      return -1
    }
    #expect(requestedCPUSeconds() == 2)
    var end = master.end(1)
    end.started = start.started
    end.ended = WallTime(microseconds: start.started.microseconds + 2_000_000)
    master.report { [end] in $0.ends = [end] }
    #expect(requestedCPUSeconds() == 2)
  }
}
