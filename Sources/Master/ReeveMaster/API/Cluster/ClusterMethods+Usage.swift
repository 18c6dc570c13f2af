import ReeveAPI
import ReeveModel
import ReeveRuntime
import SwiftProtobuf

extension ClusterMethods {
  private static let defaultUsageDays = 30

  static func getUsage(_ request: Reeve_Api_V1_GetUsageRequest, _ call: UserCall) async throws
    -> Reeve_Api_V1_UsageReport
  {
    let grouping = try UsageReport.Grouping(request.groups, field: "groups")
    let day = Int(UsagePeriod.dayMicroseconds)
    var end = Int(WallTime.machine.microseconds)
    if request.hasEndTime { end = Int(try WallTime(request.endTime, field: "end_time").microseconds) }
    let endDay = (end + day - 1) / day
    var start = max(0, endDay - defaultUsageDays) * day
    if request.hasStartTime { start = Int(try WallTime(request.startTime, field: "start_time").microseconds) }
    guard start < end else {
      throw Refusal(
        .invalid,
        field: "start_time",
        "the start of the period isn't before its end",
        hint: "choose an earlier start"
      )
    }
    let ledger = try await call.fetch(.usage(includesRunning: true)) {
      if case .usage(let ledger) = $0 { ledger } else { nil }
    }
    let report = UsageReport(of: ledger, days: start / day..<endDay, by: grouping)
    var response = Reeve_Api_V1_UsageReport()
    response.startTime.seconds = Int64(report.days.lowerBound) * 86_400
    // A timestamp can't be later than the year 9999.
    response.endTime.seconds = min(Int64(report.days.upperBound) * 86_400, 253_402_300_799)
    for (group, sum) in report.rows {
      var row = Reeve_Api_V1_GroupUsage()
      row.user = group.user
      row.role = group.role
      row.sum = Reeve_Api_V1_UsageSum(sum)
      if !group.labelName.isEmpty { row.label = "\(group.labelName)=\(group.labelValue)" }
      response.rows.append(row)
    }
    return response
  }
}

extension Reeve_Api_V1_UsageSum {
  /// Subtractions can leave amounts slightly below 0.
  init(_ sum: UsageSum) {
    self.init()
    runSeconds = max(0, sum.seconds)
    requestedCpuSeconds = max(0, sum.requested.cpu)
    usedCpuSeconds = max(0, sum.usedCPU)
    usedGpuSeconds = max(0, sum.usedGPU)
    idleGpuSeconds = max(0, sum.idleGPU)
    wastedCpuSeconds = max(0, sum.wasted.cpu)
    requestedMemoryByteSeconds = max(0, sum.requested.memory)
    usedMemoryByteSeconds = max(0, sum.usedMemory)
    wastedMemoryByteSeconds = max(0, sum.wasted.memory)
    requestedGpuSeconds = max(0, sum.requested.gpu)
    wastedGpuSeconds = max(0, sum.wasted.gpu)
  }
}
