package import ReeveAPI
package import ReeveModel

/// The output of `reeve explain`: why a task is in its state.
package struct ExplanationSheet: Sendable {
  private let explanation: Reeve_Api_V1_Explanation
  private var forecast: Reeve_Api_V1_Forecast?
  private let now: WallTime

  package init(
    _ explanation: Reeve_Api_V1_Explanation,
    forecast: Reeve_Api_V1_Forecast? = nil,
    at now: WallTime = .none
  ) {
    self.explanation = explanation
    self.forecast = forecast
    self.now = now
    // A shared forecast can be older than the start.
    if explanation.task.state != .pending { self.forecast?.clearStart() }
  }

  private var selector: String { explanation.task.fullName }
  private var memoryMax: Int64? {
    let bytes = explanation.task.details.maxMemoryBytes
    return bytes > 0 ? bytes : nil
  }

  package var fields: [Field] {
    [
      Field("task", .text(selector)),
      Field("state", .text(explanation.task.state.shown)),
      Field("code", .text(explanation.code.shown)),
      Field("sentence", .text(explanation.message)),
      Field("memory", .integer(explanation.task.resources.memoryBytes)),
      Field("memoryMax", memoryMax.map { .integer($0) } ?? .null),
      Field("ahead", .integer(explanation.queuePosition)),
      Field("terms", .list(explanation.rankTerms.map { .object(Self.fields(of: $0)) })),
      Field("priorityFrom", .word(explanation.prioritySource)),
      Field("waitsForCount", .integer(explanation.unmetDependencyCount)),
      Field(
        "waitsFor",
        .list(
          explanation.unmetDependencies.map {
            .object([Field("task", .text($0.selector)), Field("state", .text($0.shown))])
          }
        )
      ),
      Field("racks", .list(explanation.racks.map { .object(Self.fields(of: $0)) })),
      Field("forecast", forecast.map { .object($0.fields) } ?? .null),
    ]
  }

  private static func fields(of term: Reeve_Api_V1_RankTerm) -> [Field] {
    [
      Field("term", .text(term.name)), Field("value", .millionths(rounding: term.value)),
      Field("weight", .millionths(rounding: term.weight)),
      Field("points", .millionths(rounding: term.points)),
    ]
  }

  private static func fields(of rack: Reeve_Api_V1_RackFit) -> [Field] {
    [
      Field("rack", .text(rack.rack)),
      Field("connected", .flag(rack.connected)),
      Field("nodes", .integer(rack.availableNodes)),
      Field("drained", .integer(rack.drainedNodes)),
      Field("unhealthy", .integer(rack.unhealthyNodes)),
      Field("failing", .integer(rack.failingNodes)),
      Field("matching", .integer(rack.matchingNodes)),
      Field("largeEnough", .integer(rack.largeEnoughNodes)),
      Field("fitsNow", .integer(rack.freeSlots)),
      Field("freeCpus", .thousandths(rack.free.cpuMillis)),
      Field("freeMemory", .integer(rack.free.memoryBytes)),
      Field("freeDisk", .integer(rack.free.diskBytes)),
    ]
  }

  package var text: String { reasonText + detailsText }

  /// The first lines, which don't depend on the forecast.
  package var reasonText: String {
    let state = explanation.task.state.shown
    let headline =
      explanation.code == .ended ? "has ended: \(state)" : "is \(state): \(explanation.code.shown)"
    var lines = ["\(selector) \(headline)", explanation.message]
    if let memoryLimit = memoryMax {
      let memory = explanation.task.resources.memoryBytes
      lines.append(
        "It requests \(Amounts.size(memory)) of memory, and can get up to \(Amounts.size(memoryLimit))."
      )
    }
    let task = explanation.task
    if task.state == .failed, !task.isSkipped, task.reason != .couldNotStart {
      lines.append("Read its output with `reeve logs \(selector.shellWord)`.")
    }
    // The sentence for the code `behind-others` has this number already.
    if explanation.queuePosition > 0, explanation.code != .behindOthers {
      lines.append("The queue has \(Amounts.count(Int(explanation.queuePosition), "task")) ahead of it.")
    }
    for ancestor in explanation.unmetDependencies {
      lines.append("  \(ancestor.selector)  \(ancestor.shown)")
    }
    let omittedCount = Int(explanation.unmetDependencyCount) - explanation.unmetDependencies.count
    if omittedCount > 0 {
      lines.append("  … and \(omittedCount) more")
    }
    return lines.map { $0 + "\n" }.joined()
  }

  /// The forecast and the tables.
  package var detailsText: String {
    var lines: [String] = []
    // If the task needs a change, the explanation has said which.
    if let forecast, forecast.start.obstacle != .needsChange { lines += forecast.sentences(at: now) }
    // A table isn't needed if the priority is the only term.
    if explanation.rankTerms.contains(where: { $0.name != "priority" }) { lines.append(priorityTermsTable) }
    let text = lines.map { $0 + "\n" }.joined()
    guard !explanation.racks.isEmpty else { return text }
    var table = Table(Self.columns)
    return text + "\n" + table.page(rows)
  }

  /// A table of the terms and their sum.
  private var priorityTermsTable: String {
    var table = Table([
      Table.Column("TERM"), Table.Column("VALUE", isNumber: true), Table.Column("WEIGHT", isNumber: true),
      Table.Column("POINTS", isNumber: true),
    ])
    var rows = explanation.rankTerms.map {
      [$0.name, Amounts.points($0.value), Amounts.points($0.weight), Amounts.points($0.points)]
    }
    if rows.count > 1 {
      rows.append(["sum", "", "", Amounts.points(explanation.rankTerms.reduce(0) { $0 + $1.points })])
    }
    return "\n" + table.page(rows)
  }

  private static let columns = [
    Table.Column("RACK"), Table.Column("NODES", isNumber: true), Table.Column("MATCHING", isNumber: true),
    Table.Column("LARGE ENOUGH", isNumber: true),
    Table.Column("FITS NOW", isNumber: true), Table.Column("CPUS FREE", isNumber: true),
    Table.Column("MEMORY FREE", isNumber: true),
  ]

  private var rows: [[String]] {
    explanation.racks.sorted { $0.rack < $1.rack }.map { rack in
      [
        rack.connected ? rack.rack : "\(rack.rack) (away)", "\(rack.availableNodes)", "\(rack.matchingNodes)",
        "\(rack.largeEnoughNodes)", "\(rack.freeSlots)", Amounts.cpus(rack.free.cpuMillis),
        Amounts.size(rack.free.memoryBytes),
      ]
    }
  }
}

extension Reeve_Api_V1_RankTerm {
  fileprivate var points: Double { value * weight }
}

extension Reeve_Api_V1_UnmetDependency {
  fileprivate var selector: String { taskID.isEmpty ? jobID : "\(jobID)/\(taskID)" }
  fileprivate var shown: String { taskID.isEmpty ? "open" : state.shown }
}
