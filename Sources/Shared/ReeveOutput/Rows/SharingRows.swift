package import ReeveAPI
package import ReeveModel

/// A framework in `reeve frameworks`.
package struct FrameworkRow: Row {
  package let framework: Reeve_Api_V1_Framework

  package init(_ framework: Reeve_Api_V1_Framework) { self.framework = framework }

  package var selector: String { framework.frameworkID }
  package var state: String { framework.connected ? "connected" : "away" }
  package static var stateColumn: Int { 2 }

  package var fields: [Field] {
    [
      Field("id", .text(framework.frameworkID)),
      Field("name", .text(framework.displayName)),
      Field("role", .text(framework.role)),
      Field("user", .word(framework.user)),
      Field("state", .text(state)),
      Field("answerTime", .thousandths(framework.answerTime.span.milliseconds)),
      Field("failover", .thousandths(framework.failoverTimeout.span.milliseconds)),
      Field(
        "leaves",
        framework.hasRemainingFailover ? .thousandths(framework.remainingFailover.span.milliseconds) : .null
      ),
      Field("pending", .integer(framework.taskCounts.pending)),
      Field("running", .integer(framework.taskCounts.running)),
    ] + Use.fields(used: framework.used, custom: framework.usedCustomResources, offered: framework.offered)
      + [
        Field("share", Share.value(framework.share.actual)),
        Field("fairShare", Share.value(framework.share.fair)),
        Field("demands", .list(framework.demands.map { .object(Self.fields(of: $0)) })),
        Field("code", .text(framework.waitReason.shown)),
        Field("sentence", .text(framework.waitMessage)),
        Field("job", .word(framework.jobID)),
      ]
  }

  private static func fields(of demand: Reeve_Api_V1_DemandStatus) -> [Field] {
    [
      Field("key", .integer(Int64(demand.key))),
      Field("cpus", .thousandths(demand.resources.cpuMillis)),
      Field("memory", .integer(demand.resources.memoryBytes)),
      Field("disk", .integer(demand.resources.diskBytes)),
      Field("constraints", .strings(demand.constraints.map(\.text))),
      Field("count", .integer(demand.count)),
      Field("offered", .integer(demand.offeredCount)),
      Field("declines", .integer(demand.declineCount)),
      Field("rests", .thousandths(demand.remainingDelay.span.milliseconds)),
    ] + sliceFields(gpus: demand.gpus, others: demand.customResources, nodes: demand.nodeCount)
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
      framework.frameworkID, framework.role, state, "\(framework.taskCounts.pending)",
      "\(framework.taskCounts.running)",
    ] + Use.cells(used: framework.used, offered: framework.offered) + [
      Share.text(framework.share.actual), Share.text(framework.share.fair), framework.waitReason.shown,
    ]
  }

  package func wideCells(at now: WallTime) -> [String] {
    [framework.displayName, Cell.word(framework.user), framework.waitMessage]
  }

  package static var optionalColumns: [String] { ["RESOURCES"] }
  package var optionalCells: [String] { [Use.words(framework.usedCustomResources).joined(separator: ",")] }
}

private func sliceFields(gpus: Double, others: [String: Int64], nodes: Int32) -> [Field] {
  [
    Field("gpus", .thousandths(gpus.millis)),
    Field("resources", .object(others.sorted { $0.key < $1.key }.map { Field($0.key, .integer($0.value)) })),
    Field("nodes", .integer(nodes)),
  ]
}

