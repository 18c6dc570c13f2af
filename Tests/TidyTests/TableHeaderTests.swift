import ReeveOutput
import Testing

@Suite("Table headers") struct TableHeaderTests {
  private static let rows: [any Row.Type] = [
    ClusterRow.self, FrameworkRow.self, ImageRow.self, JobRow.self, MachineRow.self, MasterRow.self,
    NodeRow.self, ResultRow.self, ScheduleRow.self, MessageRow.self, ChannelRow.self,
    OfferRow.self, PoolRow.self, RackRow.self, RoleRow.self, TaskFileRow.self, TaskRow.self, TokenRow.self,
    UserRow.self, SecretRow.self, UsageRow.self, StepUsageRow.self, DataSetRow.self, DataCopyRow.self,
  ]

  @Test func `no header appears twice in a list`() {
    for row in Self.rows {
      let titles = (row.columns + row.wideColumns).map(\.title)
      #expect(Set(titles).count == titles.count, "\(row): \(titles)")
      #expect(titles.filter { !Self.isWithinLimits($0) } == [], "\(row)")
    }
  }

  /// This also covers tables that aren't lists, and finds rows that the test above lacks.
  @Test func `each header has at most two words and 12 characters`() throws {
    let files = try SourceTree.files(["swift"]).filter { !$0.isTest }
    let lines = files.flatMap { $0.lines(with: ["Table.Column(\"", ": Row {"]).map(\.1) }
    let titles = lines.flatMap { $0.matches(of: /Table\.Column\("([^"]*)"/).map { String($0.1) } }
    #expect(titles.count > 50 && titles.filter { !Self.isWithinLimits($0) } == [])
    #expect(lines.count { $0.contains(/struct \w+: Row \{/) } == Self.rows.count)
  }

  private static func isWithinLimits(_ title: String) -> Bool {
    title.count <= 12 && title.wholeMatch(of: /[A-Z]+( [A-Z0-9]+)?/) != nil
  }
}
