import ReeveCore
import ReeveModel
import ReeveSimulation
import ReeveTestSupport
import Testing

@Suite("Backfilling of job logs") struct PoolSchedulerTests {
  /// Returns the second at which each task starts. `tasks` are in order of submission, with their run times
  /// in seconds.
  private static func starts(_ backfillMode: BackfillMode, _ total: Resources, _ tasks: (Resources, Int64)...)
    -> [Int64]
  {
    var queue = ReadyQueue()
    var shapes = ShapeTable()
    queue.begin(PolicySetting(.fcfs, backfills: backfillMode == .backfill))
    var pool = PoolScheduler(total, backfillMode: backfillMode)
    for (i, task) in tasks.enumerated() {
      let run = ReadyTaskRange(rank: 0, first: TaskNumber(UInt64(i) + 1), job: JobNumber(1))
      let shape = shapes.number(of: Shape(task.0))
      queue.add(run, shape: shape, task.0, of: UserNumber(1), limit: .seconds(task.1))
    }
    var starts = Array(repeating: Int64(-1), count: tasks.count)
    for second in 0...1_000 as ClosedRange<Int64> {
      for (i, task) in tasks.enumerated() where starts[i] >= 0 && starts[i] + task.1 == second {
        pool.end(task.0, planned: Instant(microseconds: second * 1_000_000))
      }
      let now = Instant(microseconds: second * 1_000_000)
      for task in pool.pass(over: &queue, at: now, place: { _ in true }) {
        starts[task.index - 1] = second
      }
    }
    return starts
  }

  @Test func `without backfilling, a task that doesn't fit blocks all later tasks`() {
    #expect(Self.starts(.never, .cores(4), (.cores(3), 10), (.cores(4), 10), (.cores(1), 5)) == [0, 10, 20])
  }

  @Test func `a later task passes if it ends by the start of the reservation`() {
    #expect(
      Self.starts(.backfill, .cores(4), (.cores(3), 10), (.cores(4), 10), (.cores(1), 10)) == [0, 10, 0]
    )
    #expect(
      Self.starts(.backfill, .cores(4), (.cores(3), 10), (.cores(4), 10), (.cores(1), 11)) == [0, 10, 20]
    )
    #expect(Self.starts(.always, .cores(4), (.cores(3), 10), (.cores(4), 10), (.cores(1), 11)) == [0, 11, 0])
  }

  @Test func `a later task passes if it fits beside the reservation`() {
    let starts = Self.starts(
      .backfill,
      .cores(10),
      (.cores(6), 100),
      (.cores(8), 50),
      (.cores(2), 200),
      (.cores(2), 200),
      (.cores(2), 50)
    )
    #expect(starts == [0, 100, 0, 150, 0])
  }

  @Test func `a later task passes only if each resource is spare`() {
    let total = Resources.cores(8, memory: 8)
    let wide = Resources.cores(4, memory: 8)
    // Beside the second task, cores are spare but memory isn't.
    #expect(
      Self.starts(.backfill, total, (.cores(1, memory: 1), 10), (wide, 10), (.cores(1, memory: 1), 20)) == [
        0, 10, 20,
      ]
    )
    #expect(
      Self.starts(.backfill, total, (.cores(1, memory: 1), 10), (wide, 10), (.cores(1), 20)) == [0, 10, 0]
    )
  }

  @Test func `a reservation counts all resources that are released at its start`() {
    var planned = ReleaseTimeline()
    for seconds in [5, 9, 5] as [Int64] {
      planned.add(.cores(2), at: Instant(microseconds: seconds * 1_000_000))
    }
    let start = Instant(microseconds: 5_000_000)
    #expect(
      planned.reservation(for: .cores(2), free: .zero) == BackfillReservation(start: start, spare: .cores(2))
    )
    planned.remove(.cores(2), at: start)
    #expect(
      planned.reservation(for: .cores(2), free: .zero) == BackfillReservation(start: start, spare: .zero)
    )
    #expect(planned.reservation(for: .cores(5), free: .zero) == nil)
  }
}
