import ReeveAPI
import ReeveMaster
import ReeveModel
import ReeveOutput
import ReeveTestSupport
import Testing

@Suite("Exit statuses") struct ExitStatusTests {
  @Test(arguments: Refusal.Code.allCases)
  func `every refusal has its documented exit status`(code: Refusal.Code) {
    let expected: Int32 =
      switch code {
      case .syntax: 2
      case .notFound: 4
      case .denied: 5
      case .unavailable, .rateLimited: 6
      default: 3
      }
    #expect(ExitStatus.of(Refusal(code, "")) == expected)
  }

  @Test(
    arguments: [
      (TaskState.succeeded, FailureReason.none, Int32(0), Int32(0)), (.failed, .exitCode, 7, 7),
      (.failed, .exitCode, 255, 255), (.failed, .signal, -9, 137), (.failed, .timedOut, -15, 143),
      // A program that exits with 0 on SIGTERM has not succeeded.
      (.failed, .timedOut, 0, 143), (.cancelled, .cancelled, 0, 143), (.failed, .outOfMemory, -9, 137),
      (.failed, .couldNotStart, 0, 125), (.failed, .couldNotStart, 125, 125),
      // Shells use 127 for a missing program and 126 for a file that can't be executed.
      (.failed, .couldNotStart, 127, 127), (.failed, .couldNotStart, 126, 126), (.failed, .nodeLost, 0, 125),
      (.failed, .dependencyFailed, 0, 125),
      (.failed, .exitUnknown, 0, 125),
    ] as [(TaskState, FailureReason, Int32, Int32)]
  )
  func `results map to exit codes`(state: TaskState, reason: FailureReason, status: Int32, expected: Int32) {
    #expect(ExitStatus.of(task: state, reason: reason, status: status) == expected)
  }

  @Test func `a job of one task has the exit status of that task`() {
    #expect(ExitStatus.of([job(.failed, 1, reason: .exitCode, status: 7)]) == 7)
    #expect(ExitStatus.of([job(.succeeded, 1)]) == 0)
  }

  @Test func `a job of many tasks gives 1 unless all completed`() {
    #expect(ExitStatus.of([job(.succeeded, 5)]) == 0)
    #expect(ExitStatus.of([job(.succeeded, 1), job(.failed, 1, reason: .exitCode, status: 7)]) == 1)
    #expect(ExitStatus.of([job(.cancelled, 2, reason: .cancelled)]) == 1)
  }

  private func job(
    _ state: TaskState,
    _ count: Int,
    reason: FailureReason = .none,
    status: Int32 = 0
  ) -> Reeve_Api_V1_Job {
    var counts = TaskCounts()
    counts[state] = count
    return .init(
      JobProgress(
        id: JobID("j"),
        ended: WallTime(microseconds: 1),
        counts: counts,
        reason: reason,
        status: status
      )
    )
  }
}
