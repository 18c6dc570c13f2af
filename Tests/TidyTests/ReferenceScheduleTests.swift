import Foundation
import ReeveTestSupport
import Testing

/// Directory of the job logs and the reference scheduler. `nil`: missing on this machine.
private let data = Repository.sharedData("bounds.py")?.deletingLastPathComponent()

/// Compares schedules of recorded workloads with those of an independent reference scheduler.
@Suite(
  "Reference schedules",
  .optimised,
  .enabled(if: data != nil, "REEVE_SHARED_DATA has no bounds.py and traces"),
  .timeLimit(.minutes(10))
)
struct ReferenceScheduleTests {
  static let logs = [
    "KTH-SP2-1996-2.1-cln", "SDSC-BLUE-2000-4.2-cln-first30k", "RICC-2010-2-first40k",
    "LLNL-Thunder-2007-1.1-cln-first40k", "NASA-iPSC-1993-3.1-cln", "lublin_256",
  ]
  static let policies = ["ff", "easy", "sjf-easy"]

  @Test(arguments: logs) func `the mean wait is within 2 % of the reference`(log: String) throws {
    let file = "traces/\(log).swf.gz"
    let names = Self.policies.joined(separator: ",")
    let limit = ["--max-jobs", "1000"]
    let expected = try Self.reference(file, limit + ["--policies", names])
    let runs = try Self.simulate(file, limit + ["--policy", names])
    #expect(runs.map { $0["policy"] as? String } == Self.policies)
    for (name, run) in zip(Self.policies, runs) {
      let figures = (expected["policies"] as? [String: [String: Any]])?[name]
      let reference = try #require(figures?["mean_wait_s"] as? Double)
      let wait = try #require(run["mean_wait_s"] as? Double)
      #expect(abs(wait - reference) <= 0.02 * reference + 0.01, "\(name)")
      #expect(run["jobs"] as? Int == expected["jobs"] as? Int)
    }
  }

  @Test(arguments: [(logs[0], 100), (logs[1], 144)])
  func `gangs wait at most 10 % longer than in the reference, and most get the fewest racks`(
    log: String,
    nodes: Int
  ) throws {
    let file = "traces/\(log).swf.gz"
    let limit = ["--max-jobs", "500"]
    let expected =
      try Self.reference(file, limit + ["--policies", "easy"])["policies"] as? [String: [String: Any]]
    let reference = try #require(expected?["easy"]?["mean_wait_s"] as? Double)
    let options = limit + ["--policy", "easy", "--nodes", "\(nodes)", "--racks", "4"]
    let run = try #require(try Self.simulate(file, options).first)
    let wait = try #require(run["mean_wait_s"] as? Double)
    let share = try #require(run["in_fewest_racks"] as? Double)
    #expect(wait <= 1.1 * reference && share >= 0.8)
  }

  /// In these workflows, starting the first ready task costs more than 10 %.
  @Test(arguments: [
    "1000genome-chameleon-10ch-100k", "cycles-chameleon-1l-1c-12p", "seismology-chameleon-700p",
  ])
  func `a workflow ends within 3 % of longest chain first`(name: String) throws {
    let file = "workflows/\(name)-001.json"
    let reference = try #require(try Self.reference(file, ["--cores", "32"])["list_blevel_s"] as? Double)
    let times = try Self.simulate(file, ["--racks", "1,4,25"]).compactMap { $0["makespan_s"] as? Double }
    #expect(times.count == 3 && times.allSatisfy { $0 <= 1.03 * reference }, "\(times), not \(reference)")
  }

  @Test(.long, arguments: [(["--whole-gpus"], 0.98), ([], 0.93)])
  func `recorded pods fill the GPUs with any number of racks`(options: [String], target: Double) throws {
    let inventory = ["--inventory", "inventory/nodes-1000.csv", "--racks", "1,4,25"]
    let uses = try Self.simulate("traces/openb_pod_list_gpuspec33.csv", inventory + options)
      .compactMap { $0["gpus_in_use"] as? Double }
    #expect(uses.count == 3 && uses.allSatisfy { $0 >= max(target, 0.97 * uses[0]) }, "\(uses)")
  }

  private static func reference(_ file: String, _ options: [String]) throws -> [String: Any] {
    let data = try #require(data)
    let run = try Program.run(
      URL(filePath: "/usr/bin/env"),
      ["python3", "bounds.py", file, "--json"] + options,
      in: data
    )
    try #require(run.status == 0, "\(run.errors)")
    return try object(run.output)
  }

  private static func simulate(_ file: String, _ options: [String]) throws -> [[String: Any]] {
    let data = try #require(data)
    let run = try Program.run(["simulate", file, "--json"] + options, in: data)
    try #require(run.status == 0, "\(run.errors)")
    return try run.output.split(separator: "\n").map { try object(String($0)) }
  }

  private static func object(_ text: String) throws -> [String: Any] {
    try #require(try JSONSerialization.jsonObject(with: Data(text.utf8)) as? [String: Any])
  }
}
