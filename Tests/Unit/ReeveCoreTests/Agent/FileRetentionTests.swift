import ReeveCore
import ReeveModel
import Testing

@Suite struct `Files of finished jobs expire` {
  /// A time in days since the start.
  private func time(_ days: Double, clockAhead: Double = 0) -> Now {
    Now(
      boot: Instant(microseconds: Int64(days * 86_400e6)),
      wall: WallTime(microseconds: Int64((1_000 + days + clockAhead) * 86_400e6))
    )
  }

  /// A group for each of the last days.
  private func groups(_ days: Range<Int>) -> [FileGroup] {
    days.map { day in
      FileGroup(start: time(Double(day)).wall, end: time(Double(day) + 0.5).wall)
    }
  }

  private func retention() -> FileRetention {
    var retention = FileRetention()
    retention.keep(for: .seconds(30 * 86_400))
    return retention
  }

  @Test func `nothing expires before a master has said how long files are kept`() {
    var retention = FileRetention()
    #expect(retention.expired(groups(0..<3), at: time(100)) == [])
    #expect(retention.expired(groups(0..<3), at: time(101)) == [])
  }

  @Test func `groups expire one after the other, and open ones never`() {
    var retention = retention()
    let groups = groups(0..<3) + [FileGroup(start: time(0).wall)]
    var expired: [FileGroup] = []
    for hour in 0..<24 * 33 {
      let left = groups.filter { !expired.contains($0) }
      expired += retention.expired(left, at: time(Double(hour) / 24))
    }
    #expect(expired == Array(groups.prefix(3)))
  }

  @Test func `a step of the clock doesn't remove everything at once`() {
    var retention = retention()
    var left = groups(0..<20)
    _ = retention.expired(left, at: time(20))
    // The clock jumps ahead by a year, and is corrected after an hour.
    for minute in 0..<60 {
      let expired = retention.expired(left, at: time(20 + Double(minute) / 1_440, clockAhead: 365))
      left.removeAll { expired.contains($0) }
    }
    #expect(left.count >= 17)
    #expect(retention.expired(left, at: time(20.1)) == [])
  }

  @Test func `groups that a job still needs are looked at again a day later`() {
    var retention = retention()
    let groups = groups(0..<2)
    _ = retention.expired(groups, at: time(31))
    let later = time(32)
    #expect(retention.expired(groups, at: later) == groups)
    for group in groups { retention.retain(group, at: later.boot) }
    #expect(retention.expired(groups, at: time(32.9)) == [])
    #expect(retention.expired(groups, at: time(33)) == groups)
  }
}
