package import ReeveModel

extension Amounts {
  /// Formats thousandths of cores: `2`, `0.5`.
  package static func cpus(_ millis: Int64) -> String { JSON.decimal(thousandths: millis) }

  /// Formats thousandths of cores with their noun: `1 CPU`, `0.5 CPUs`.
  package static func cpuCount(_ millis: Int64) -> String {
    "\(cpus(millis)) CPU\(millis == 1_000 ? "" : "s")"
  }

  /// Formats priority points: `12.346`.
  package static func points(_ amount: Double) -> String {
    JSON.decimal(thousandths: Int64((max(-1e15, min(1e15, amount)) * 1_000).rounded()))
  }
}
