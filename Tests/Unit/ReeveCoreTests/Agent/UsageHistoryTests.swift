import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite struct `What tasks use` {
  private func look(_ attempt: AttemptID, cpu ms: Int64, memory: Int64 = 0) -> UsageHistory.CounterSample {
    .init(attempt: attempt, total: .init(cpu: .milliseconds(ms)), memory: memory, processes: 2)
  }

  private func at(_ ms: Int64) -> Instant { Instant(microseconds: ms * 1_000) }

  @Test func `cores are measured since the previous sample`() {
    var history = UsageHistory()
    history.recordSamples([look(1, cpu: 500, memory: 7)], at: at(2_000))
    #expect(history[1]?.live == LiveUse(cpuMillis: [], memory: [7], processes: 2))
    history.recordSamples([look(1, cpu: 3_500, memory: 8), look(2, cpu: 1)], at: at(4_000))
    #expect(history[1]?.live == LiveUse(cpuMillis: [1_500], memory: [7, 8], processes: 2))
    #expect(history[1]?.total.cpu == .milliseconds(3_500))
    #expect(history[2]?.live.cpuMillis == [])
  }

  @Test func `samples are kept for a minute, and dropped when the attempt ends`() {
    var history = UsageHistory()
    for i in 1...100 {
      history.recordSamples([look(1, cpu: Int64(i) * 2_000, memory: Int64(i))], at: at(Int64(i) * 2_000))
    }
    #expect(history[1]?.live.memory == Array(71...100))
    #expect(history[1]?.live.cpuMillis == Array(repeating: 1_000, count: 30))
    history.recordSamples([], at: at(300_000))
    #expect(history[1] == nil)
  }
}
