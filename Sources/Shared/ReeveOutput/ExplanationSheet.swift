package import ReeveModel

/// The output of `reeve explain`: why a task is in its state.
package struct ExplanationSheet: Sendable {
  private let explanation: Explanation

  package init(_ explanation: Explanation) { self.explanation = explanation }

  private var selector: String { explanation.task.fullName }

  package var fields: [Field] {
    [
      Field("task", .text(selector)),
      Field("state", .text(explanation.task.state.shown)),
      Field("code", .text(explanation.code.rawValue)),
      Field("sentence", .text(explanation.sentence)),
      Field("memory", .integer(explanation.task.resources.memory)),
      Field("memoryMax", explanation.task.memoryMax.map { .integer($0) } ?? .null),
      Field("ahead", .integer(explanation.ahead)),
      Field("terms", .list(explanation.terms.map { .object(Self.fields(of: $0)) })),
      Field("priorityFrom", .word(explanation.prioritySource?.task ?? "")),
      Field("waitsForCount", .integer(explanation.waitsForCount)),
      Field(
        "waitsFor",
        .list(
          explanation.waitsFor.map {
            .object([Field("task", .text($0.selector)), Field("state", .text($0.shown))])
          }
        )
      ),
      Field("racks", .list(explanation.racks.map { .object(Self.fields(of: $0)) })),
    ]
  }

  private static func fields(of term: Explanation.PriorityPart) -> [Field] {
    [
      Field("term", .text(term.name)), Field("value", .millionths(rounding: term.value)),
      Field("weight", .millionths(rounding: term.weight)),
      Field("points", .millionths(rounding: term.points)),
    ]
  }

  private static func fields(of rack: Explanation.RackFunnel) -> [Field] {
    [
      Field("rack", .text(rack.rack)),
      Field("connected", .flag(rack.isConnected)),
      Field("nodes", .integer(rack.nodes)),
      Field("drained", .integer(rack.drained)),
      Field("unhealthy", .integer(rack.unhealthy)),
      Field("failing", .integer(rack.failing)),
      Field("matching", .integer(rack.matching)),
      Field("largeEnough", .integer(rack.largeEnough)),
      Field("fitsNow", .integer(rack.fitsNow)),
      Field("freeCpus", .thousandths(rack.free.cpuMillis)),
      Field("freeMemory", .integer(rack.free.memory)),
      Field("freeDisk", .integer(rack.free.disk)),
    ]
  }

  package var text: String {
    let state = explanation.task.state.shown
    let headline =
      explanation.code == .ended ? "has ended: \(state)" : "is \(state): \(explanation.code.rawValue)"
    var lines = ["\(selector) \(headline)", explanation.sentence]
    if let most = explanation.task.memoryMax {
      let memory = explanation.task.resources.memory
      lines.append(
        "It requests \(Amounts.size(memory)) of memory, and can get up to \(Amounts.size(most))."
      )
    }
    let task = explanation.task
    if task.state == .failed, !task.isSkipped, task.reason != .couldNotStart {
      lines.append("Read its output with `reeve logs \(selector.shellWord)`.")
    }
    // The sentence for the code `priority` has this number already.
    if explanation.ahead > 0, explanation.code != .priority {
      lines.append("The queue has \(Amounts.count(explanation.ahead, "task")) ahead of it.")
    }
    for ancestor in explanation.waitsFor {
      lines.append("  \(ancestor.selector)  \(ancestor.shown)")
    }
    if explanation.waitsForCount > explanation.waitsFor.count {
      lines.append("  … and \(explanation.waitsForCount - explanation.waitsFor.count) more")
    }
    // A table isn't needed if the priority is the only term.
    if explanation.terms.contains(where: { $0.name != "priority" }) { lines.append(terms) }
    let text = lines.joined(separator: "\n") + "\n"
    guard !explanation.racks.isEmpty else { return text }
    var table = Table(Self.columns)
    return text + "\n" + table.page(rows)
  }

  /// A table of the terms and their sum.
  private var terms: String {
    var table = Table([
      Table.Column("TERM"), Table.Column("VALUE", isNumber: true), Table.Column("WEIGHT", isNumber: true),
      Table.Column("POINTS", isNumber: true),
    ])
    var rows = explanation.terms.map {
      [$0.name, Amounts.points($0.value), Amounts.points($0.weight), Amounts.points($0.points)]
    }
    if rows.count > 1 {
      rows.append(["sum", "", "", Amounts.points(explanation.terms.reduce(0) { $0 + $1.points })])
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
        rack.isConnected ? rack.rack : "\(rack.rack) (away)", "\(rack.nodes)", "\(rack.matching)",
        "\(rack.largeEnough)", "\(rack.fitsNow)", Amounts.cpus(rack.free.cpuMillis),
        Amounts.size(rack.free.memory),
      ]
    }
  }
}
