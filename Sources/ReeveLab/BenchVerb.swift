import ArgumentParser
import ReeveBench
import ReeveCLI
import ReeveModel
import ReeveOutput
import ReeveRuntime

/// `reeve bench`, with the scenarios in its help.
struct BenchVerb: Verb {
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
    let wanted = try wanted()
    var setting = BenchSetting(
      executable: Executable.beside("reeve"),
      nodes: nodes,
      racks: racks,
      cpus: cpus,
      repeats: repeats
    )
    (setting.traces, setting.virtualNodes, setting.tasks) = (traces, virtual, tasks)
    setting.bucket = bucket
    let running = Task { @concurrent in
      for scenario in wanted { try await scenario.run(setting) { tell($0) } }
    }
    // A cancelled scenario removes its processes and files.
    let interruption = Task { @concurrent in
      await waitForTermination()
      running.cancel()
      return ExitStatus.interrupted
    }
    do {
      try await running.value
      return ExitStatus.done
    } catch {
      guard running.isCancelled else { throw error }
      return await interruption.value
    }
  }

  private func wanted() throws -> [any Scenario] {
    if scenario.isEmpty { return scenarios }
    var wanted: [any Scenario] = []
    for name in scenario {
      guard let known = scenarios.first(where: { $0.name == name }) else {
        let names = scenarios.map(\.name).joined(separator: ", ")
        throw UsageError("unknown scenario \(name.quoted)", hint: "use one of: \(names)")
      }
      wanted.append(known)
    }
    return wanted
  }

  private func tell(_ figure: Figure) {
    let fields = [
      Field("name", .text(figure.name)), Field("value", .thousandths(figure.thousandths)),
      Field("unit", .text(figure.unit)),
    ]
    let line = "\(figure.name) \(JSON.decimal(thousandths: figure.thousandths)) \(figure.unit)"
    StandardOutput.write((json ? JSON.line(.object(fields)) : line) + "\n")
    StandardOutput.flush()
  }
}