/// An offer in `reeve offers`.
package struct OfferRow: Row {
  package let offer: Reeve_Api_V1_OpenOffer

  package init(_ offer: Reeve_Api_V1_OpenOffer) { self.offer = offer }

  package var selector: String { "\(offer.offerID)" }
  package var state: String { "open" }
  package static var stateColumn: Int { 1 }

  package var fields: [Field] {
    [
      Field("id", .text("\(offer.offerID)")),
      Field("framework", .text(offer.frameworkID)),
      Field("role", .text(offer.role)),
      Field("rack", .text(offer.rack)),
      Field("count", .integer(offer.count)),
      Field("cpus", .thousandths(offer.resources.cpuMillis)),
      Field("memory", .integer(offer.resources.memoryBytes)),
      Field("disk", .integer(offer.resources.diskBytes)),
      Field("age", .thousandths(offer.age.span.milliseconds)),
      Field("expires", .thousandths(offer.ttl.span.milliseconds)),
    ] + sliceFields(gpus: offer.gpus, others: offer.customResources, nodes: offer.nodeCount)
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
      "\(offer.offerID)", state, offer.frameworkID, offer.role, offer.rack, "\(offer.count)",
      Amounts.cpus(offer.resources.cpuMillis), Amounts.size(offer.resources.memoryBytes),
      Amounts.size(offer.resources.diskBytes), Amounts.span(offer.age.span), Amounts.span(offer.ttl.span),
    ]
  }

  package func wideCells(at now: WallTime) -> [String] { [] }

  package static var optionalColumns: [String] { ["NODES"] }
  package var optionalCells: [String] { [offer.nodeCount > 1 ? "\(offer.nodeCount)" : ""] }
}

/// A role in `reeve roles`.
package struct RoleRow: Row {
  package let role: Reeve_Api_V1_Role

  package init(_ role: Reeve_Api_V1_Role) { self.role = role }

  package var selector: String { role.name }
  package var state: String { Share.state(role.share) }
  package static var stateColumn: Int { 1 }

  package var fields: [Field] {
    [
      Field("name", .text(role.name)),
      Field("state", .text(state)),
      Field("weight", .thousandths(role.weight.millis)),
      Field("guarantee", role.hasGuarantee ? .object(Self.fields(of: role.guarantee)) : .null),
      Field("limit", role.hasLimit ? .object(Self.fields(of: role.limit)) : .null),
      Field("frameworks", .integer(role.frameworkCount)),
    ] + Use.fields(used: role.used, custom: role.usedCustomResources, offered: role.offered) + [
      Field("share", Share.value(role.share.actual)),
      Field("fairShare", Share.value(role.share.fair)),
    ] + Share.fields(of: role.history) + [
      Field("blocked", role.hasBlockedRequest ? .object(blockedFields) : .null),
      Field("preempted", .integer(role.preemptedCount)),
      Field("wastedCoreSeconds", .thousandths(role.preemptedCpuDuration.span.milliseconds)),
    ]
  }

  private var blockedFields: [Field] {
    [
      Field("framework", .text(role.blockedFrameworkID)),
      Field("cpus", .thousandths(role.blockedRequest.cpuMillis)),
      Field("memory", .integer(role.blockedRequest.memoryBytes)),
      Field("disk", .integer(role.blockedRequest.diskBytes)),
    ] + Use.fields(of: role.blockedCustomResources)
  }

  /// The resources that a quota limits.
  static func fields(of quota: Reeve_Api_V1_Quota) -> [Field] {
    [
      ("cpus", quota.hasCpus, Value.thousandths(quota.cpus.millis)),
      ("memory", quota.hasMemoryBytes, .integer(quota.memoryBytes)),
      ("disk", quota.hasDiskBytes, .integer(quota.diskBytes)),
    ].filter { $0.1 }.map { Field($0.0, $0.2) } + Use.fields(of: quota.customResources)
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
      role.name, state, JSON.decimal(thousandths: role.weight.millis),
      "\(role.frameworkCount)",
    ]
      + Use.cells(used: role.used, offered: role.offered)
      + [
        Share.text(role.share.actual), Share.text(role.share.fair), Self.text(role.guarantee),
        Self.text(role.limit),
      ]
  }

  package func wideCells(at now: WallTime) -> [String] {
    [
      Share.text(role.history.mean.actual), Share.text(role.history.mean.fair),
      Self.text(blockedAmounts),
      "\(role.preemptedCount)", Amounts.span(role.preemptedCpuDuration.span),
    ]
  }

  package static var optionalColumns: [String] { ["RESOURCES"] }
  package var optionalCells: [String] { [Use.words(role.usedCustomResources).joined(separator: ",")] }

  private var blockedAmounts: Reeve_Api_V1_Quota {
    var amounts = Reeve_Api_V1_Quota()
    guard role.hasBlockedRequest else { return amounts }
    let request = role.blockedRequest
    amounts.cpus = request.cpus
    amounts.memoryBytes = request.memoryBytes
    amounts.diskBytes = request.diskBytes
    amounts.customResources = role.blockedCustomResources
    return amounts
  }

  static func text(_ quota: Reeve_Api_V1_Quota) -> String {
    var parts: [String] = []
    if quota.hasCpus { parts.append("cpus=\(Amounts.cpus(quota.cpus.millis))") }
    if quota.hasMemoryBytes { parts.append("memory=\(Amounts.size(quota.memoryBytes))") }
    if quota.hasDiskBytes { parts.append("disk=\(Amounts.size(quota.diskBytes))") }
    return Cell.words(parts + Use.words(quota.customResources))
  }
}

