package import ReeveModel

/// A framework in `reeve frameworks`.
package struct FrameworkRow: Row {
  package let framework: FrameworkView

  package init(_ framework: FrameworkView) { self.framework = framework }

  package var selector: String { framework.info.id.text }
  package var state: String { framework.state.rawValue }
  package static var stateColumn: Int { 2 }

  package var fields: [Field] {
    [
      Field("id", .text(framework.info.id.text)),
      Field("name", .text(framework.info.name)),
      Field("role", .text(framework.info.role)),
      Field("user", .word(framework.info.user)),
      Field("state", .text(state)),
      Field("failover", .thousandths(framework.info.failover.milliseconds)),
      Field("leaves", framework.state == .away ? .thousandths(framework.leaves.milliseconds) : .null),
      Field("pending", .integer(framework.job.counts.pending)),
      Field("running", .integer(framework.job.counts.running)),
    ] + Use.fields(used: framework.used, offered: framework.offered) + [
      Field("share", Share.value(framework.share)),
      Field("fairShare", Share.value(framework.fairShare)),
      Field("demands", .list(framework.demands.map { .object(Self.fields(of: $0)) })),
      Field("code", .text(framework.code.rawValue)),
      Field("sentence", .text(framework.sentence)),
    ]
  }

  private static func fields(of demand: FrameworkView.DemandView) -> [Field] {
    [
      Field("key", .integer(Int64(demand.key))),
      Field("cpus", .thousandths(demand.resources.cpuMillis)),
      Field("memory", .integer(demand.resources.memory)),
      Field("disk", .integer(demand.resources.disk)),
      Field("constraints", .strings(demand.constraints.map(\.text))),
      Field("count", .integer(demand.count)),
      Field("offered", .integer(demand.offered)),
      Field("declines", .integer(demand.declines)),
      Field("rests", .thousandths(demand.rests.milliseconds)),
    ]
  }

  package static var columns: [Table.Column] {
    [
      Table.Column("FRAMEWORK"), Table.Column("ROLE"), Table.Column("STATE"),
      Table.Column("PENDING", isNumber: true), Table.Column("RUNNING", isNumber: true),
    ] + Use.columns + [
      Table.Column("SHARE", isNumber: true), Table.Column("FAIR SHARE", isNumber: true),
      Table.Column("REASON"),
    ]
  }

  package static var wideColumns: [Table.Column] {
    [Table.Column("NAME"), Table.Column("USER"), Table.Column("EXPLANATION")]
  }

  package func cells(at now: WallTime) -> [String] {
    [
      framework.info.id.text, framework.info.role, state, "\(framework.job.counts.pending)",
      "\(framework.job.counts.running)",
    ] + Use.cells(used: framework.used, offered: framework.offered) + [
      Share.text(framework.share), Share.text(framework.fairShare), framework.code.rawValue,
    ]
  }

  package func wideCells(at now: WallTime) -> [String] {
    [framework.info.name, Cell.word(framework.info.user), framework.sentence]
  }
}

/// An offer in `reeve offers`.
package struct OfferRow: Row {
  package let offer: OfferView

  package init(_ offer: OfferView) { self.offer = offer }

  package var selector: String { "\(offer.id)" }
  package var state: String { "open" }
  package static var stateColumn: Int { 1 }

  package var fields: [Field] {
    [
      Field("id", .text("\(offer.id)")),
      Field("framework", .text(offer.framework.text)),
      Field("role", .text(offer.role)),
      Field("rack", .text(offer.rack)),
      Field("count", .integer(offer.count)),
      Field("cpus", .thousandths(offer.resources.cpuMillis)),
      Field("memory", .integer(offer.resources.memory)),
      Field("disk", .integer(offer.resources.disk)),
      Field("age", .thousandths(offer.age.milliseconds)),
      Field("expires", .thousandths(offer.expires.milliseconds)),
    ]
  }

  package static var columns: [Table.Column] {
    [
      Table.Column("OFFER", isNumber: true), Table.Column("STATE"), Table.Column("FRAMEWORK"),
      Table.Column("ROLE"), Table.Column("RACK"),
    ]
      + ["COUNT", "CPUS", "MEMORY", "DISK", "AGE", "EXPIRES"].map { Table.Column($0, isNumber: true) }
  }

  package static var wideColumns: [Table.Column] { [] }

  package func cells(at now: WallTime) -> [String] {
    [
      "\(offer.id)", state, offer.framework.text, offer.role, offer.rack, "\(offer.count)",
      Amounts.cpus(offer.resources.cpuMillis), Amounts.size(offer.resources.memory),
      Amounts.size(offer.resources.disk), Amounts.span(offer.age), Amounts.span(offer.expires),
    ]
  }

  package func wideCells(at now: WallTime) -> [String] { [] }
}

