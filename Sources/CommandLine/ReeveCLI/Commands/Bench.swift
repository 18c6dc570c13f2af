package import ArgumentParser

/// The options of `reeve bench`. `reeve-lab` runs the command and adds the scenarios to its help.
package struct Bench: ParsableCommand, Sendable {
  package static let configuration = CommandConfiguration(
    abstract: "Measure Reeve on temporary clusters",
    discussion: """
      Examples:
        reeve bench spawn                      Run one scenario
        reeve bench throughput --tasks 100000  Run a scenario with fewer tasks
        reeve bench site                       Run all scenarios that start with site-

      Each result is a line `name value unit`. Ratios compare Reeve with this machine without any \
      scheduler, measured right before and after.

      Scenarios with the result `audited` compare the journal with the answers that clients got. If a task \
      hasn't ended exactly once, the scenario fails and names it.
      """
  )

  @Argument(help: "Scenarios to run (default: all)") package var scenario: [String] = []
  @Option(help: ArgumentHelp("Number of nodes in each cluster", valueName: "n")) package var nodes = 4
  @Option(help: ArgumentHelp("Number of racks in each cluster", valueName: "n")) package var racks = 2
  @Option(help: ArgumentHelp("CPUs of each node (default: as for `reeve up`)", valueName: "n")) package
    var cpus: String?
  @Option(
    help: ArgumentHelp(
      "CSV file with recorded nodes, for shapes and site",
      discussion: "Without it, shapes uses equal nodes, and site three kinds.",
      valueName: "file"
    ),
    completion: .file()
  )
  package var inventory: String?
  @Option(help: ArgumentHelp("CSV file with recorded pods, for site", valueName: "file"), completion: .file())
  package var pods: String?
  @Option(
    help: ArgumentHelp("Prefix for a temporary object, as s3://BUCKET/PREFIX, for s3", valueName: "url")
  )
  package var bucket: String?
  @Option(help: ArgumentHelp("Number of repetitions of short measurements", valueName: "n")) package
    var repeats = 3
  @Option(
    help: ArgumentHelp("Number of virtual nodes, with 64 CPUs each and 25 per rack", valueName: "n")
  )
  package var virtual = 1_000
  @Option(help: ArgumentHelp("Number of tasks in the large scenarios, a multiple of 10000", valueName: "n"))
  package var tasks =
    1_000_000
  @Option(help: ArgumentHelp("Number of users, for site-queue (default: \(defaultUsers))", valueName: "n"))
  private var users: Int?
  @Option(
    help: ArgumentHelp(
      "Number of different requests, for site-queue (default: \(defaultLanes))",
      valueName: "n"
    )
  )
  private var lanes: Int?
  @Option(
    help: ArgumentHelp("Number of waiting jobs, for site-queue (default: \(defaultJobs))", valueName: "n")
  )
  private var jobs: Int?
  @Flag(help: "Keep the journal in etcd instead of files, for long") package var etcd = false
  @Flag(help: "Print each result as a line of JSON") package var json = false

  private static let defaultUsers = 200
  private static let defaultLanes = 3_000
  private static let defaultJobs = 100_000

  package init() {}

  package var userCount: Int { users ?? Self.defaultUsers }
  package var laneCount: Int { lanes ?? Self.defaultLanes }
  package var jobCount: Int { jobs ?? Self.defaultJobs }

  package func validate() throws {
    if let bucket { try BucketOptions.check(bucket, as: "--bucket") }
    let hasSite = scenario.isEmpty || scenario.contains { $0.hasPrefix("site") }
    if inventory != nil, !hasSite, !scenario.contains("shapes") {
      throw UsageError(
        "--inventory needs the scenario shapes or site",
        hint: "add one, or leave out the option"
      )
    }
    if pods != nil, !hasSite {
      throw UsageError("--pods needs the scenario site", hint: "add site, or leave out the option")
    }
    if etcd, !scenario.isEmpty, !scenario.contains(where: { $0.hasPrefix("long") }) {
      throw UsageError("--etcd needs the scenario long", hint: "add long, or leave out the option")
    }
    if bucket == nil, scenario.contains("s3") {
      throw UsageError("the scenario s3 needs a bucket", hint: "add --bucket s3://BUCKET/PREFIX")
    }
    for (name, value) in [("--repeats", repeats), ("--racks", racks)] where !(1...1_000).contains(value) {
      throw UsageError.outOfRange(name, value, use: "1 to 1000")
    }
    guard (racks...VirtualOptions.nodesMax).contains(nodes) else {
      throw UsageError.outOfRange(
        "--nodes",
        nodes,
        use: "\(racks) to \(VirtualOptions.nodesMax), at least as many as --racks"
      )
    }
    guard (1...VirtualOptions.nodesMax).contains(virtual) else {
      throw UsageError.outOfRange("--virtual", virtual, use: "1 to \(VirtualOptions.nodesMax)")
    }
    try validateQueue()
    guard (1...1_000).contains(tasks / 10_000), tasks % 10_000 == 0 else {
      throw UsageError.outOfRange("--tasks", tasks, use: "a multiple of 10000, up to 10000000")
    }
  }

  private func validateQueue() throws {
    let hasQueue = scenario.isEmpty || scenario.contains(where: ["site", "site-queue", "site-ends"].contains)
    for (name, value) in [("--users", users), ("--lanes", lanes), ("--jobs", jobs)]
    where value != nil && !hasQueue {
      throw UsageError(
        "\(name) needs the scenario site-queue or site-ends",
        hint: "add one, or leave out the option"
      )
    }
    guard (1...10_000).contains(userCount) else {
      throw UsageError.outOfRange("--users", userCount, use: "1 to 10000")
    }
    guard (userCount...100_000).contains(laneCount) else {
      throw UsageError.outOfRange(
        "--lanes",
        laneCount,
        use: "\(userCount) to 100000, at least as many as --users"
      )
    }
    guard (laneCount...1_000_000).contains(jobCount) else {
      throw UsageError.outOfRange(
        "--jobs",
        jobCount,
        use: "\(laneCount) to 1000000, at least as many as --lanes"
      )
    }
  }
}
