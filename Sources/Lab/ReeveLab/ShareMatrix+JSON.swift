import ReeveOutput
import ReeveSimulation

extension ShareMatrix {
  /// One object per cell. Its lists of numbers have one entry per user.
  var jsonLines: [String] {
    func value(_ number: Double?) -> Value { number.map { .millionths(rounding: $0) } ?? .null }
    return rows.map { number, result in
      let fields: [Field] = [
        Field("cell", .integer(number)), Field("requests", .strings(result.cell.requests.map(\.name))),
        Field("traits", .strings(result.cell.traits.map(\.rawValue))),
        Field("shares", .list(result.shares.map(value))),
        Field("ideal_shares", .list(result.idealShares.map(value))),
        Field("largest_gap", value(result.largestGap)),
        Field("cpus_in_use", value(result.cpuUse.actual)),
        Field("ideal_cpus_in_use", value(result.cpuUse.ideal)),
        Field("gpus_in_use", value(result.gpuUse?.actual)),
        Field("ideal_gpus_in_use", value(result.gpuUse?.ideal)),
        Field("in_one_rack", value(result.gangs?.inOneRack)),
        Field("mean_racks", value(result.gangs?.meanRacks)),
        Field("lost_work", value(result.lostWork)),
        Field("longest_waits_s", .list(result.longestWaits.map(value))),
        Field("misses", .strings(result.misses)),
      ]
      return JSON.line(.object(fields))
    }
  }
}
