import ReeveJobFile
import ReeveModel
import ReeveSimulation
import ReeveTestSupport
import Testing

@Suite("Job logs") struct JobTraceTests {
  private static func line(_ columns: [Int: String] = [:]) -> String {
    let plain = [
      "1", "0", "-1", "10", "2", "-1", "-1", "4", "60", "-1", "1", "7", "1", "1", "-1", "-1", "-1", "-1",
    ]
    return plain.enumerated().map { columns[$0 + 1] ?? $1 }.joined(separator: " ") + "\n"
  }

  private static func read(_ text: String, linesMax: Int = .max) throws -> JobTrace {
    try JobTrace(swf: Array(text.utf8), linesMax: linesMax)
  }

  @Test func `each line of a job log is a job`() throws {
    let trace = try Self.read(
      "; Computer: Some SP2\n;  MaxNodes: 64\n; MaxProcs: 128 (of 130)\n\n" + Self.line()
    )
    #expect(trace.computer == "Some SP2" && trace.cores == 128 && trace.lines == 1)
    #expect(
      trace.jobs == [
        JobTrace.LoggedJob(
          number: 1,
          submit: .zero,
          run: .seconds(10),
          cores: 4,
          limit: .seconds(60),
          user: UserNumber(7)
        )
      ]
    )
  }

  @Test func `missing values get defaults, and jobs that can't have run are dropped`() throws {
    let text =
      Self.line([8: "-1", 9: "-1"]) + Self.line([4: "0"]) + Self.line([9: "3"]) + Self.line([4: "-1"])
      + Self.line([5: "-1", 8: "0"]) + Self.line([4: "0", 11: "5"]) + Self.line([8: "1000"])
    let trace = try LogWorkload(Self.read(text), cores: 128).trace
    #expect(trace.jobs.map(\.cores) == [2, 4, 4])
    #expect(trace.jobs.map(\.run) == [.seconds(10), .seconds(1), .seconds(10)])
    #expect(trace.jobs.map(\.limit) == [.seconds(10), .seconds(60), .seconds(10)])
    #expect(
      trace.dropped == [.noRunTime: 1, .noCores: 1, .neverStarted: 1, .tooLarge: 1] && trace.lines == 7
    )
    #expect(try Self.read(text, linesMax: 2).jobs.count == 2)
  }

  @Test(arguments: [
    ("1 2 3\n", "", "line 1: found 3 columns", "has 18"),
    (line() + line([4: "ten"]), "run time", #"line 2, column 4: invalid number "ten""#, "-1"),
    (line([2: "nan"]), "submit time", "line 1, column 2: invalid number \"nan\"", "-1"),
    (line([9: "1e30"]), "requested time", "line 1, column 9: invalid number \"1e30\"", "billion"),
  ])
  func `an invalid job log is refused with its line and column`(
    text: String,
    field: String,
    position: String,
    right: String
  ) {
    do {
      _ = try Self.read(text)
      Issue.record("\(text) was read")
    } catch {
      let refusal = error as? Refusal
      #expect(refusal?.code == .syntax && refusal?.field == field)
      #expect(refusal?.text.contains(position) == true && refusal?.text.contains(right) == true)
    }
  }

  /// Uses two nodes with four cores each. By the sum of their cores, all jobs would fit.
  @Test(.slow) func `the members of a job must fit on nodes, by cores and by memory`() throws {
    func waits(nodes: Int, memory: Int64? = nil, _ jobs: (cores: Int, memory: Int64)...) throws -> [Int] {
      var trace = JobTrace()
      for (i, job) in jobs.enumerated() {
        trace.jobs.append(
          JobTrace.LoggedJob(
            number: i,
            submit: .zero,
            run: .seconds(10),
            cores: job.cores,
            memoryPerCore: job.memory
          )
        )
      }
      let workload = try LogWorkload(trace, cores: 8, nodes: nodes, memory: memory)
      return try workload.run(racks: 1, policy: PolicySetting()).waits.map { Int($0) }
    }
    #expect(try waits(nodes: 1, (3, 0), (3, 0), (2, 0)) == [0, 0, 0])
    #expect(try waits(nodes: 2, (3, 0), (3, 0), (2, 0)) == [0, 0, 10])
    #expect(try waits(nodes: 2, (8, 0), (1, 0)) == [0, 10])
    #expect(try waits(nodes: 2, (6, 0), (1, 0), (2, 0)) == [0, 0, 10])
    // The wide job waits until both nodes are free.
    #expect(try waits(nodes: 2, (1, 0), (8, 0)) == [0, 10])
    // Each node has memory for only three cores with 2 GiB each.
    #expect(try waits(nodes: 2, memory: 6 << 30, (3, 2 << 30), (3, 2 << 30), (1, 1 << 30)) == [0, 0, 10])
    #expect(try waits(nodes: 2, memory: 6 << 30, (8, 2 << 30), (1, 0)) == [0])
  }

  @Test(.slow, arguments: 1...5 as ClosedRange<UInt64>)
  func `gangs on whole nodes start like jobs on one large node`(seed: UInt64) throws {
    var trace = JobTrace()
    var random = SeededRandom(seed)
    for i in 0..<60 {
      let run = TimeSpan.seconds(Int64(1 + random.next() % 5_000))
      let cores = 1 + Int(random.next() % (i.isMultiple(of: 3) ? 12 : 3))
      trace.jobs.append(
        JobTrace.LoggedJob(number: i, submit: .seconds(Int64(i) * 601), run: run, cores: cores)
      )
    }
    let policy = try PolicySetting(compared: "easy")
    let reference = try LogWorkload(trace, cores: 12).run(racks: 1, policy: policy)
    let result = try LogWorkload(trace, cores: 12, nodes: 12).run(racks: 3, policy: policy)
    #expect(result.waits == reference.waits)
  }

  @Test(arguments: [("ff", [0, 26, 0, 4]), ("easy", [0, 9, 0, 17])])
  func `a long job passes a wide one only without backfilling`(policy: String, waits: [Int]) throws {
    var trace = JobTrace()
    for (i, (run, cores)) in [(10, 2), (10, 4), (5, 2), (20, 2)].enumerated() {
      trace.jobs.append(
        JobTrace.LoggedJob(number: i, submit: .seconds(Int64(i)), run: .seconds(Int64(run)), cores: cores)
      )
    }
    let result = try LogWorkload(trace, cores: 4).run(racks: 1, policy: PolicySetting(compared: policy))
    #expect(result.waits.map { Int($0) } == waits)
  }
}