/// Used and offered resources.
enum Use {
  static func words(_ sums: [String: Double]) -> [String] {
    sums.sortedByKey.map { "\($0.key)=\(Quantity.text(unitMillis: $0.value.millis))" }
  }

  static func fields(of sums: [String: Double]) -> [Field] {
    sums.sortedByKey.map { Field($0.key, .thousandths($0.value.millis)) }
  }

  static func fields(used: Reeve_Api_V1_Resources, custom: [String: Double], offered: Reeve_Api_V1_Resources)
    -> [Field]
  {
    [
      Field("cpus", .thousandths(used.cpuMillis)),
      Field("memory", .integer(used.memoryBytes)),
      Field("disk", .integer(used.diskBytes)),
      Field("resources", .object(Use.fields(of: custom))),
      Field("cpusOffered", .thousandths(offered.cpuMillis)),
      Field("memoryOffered", .integer(offered.memoryBytes)),
      Field("diskOffered", .integer(offered.diskBytes)),
    ]
  }

  static var columns: [Table.Column] {
    ["CPUS", "OFFERED", "MEMORY"].map { Table.Column($0, isNumber: true) }
  }

  static func cells(used: Reeve_Api_V1_Resources, offered: Reeve_Api_V1_Resources) -> [String] {
    [
      Amounts.cpus(used.cpuMillis), Amounts.cpus(offered.cpuMillis),
      Amounts.size(used.memoryBytes),
    ]
  }
}

/// A share of the cluster. Scripts get a number from 0 to 1, and people a percentage.
enum Share {
  /// Compares a share with the fair share. Differences of up to 0.01 count as equal.
  static func state(_ pair: Reeve_Api_V1_Share) -> String {
    if pair.actual < pair.fair - 0.01 { return "below" }
    return pair.actual > pair.fair + 0.01 ? "above" : "even"
  }

  static func value(_ share: Double) -> Value {
    share.isFinite ? .thousandths(Int64((share * 1_000).rounded())) : .null
  }

  static func fields(of history: Reeve_Api_V1_ShareHistory) -> [Field] {
    [
      Field("shareLastHour", value(history.mean.actual)),
      Field("fairShareLastHour", value(history.mean.fair)),
      Field(
        "minutes",
        .list(
          history.minutes.map {
            .object([Field("share", value($0.actual)), Field("fairShare", value($0.fair))])
          }
        )
      ),
    ]
  }

  static func text(_ share: Double) -> String {
    share.isFinite ? Amounts.decimal(share * 100, whole: false) + "%" : Cell.word("")
  }
}
