package import ReeveAPI
package import ReeveModel

/// A master in `reeve masters`.
package struct MasterRow: Row {
  package let master: Reeve_Api_V1_Master

  package init(_ master: Reeve_Api_V1_Master) { self.master = master }

  package var selector: String { master.address }
  package var state: String { master.leader ? "leading" : "standby" }
  private var health: String {
    master.faults.isEmpty ? "healthy" : "impaired: " + master.faults.joined(separator: ", ")
  }
  package static var stateColumn: Int { 1 }

  package var fields: [Field] {
    [
      Field("address", .text(master.address)),
      Field("state", .text(state)),
      Field("behind", .integer(master.lag)),
      Field("pid", .integer(master.pid)),
      Field("http", .word(master.httpAddress)),
      Field("health", .text(health)),
    ] + master.versionFields
  }

  package static var columns: [Table.Column] {
    [
      Table.Column("MASTER"), Table.Column("STATE"), Table.Column("BEHIND", isNumber: true),
      Table.Column("HEALTH"), Table.Column("VERSION"),
    ]
  }

  package static var wideColumns: [Table.Column] {
    [Table.Column("PID", isNumber: true), Table.Column("HTTP")]
  }

  package func cells(at now: WallTime) -> [String] {
    [master.address, state, "\(master.lag)", health, master.versionCell]
  }
  package func wideCells(at now: WallTime) -> [String] { ["\(master.pid)", Cell.word(master.httpAddress)] }
}
