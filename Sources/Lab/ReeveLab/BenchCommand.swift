import ArgumentParser
import ReeveBench
import ReeveCLI
import ReeveModel
import ReeveOutput
import ReeveRuntime
import ReeveSimulation

/// `reeve bench`, with the scenarios in its help.
struct BenchCommand: Command {
  static var configuration: CommandConfiguration {
    var configuration = Bench.configuration
    configuration.commandName = "bench"
    configuration.discussion +=
      "\n\nScenarios:\n"
      + scenarios.map {
        "  \($0.name)\(String(repeating: " ", count: max(1, 12 - $0.name.count)))\($0.summary)"
      }
      .joined(separator: "\n")
    return configuration
  }

  @OptionGroup var options: Bench

  @concurrent func perform() async throws -> Int32 { try await options.measure() }
}

extension Bench {
  @concurrent fileprivate func measure() async throws -> Int32 {
    let selectedScenarios = try selectedScenarios()
    var setting = BenchSetting(
      executable: Executable.beside("reeve"),
      nodes: nodes,
      racks: racks,
      cpus: cpus,
      repeats: repeats
    )
    setting.virtualNodes = virtual
    setting.tasks = tasks
    setting.inventory = try inventory.map { try readLog($0, as: [NodeBlueprint].init(inventory:)) }
    setting.pods = try pods.map { try readLog($0, as: [TaskTemplate].init(pods:)) }
    setting.bucket = bucket
    setting.usesEtcd = etcd
    setting.queue = QueueSize(users: userCount, lanes: laneCount, jobs: jobCount)
    // The first reason to end decides the exit status.
    let end = Promise<Int32>()
    Task { @concurrent in
      await waitForSignal(among: interruptingSignals())
      end.fulfill(ExitStatus.interrupted)
    }
    let running = Task { @concurrent in
      defer { end.fulfill(ExitStatus.done) }
      for scenario in selectedScenarios {
        try Task.checkCancellation()
        try await scenario.run(setting) { printFigure($0, orGive: end) }
      }
    }
    let status = await end.value
    // A cancelled scenario removes its processes and files.
    running.cancel()
    let result = await running.result
    if status == ExitStatus.done { try result.get() }
    return status
  }

  private func selectedScenarios() throws -> [any Scenario] {
    if scenario.isEmpty { return scenarios }
    var selectedScenarios: [any Scenario] = []
    for name in scenario {
      let matches = scenarios.filter { $0.name == name || $0.name.hasPrefix("\(name)-") }
      guard !matches.isEmpty else {
        let names = scenarios.map(\.name).joined(separator: ", ")
        throw UsageError("unknown scenario \(name.quoted)", hint: "use one of: \(names)")
      }
      selectedScenarios += matches
    }
    return selectedScenarios
  }

  /// Prints a figure. If that fails, `end` gets the exit status.
  private func printFigure(_ figure: Figure, orGive end: Promise<Int32>) {
    let fields = [
      Field("name", .text(figure.name)), Field("value", .thousandths(figure.thousandths)),
      Field("unit", .text(figure.unit)),
    ]
    let line = "\(figure.name) \(JSON.decimal(thousandths: figure.thousandths)) \(figure.unit)"
    do { try StandardOutput.writeNow((json ? JSON.line(.object(fields)) : line) + "\n") } catch {
      error.report()
      end.fulfill(error.status)
    }
  }
}
