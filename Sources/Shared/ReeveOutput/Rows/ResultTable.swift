package import ReeveAPI
package import ReeveModel

/// Collects the rows of `reeve results`. The columns are known only after the last task.
///
/// `results.py` and `results.js` name their columns by the same rules.
package struct ResultTable: Sendable {
  private struct Column: Hashable {
    let name: String
    let isResult: Bool
  }

  /// Each row has a cell in each column, so that unique keys would take quadratic memory.
  private static let columnsMax = 1_000
  private static let fixedNames = ["task", "state", "seconds"]

  /// The position of each column in `ResultRow.texts`.
  private var slots: [Column: Int] = [:]
  private var collected: [ResultRow] = []

  package init() {}

  package mutating func add(_ task: Reeve_Api_V1_Task, now: WallTime) throws(Refusal) {
    var row = ResultRow(task, now: now)
    let parameters = task.details.parameters.map { (Column(name: $0.name, isResult: false), $0.value) }
    let results = task.details.results.sortedByKey.map { (Column(name: $0.key, isResult: true), $0.value) }
    for (column, text) in parameters + results {
      let slot = slots[column] ?? slots.count
      slots[column] = slot
      while row.texts.count <= slot { row.texts.append(nil) }
      row.texts[slot] = text
    }
    guard slots.count <= Self.columnsMax else {
      throw Refusal(
        .tooLarge,
        "the tasks have more than \(Self.columnsMax) different parameters and results",
        hint: "select fewer tasks, such as JOB.0-99"
      )
    }
    collected.append(row)
  }

  package var hasResults: Bool { slots.keys.contains { $0.isResult } }

  /// The parameters, and then the results. A name that is taken gets the prefix `value.` or `result.`.
  private var columns: [(name: String, slot: Int)] {
    var taken = Set(Self.fixedNames)
    let ordered = slots.sorted { $0.key.isResult == $1.key.isResult ? $0.value < $1.value : $1.key.isResult }
    return ordered.map { column, slot in
      var name = column.name
      while !taken.insert(name).inserted { name = (column.isResult ? "result." : "value.") + name }
      return (name, slot)
    }
  }

  package var titles: [String] { columns.map { TailText.plain($0.name[...]) } }

  /// Returns the rows, sorted by the named columns. `-` before a name reverses its order.
  package func rows(sortedBy keys: [String]) throws(Refusal) -> [ResultRow] {
    let columns = columns
    var order = Array(collected.indices)
    // The sort is stable, so the first key decides last.
    for key in keys.reversed() {
      let isDescending = key.hasPrefix("-")
      let cells = try texts(under: String(key.dropFirst(isDescending ? 1 : 0))).map { SortedCell($0 ?? "") }
      order.sort { cells[$0].precedes(cells[$1], isDescending: isDescending) }
    }
    return order.map { i in
      var row = collected[i]
      row.columns = columns
      return row
    }
  }

  private func texts(under name: String) throws(Refusal) -> [String?] {
    if let column = columns.first(where: { $0.name == name }) { return collected.map { $0[column.slot] } }
    switch name.lowercased() {
    case "task": return collected.map { $0.selector }
    case "state": return collected.map { $0.state }
    case "seconds", "time": return collected.map { row in row.time.map { "\($0.microseconds)" } }
    default:
      let names = titles + Self.fixedNames
      throw Refusal(
        .invalid,
        field: "--sort",
        "no task has a parameter or result \(name.quoted)",
        hint: suggestion(for: name, among: names)
          ?? "wait for a task that sets it, or use one of: \(names.prefix(20).joined(separator: ", "))"
      )
    }
  }
}

/// In both directions, numbers come first, then other texts such as `nan`, and then empty cells.
private struct SortedCell {
  private let text: String
  private let number: Double

  init(_ text: String) {
    self.text = text
    number = Double(text.drop { $0 == " " }) ?? .nan
  }

  private var rank: Int { text.isEmpty ? 2 : number.isNaN ? 1 : 0 }

  func precedes(_ other: SortedCell, isDescending: Bool) -> Bool {
    guard rank == other.rank else { return rank < other.rank }
    let (a, b) = isDescending ? (other, self) : (self, other)
    return rank == 0 ? a.number < b.number : byName(a.text, b.text)
  }
}

/// A task in `reeve results`. It keeps no message, because all rows are in memory at once.
package struct ResultRow: Row {
  package let selector: String
  package let state: String
  fileprivate let time: TimeSpan?
  private let node: String
  private let exit: String
  fileprivate var texts: [String?] = []
  fileprivate var columns: [(name: String, slot: Int)] = []

  fileprivate init(_ task: Reeve_Api_V1_Task, now: WallTime) {
    selector = task.fullName
    state = task.state.shown
    node = task.node
    exit = TaskRow(task).exit
    let microseconds =
      (task.hasEndTime ? task.endTime.wall : now).microseconds - task.startTime.wall.microseconds
    time = task.hasStartTime ? TimeSpan(microseconds: max(0, microseconds)) : nil
  }

  fileprivate subscript(slot: Int) -> String? { slot < texts.count ? texts[slot] : nil }

  package var fields: [Field] {
    let seconds = time.map { Value.thousandths($0.milliseconds) } ?? .null
    let fixed = [Field("task", .text(selector)), Field("state", .text(state)), Field("seconds", seconds)]
    return fixed + columns.map { Field($0.name, self[$0.slot].map(Value.text) ?? .null) }
  }

  package static var stateColumn: Int { 1 }
  package static var columns: [Table.Column] {
    [Table.Column("TASK"), Table.Column("STATE"), Table.Column("TIME", isNumber: true)]
  }
  package static var wideColumns: [Table.Column] {
    [Table.Column("NODE"), Table.Column("EXIT", isNumber: true)]
  }

  package func cells(at now: WallTime) -> [String] {
    [selector, state, time.map { Amounts.span($0) } ?? "-"]
  }
  package func wideCells(at now: WallTime) -> [String] { [Cell.word(node), exit] }
  package var optionalCells: [String] { columns.map { TailText.plain((self[$0.slot] ?? "")[...]) } }
}