/// A role in `reeve roles`.
package struct RoleRow: Row {
  package let role: RoleView

  package init(_ role: RoleView) { self.role = role }

  package var selector: String { role.role.name }
  package var state: String { Share.state(SharePair(share: role.share, fairShare: role.fairShare)) }
  package static var stateColumn: Int { 1 }

  package var fields: [Field] {
    [
      Field("name", .text(role.role.name)),
      Field("state", .text(state)),
      Field("weight", .thousandths(Int64((role.role.weight * 1_000).rounded()))),
      Field("guarantee", role.role.guarantee.map { .object(Self.fields(of: $0)) } ?? .null),
      Field("limit", role.role.limit == .unlimited ? .null : .object(Self.fields(of: role.role.limit))),
      Field("frameworks", .integer(role.frameworks)),
    ] + Use.fields(used: role.used, offered: role.offered) + [
      Field("share", Share.value(role.share)),
      Field("fairShare", Share.value(role.fairShare)),
    ] + Share.fields(of: role.history) + [
      Field("blocked", role.blocked.map { .object(Self.fields(of: $0)) } ?? .null),
      Field("preempted", .integer(role.wasted.preempted)),
      Field("wastedCoreSeconds", .thousandths(role.wasted.coreTime.milliseconds)),
    ]
  }

  private static func fields(of blocked: BlockedShape) -> [Field] {
    [
      Field("framework", .text(blocked.framework.text)),
      Field("cpus", .thousandths(blocked.resources.cpuMillis)),
      Field("memory", .integer(blocked.resources.memory)),
      Field("disk", .integer(blocked.resources.disk)),
    ]
  }

  /// The resources that a quota limits.
  private static func fields(of quota: ResourceQuota) -> [Field] {
    [
      ("cpus", quota.standard.cpuMillis, Value.thousandths(quota.standard.cpuMillis)),
      ("memory", quota.standard.memory, .integer(quota.standard.memory)),
      ("disk", quota.standard.disk, .integer(quota.standard.disk)),
    ].filter { $0.1 != .max }.map { Field($0.0, $0.2) } + Use.fields(of: quota.sortedCustom)
  }

  package static var columns: [Table.Column] {
    [
      Table.Column("ROLE"), Table.Column("STATE"), Table.Column("WEIGHT", isNumber: true),
      Table.Column("FRAMEWORKS", isNumber: true),
    ] + Use.columns + [
      Table.Column("SHARE", isNumber: true), Table.Column("FAIR SHARE", isNumber: true),
      Table.Column("GUARANTEE"),
      Table.Column("LIMIT"),
    ]
  }

  package static var wideColumns: [Table.Column] {
    ["SHARE 1H", "FAIR 1H"].map { Table.Column($0, isNumber: true) } + [Table.Column("BLOCKED")]
      + ["PREEMPTED", "WASTED"].map { Table.Column($0, isNumber: true) }
  }

  package func cells(at now: WallTime) -> [String] {
    [
      role.role.name, state, JSON.decimal(thousandths: Int64((role.role.weight * 1_000).rounded())),
      "\(role.frameworks)",
    ]
      + Use.cells(used: role.used, offered: role.offered)
      + [
        Share.text(role.share), Share.text(role.fairShare), Self.text(role.role.guarantee),
        Self.text(role.role.limit == .unlimited ? nil : role.role.limit),
      ]
  }

  package func wideCells(at now: WallTime) -> [String] {
    [
      Share.text(role.history.mean.share), Share.text(role.history.mean.fairShare),
      Self.text(role.blocked.map { ResourceQuota($0.resources) }),
      "\(role.wasted.preempted)", Amounts.span(role.wasted.coreTime),
    ]
  }

  private static func text(_ quota: ResourceQuota?) -> String {
    guard let quota else { return Cell.word("") }
    var parts: [String] = []
    if quota.standard.cpuMillis != .max { parts.append("cpus=\(Amounts.cpus(quota.standard.cpuMillis))") }
    if quota.standard.memory != .max { parts.append("memory=\(Amounts.size(quota.standard.memory))") }
    if quota.standard.disk != .max { parts.append("disk=\(Amounts.size(quota.standard.disk))") }
    return (parts + quota.sortedCustom.map(\.text)).joined(separator: ",")
  }
}

