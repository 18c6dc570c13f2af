import ReeveTestSupport
import Testing

@Suite("Simulation: traces") struct TraceTests {
  /// Two processes have different hash seeds and addresses. The trace must not depend on them.
  @Test(.optimised) func `one seed gives the same trace in two processes`() throws {
    let arguments = ["simulate", "--seed", "1", "--seeds", "8", "--trace"]
    let lines = try [0, 1].map { _ in
      let run = try Program.run(arguments)
      #expect(run.status == 0, "\(run.errors)")
      // The last lines contain the duration.
      return run.output.split(separator: "\n").dropLast(3)
    }
    #expect(lines[0].count > 10_000)
    let difference = zip(lines[0], lines[1]).first { $0 != $1 }
    #expect(difference == nil && lines[0].count == lines[1].count)
  }
}
