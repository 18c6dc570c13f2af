import ReeveModel

extension Reeve_V1_UsageSum {
  init(_ sum: UsageSum) {
    self.init()
    guard sum != UsageSum() else { return }
    amounts = [
      sum.seconds, sum.requested.cpu, sum.requested.memory, sum.requested.gpu, sum.wasted.cpu,
      sum.wasted.memory,
      sum.wasted.gpu, sum.usedCPU, sum.usedMemory,
    ]
    if sum.usedGPU != 0 || sum.idleGPU != 0 { amounts += [sum.usedGPU, sum.idleGPU] }
  }
}

extension UsageSum {
  init(wire: Reeve_V1_UsageSum) throws(WireError) {
    self.init()
    let amounts = wire.amounts
    guard !amounts.isEmpty else { return }
    guard amounts.count == 9 || amounts.count == 11, amounts.allSatisfy(\.isFinite) else {
      throw WireError("amounts", "expected 9 or 11 finite numbers")
    }
    requested = ResourceTime(cpu: amounts[1], memory: amounts[2], gpu: amounts[3])
    wasted = ResourceTime(cpu: amounts[4], memory: amounts[5], gpu: amounts[6])
    seconds = amounts[0]
    usedCPU = amounts[7]
    usedMemory = amounts[8]
    if amounts.count > 9 {
      usedGPU = amounts[9]
      idleGPU = amounts[10]
    }
  }
}

extension Reeve_V1_UsageSeries {
  init(_ series: UsageLedger.Series) {
    self.init()
    user = series.user
    role = series.role
    for period in series.periods {
      var row = Reeve_V1_UsagePeriod()
      row.firstDay = UInt32(period.days.lowerBound)
      row.dayCount = UInt32(period.days.count)
      row.total = Reeve_V1_UsageSum(period.total)
      row.unlabelled = Reeve_V1_UsageSum(period.unlabelled)
      for (name, values) in period.labels {
        for (value, sum) in values {
          var label = Reeve_V1_LabelUsage()
          label.name = name
          label.value = value
          label.sum = Reeve_V1_UsageSum(sum)
          row.labels.append(label)
        }
      }
      row.labels.sort { ($0.name, $0.value) < ($1.name, $1.value) }
      periods.append(row)
    }
  }
}

extension UsageLedger.Series {
  init(wire: Reeve_V1_UsageSeries) throws(WireError) {
    self.init(user: wire.user, role: wire.role)
    for row in wire.periods {
      var period = UsagePeriod(days: Int(row.firstDay)..<Int(row.firstDay) + Int(row.dayCount))
      guard period.days.lowerBound >= periods.last?.days.upperBound ?? 0 else {
        throw WireError("periods", "day \(row.firstDay) is out of order")
      }
      period.total = try UsageSum(wire: row.total)
      period.unlabelled = try UsageSum(wire: row.unlabelled)
      for label in row.labels {
        period.labels[label.name, default: [:]][label.value] = try UsageSum(wire: label.sum)
      }
      periods.append(period)
    }
  }
}
