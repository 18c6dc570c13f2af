import Glibc
import ReeveCLI
import ReeveJobFile
import ReeveModel
import ReeveOutput
import ReeveSimulation

// Runs each workload once per policy and number of racks.
extension Simulate {
  func compareWorkloads() throws -> Int32 {
    let policies = try workloads.policyNames.map { (name: $0, setting: try policy(named: $0)) }
    let rackCounts = try racks()
    for (kind, name) in workloads.chosen where kind != .shares {
      let workload = try workload(kind, name)
      var comparison = RunComparison(name: name, log: workload as? LogWorkload)
      for policy in policies {
        for racks in rackCounts.isEmpty ? [1] : rackCounts {
          let result = try workload.run(racks: racks, policy: policy.setting)
          comparison.runs.append(ComparedRun(policy: policy.name, racks: racks, result: result))
        }
      }
      for line in workloads.output.json ? comparison.jsonLines : comparison.tableLines {
        StandardOutput.line(line)
      }
      StandardOutput.flush()
      if let file = workloads.starts { try write(comparison.startsCSV, to: file) }
      if let file = workloads.svg { try write(ComparisonPlot(runs: comparison.runs).svg, to: file) }
    }
    if let cells = workloads.shares, workloads.forecast {
      for cell in try ShareMatrix.numbers(in: cells) {
        let accuracy = try ForecastAccuracy(of: ShareCell.matrix[cell - 1], seed: firstSeed)
        let count = accuracy.waits.count
        let exact = accuracy.exactCount
        let fields = [("cell", cell), ("starts", count), ("within_1s", exact)].map {
          Field($0.0, .integer($0.1))
        }
        let text = "cell \(cell): \(exact) of \(count) starts within 1 s of the forecast"
        StandardOutput.line(workloads.output.json ? JSON.line(.object(fields)) : text)
      }
    } else if let cells = workloads.shares {
      let matrix = try ShareMatrix(running: cells, seed: firstSeed)
      for line in workloads.output.json ? matrix.jsonLines : matrix.lines { StandardOutput.line(line) }
    }
    return ExitStatus.done
  }

  private func policy(named name: String) throws -> PolicySetting {
    var policy: PolicySetting
    do { policy = try PolicySetting(compared: name) } catch {
      throw UsageError(error.message, hint: error.hint)
    }
    guard let file = workloads.criteria else { return policy }
    guard policy.order == .priority || policy.order == .fair else {
      throw UsageError(
        "--criteria has no effect under the policy \(name)",
        hint: "leave it out, or use the policy default or fair"
      )
    }
    policy.criteria = try readLog(file) { bytes throws(Refusal) in try readCriteria(bytes) }
    return policy
  }

  private func workload(_ kind: SimulationKind, _ name: String) throws -> any MeasuredWorkload {
    switch kind {
    case .faults, .shares: preconditionFailure("\(kind.rawValue) can't be compared by policy and racks")
    case .log: return try logWorkload(name)
    case .workflow:
      var workflow = WorkflowWorkload(try readLog(name, as: readWorkflow))
      workflow.nodes = nodes ?? workflow.nodes
      workflow.areTimesKnown = !workloads.unknownTimes
      return workflow
    case .pods:
      guard let inventory = workloads.inventory else {
        throw UsageError(
          "the pod list \(name.quoted) needs nodes",
          hint: "add --inventory with a CSV file of nodes"
        )
      }
      var pods = PodWorkload(
        try readLog(name, as: [TaskTemplate].init(pods:)),
        on: try readLog(inventory, as: [NodeBlueprint].init(inventory:))
      )
      pods.usesWholeGPUs = workloads.wholeGpus
      pods.hasConstraints = workloads.gpuModels
      pods.seed = firstSeed
      return pods
    case .blocks:
      var blocks = BlockWorkload(blocks: workloads.blocks ?? 1)
      blocks.nodes = nodes ?? blocks.nodes
      blocks.replicas = workloads.replicas ?? blocks.replicas
      blocks.runTimes = workloads.runTime ?? blocks.runTimes
      blocks.seed = firstSeed
      blocks.usesPreferences = workloads.prefer
      return blocks
    }
  }

  private func logWorkload(_ file: String) throws -> LogWorkload {
    let trace = try readLog(file) { bytes throws(Refusal) in
      try JobTrace(swf: bytes, linesMax: workloads.maxJobs ?? .max)
    }
    guard let cores = workloads.cores ?? trace.cores, cores <= Limits.cpuMillis / 1_000 else {
      throw Refusal(
        .invalid,
        field: "cores",
        "the header of \(file.quoted) has no number of processors from 1 to \(Limits.cpuMillis / 1_000)",
        hint: "give it, such as --cores 128"
      )
    }
    var log = try LogWorkload(trace, cores: cores, nodes: nodes ?? 1, memory: workloads.memory)
    log.hasUsers = workloads.users
    log.judgesForecasts = workloads.forecast
    return log
  }

  private func write(_ text: String, to file: String) throws {
    if let stream = fopen(file, "we") {
      let isWritten = fputs(text, stream) >= 0
      if fclose(stream) == 0, isWritten { return }
    }
    throw UsageError("can't write \(file.quoted): \(String(cString: strerror(errno)))")
  }
}
