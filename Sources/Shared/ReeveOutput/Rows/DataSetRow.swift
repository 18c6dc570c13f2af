package import ReeveAPI
package import ReeveModel

/// A share in `reeve data`.
package struct DataSetRow: Row {
  private let share: Reeve_Api_V1_DataSet

  package init(_ share: Reeve_Api_V1_DataSet) { self.share = share }

  package var selector: String { share.name }
  package var state: String { "\(share.state)" }
  package static var stateColumn: Int { 1 }

  package var fields: [Field] {
    [
      Field("share", .text(share.name)), Field("state", .text(state)),
      Field("nodes", .integer(share.nodeCount)),
      Field("size", .integer(share.sizeBytes)), Field("files", .integer(share.fileCount)),
      Field("copies", .thousandths(copyTenths * 100)), Field("conflicts", .integer(share.conflictCount)),
    ]
  }

  private var copyTenths: Int64 { Int64(Int32(exactly: (share.copies * 10).rounded()) ?? 0) }

  package static var columns: [Table.Column] {
    ["NAME", "STATE"].map { Table.Column($0) }
      + ["NODES", "SIZE", "FILES", "COPIES", "CONFLICTS"].map { Table.Column($0, isNumber: true) }
  }

  package static var wideColumns: [Table.Column] { [] }

  package func cells(at now: WallTime) -> [String] {
    [
      share.name, state, "\(share.nodeCount)", Amounts.size(share.sizeBytes), "\(share.fileCount)",
      "\(copyTenths / 10).\(copyTenths % 10)", "\(share.conflictCount)",
    ]
  }

  package func wideCells(at now: WallTime) -> [String] { [] }
}

/// A node in `reeve data SHARE:PATH`.
package struct DataCopyRow: Row {
  private let held: Reeve_Api_V1_DataCopy

  package init(_ held: Reeve_Api_V1_DataCopy) { self.held = held }

  package var selector: String { held.node }
  package var state: String { "\(held.state)" }
  package static var stateColumn: Int { 2 }

  package var fields: [Field] {
    [
      Field("node", .text(held.node)), Field("rack", .text(held.rack)), Field("state", .text(state)),
      Field("size", .integer(held.sizeBytes)), Field("files", .integer(held.fileCount)),
      Field("conflicts", .integer(held.conflictCount)), Field("problem", .word(held.problem)),
    ]
  }

  package static var columns: [Table.Column] {
    ["NODE", "RACK", "STATE"].map { Table.Column($0) }
      + ["SIZE", "FILES"].map { Table.Column($0, isNumber: true) }
  }

  package static var wideColumns: [Table.Column] { [] }
  package static var optionalColumns: [String] { ["CONFLICTS", "PROBLEM"] }
  package var optionalCells: [String] {
    [held.conflictCount > 0 ? "\(held.conflictCount)" : "", held.problem]
  }

  package func cells(at now: WallTime) -> [String] {
    [held.node, held.rack, state, Amounts.size(held.sizeBytes), "\(held.fileCount)"]
  }

  package func wideCells(at now: WallTime) -> [String] { [] }
}