/// Used and offered resources.
private enum Use {
  static func fields(of sums: [ResourceSet.CustomSum]) -> [Field] {
    sums.map { Field($0.name, .thousandths($0.millis)) }
  }

  static func fields(used: ResourceSet, offered: Resources) -> [Field] {
    [
      Field("cpus", .thousandths(used.standard.cpuMillis)),
      Field("memory", .integer(used.standard.memory)),
      Field("disk", .integer(used.standard.disk)),
      Field("resources", .object(Use.fields(of: used.custom))),
      Field("cpusOffered", .thousandths(offered.cpuMillis)),
      Field("memoryOffered", .integer(offered.memory)),
      Field("diskOffered", .integer(offered.disk)),
    ]
  }

  static var columns: [Table.Column] {
    ["CPUS", "OFFERED", "MEMORY"].map { Table.Column($0, isNumber: true) }
  }

  static func cells(used: ResourceSet, offered: Resources) -> [String] {
    [
      Amounts.cpus(used.standard.cpuMillis), Amounts.cpus(offered.cpuMillis),
      Amounts.size(used.standard.memory),
    ]
  }
}

/// A user in `reeve roles --users`.
package struct UserRow: Row {
  package let user: UserView

  package init(_ user: UserView) { self.user = user }

  package var selector: String { user.name }
  package var state: String { Share.state(user.now) }
  package static var stateColumn: Int { 1 }

  package var fields: [Field] {
    [
      Field("name", .text(user.name)),
      Field("state", .text(state)),
      Field("cpus", .thousandths(user.used.standard.cpuMillis)),
      Field("memory", .integer(user.used.standard.memory)),
      Field("disk", .integer(user.used.standard.disk)),
      Field("resources", .object(Use.fields(of: user.used.custom))),
      Field("share", Share.value(user.now.share)),
      Field("fairShare", Share.value(user.now.fairShare)),
    ] + Share.fields(of: user.history)
  }

  package static var columns: [Table.Column] {
    [Table.Column("USER"), Table.Column("STATE")]
      + ["CPUS", "MEMORY", "SHARE", "FAIR SHARE", "SHARE 1H", "FAIR 1H"].map {
        Table.Column($0, isNumber: true)
      }
  }

  package static var wideColumns: [Table.Column] { [] }

  package func cells(at now: WallTime) -> [String] {
    [
      user.name, state, Amounts.cpus(user.used.standard.cpuMillis), Amounts.size(user.used.standard.memory),
      Share.text(user.now.share), Share.text(user.now.fairShare), Share.text(user.history.mean.share),
      Share.text(user.history.mean.fairShare),
    ]
  }

  package func wideCells(at now: WallTime) -> [String] { [] }
}

/// A share of the cluster. Scripts get a number from 0 to 1, and people a percentage.
private enum Share {
  /// Compares a share with the fair share. Differences of up to 0.01 count as equal.
  static func state(_ pair: SharePair) -> String {
    if pair.share < pair.fairShare - 0.01 { return "below" }
    return pair.share > pair.fairShare + 0.01 ? "above" : "even"
  }

  static func value(_ share: Double) -> Value {
    share.isFinite ? .thousandths(Int64((share * 1_000).rounded())) : .null
  }

  static func fields(of history: ShareHistory) -> [Field] {
    [
      Field("shareLastHour", value(history.mean.share)),
      Field("fairShareLastHour", value(history.mean.fairShare)),
      Field(
        "minutes",
        .list(
          history.minutes.map {
            .object([Field("share", value($0.share)), Field("fairShare", value($0.fairShare))])
          }
        )
      ),
    ]
  }

  static func text(_ share: Double) -> String {
    share.isFinite ? Amounts.decimal(share * 100, whole: false) + "%" : Cell.word("")
  }
}
