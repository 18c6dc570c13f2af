import ReeveModel
import ReeveOutput

extension Resources {
  /// Checks that a node of this machine may offer these resources. Otherwise tasks would be placed there and
  /// fail.
  /// - Parameter machine: the most that a node of this machine may offer.
  /// - Throws: a usage error that names the option.
  func validate(on machine: Resources) throws {
    let requestedAmounts: [(String, Int64, Int64, (Int64) -> String)] = [
      ("--cpus", cpuMillis, machine.cpuMillis, Amounts.cpus),
      ("--memory", memory, machine.memory, Amounts.size),
      ("--disk", disk, machine.disk, Amounts.size),
    ]
    for (option, value, limit, text) in requestedAmounts where value > limit {
      throw UsageError(
        "\(option): \(text(value)) is more than a node of this machine can offer",
        hint: "use at most \(text(limit))"
      )
    }
  }
}
