/// The usage of all ended attempts. Its size depends on the users and roles, but neither on jobs nor on time.
package struct UsageLedger: Hashable, Sendable {
  /// The usage of one user in one role.
  package struct Series: Hashable, Sendable {
    package var user: String
    package var role: String
    /// Sorted, without overlaps.
    package var periods: [UsagePeriod]

    /// The newest periods stay single days, and older ones become months. A wrong clock can't age a count.
    private static let daysMax = 100
    /// Ten years of months. Older ones become one period.
    private static let periodsMax = daysMax + 120
    /// About 1 MB. The labels with the most values lose some first.
    private static let labelSumsMax = 5_000

    package init(user: String, role: String, periods: [UsagePeriod] = []) {
      self.user = user
      self.role = role
      self.periods = periods
    }

    fileprivate mutating func add(_ sum: UsageSum, on day: Int, labels: [TaskTemplate.Variable]) {
      let index = periods.partitioningIndex { $0.days.upperBound > day }
      let isNew = index == periods.count || periods[index].days.lowerBound > day
      if isNew { periods.insert(UsagePeriod(days: day..<day + 1), at: index) }
      periods[index].add(sum, labels: labels)
      guard isNew else { return }
      let precedesKnownDay = index + 1 < periods.count && periods[index + 1].days.lowerBound == day + 1
      mergeOldPeriods()
      // A long attempt adds its days from the last to the first. One pass over all labels suffices for them.
      if !precedesKnownDay { trimLabels() }
    }

    private mutating func mergeOldPeriods() {
      for i in periods.indices.dropLast(Self.daysMax).dropFirst().reversed()
      where periods[i - 1].month == periods[i].month || i == 1 && periods.count > Self.periodsMax {
        let later = periods.remove(at: i)
        periods[i - 1].merge(later)
      }
    }

    private mutating func trimLabels() {
      var count = UsagePeriod.labelsMax
      while count > 0, periods.reduce(0, { $0 + $1.labelCount }) > Self.labelSumsMax {
        count /= 2
        for i in periods.indices { periods[i].keepValues(count) }
      }
    }
  }

  /// Sorted by user and role.
  package private(set) var series: [Series]

  package init(_ series: [Series] = []) { self.series = series }

  package mutating func add(
    _ sum: UsageSum,
    on day: Int,
    user: String,
    role: String,
    labels: [TaskTemplate.Variable]
  ) {
    let index = series.partitioningIndex { ($0.user, $0.role) >= (user, role) }
    if index == series.count || series[index].user != user || series[index].role != role {
      series.insert(Series(user: user, role: role), at: index)
    }
    series[index].add(sum, on: day, labels: labels)
  }

  /// The exponentially weighted mean of the resources that a user's ended attempts have held.
  package func meanResources(of user: String, halfLife: TimeSpan, at now: WallTime) -> ResourceSet {
    let ln2 = 0.693_147
    let today = Double(now.microseconds) / Double(UsagePeriod.dayMicroseconds)
    var mean = UsageSum.ResourceTime()
    for row in series[series.partitioningIndex { $0.user >= user }...].prefix(while: { $0.user == user }) {
      for period in row.periods.reversed() {
        let middle = Double(period.days.lowerBound + period.days.upperBound) / 2
        let exponent = max(0, today - middle) * 86_400 * ln2 / halfLife.seconds
        guard exponent < 16 else { break }
        // The model has no `exp`, so this is (1 - x / n)^n for n = 1,024.
        var weight = 1 - exponent / 1_024
        for _ in 0..<10 { weight *= weight }
        mean.add(period.total.requested, times: weight * ln2 / halfLife.seconds)
      }
    }
    func rounded(_ amount: Double) -> Int64 { Int64(max(0, min(1e17, amount)).rounded()) }
    var resources = ResourceSet(Resources(cpuMillis: rounded(mean.cpu * 1_000), memory: rounded(mean.memory)))
    resources[CustomResourceAmount.gpuName] = rounded(mean.gpu * 1_000)
    return resources
  }
}
