package import ReeveAPI
package import ReeveModel

/// A master in `reeve masters`.
package struct MasterRow: Row {
  private var master = Reeve_Api_V1_Master()
  private var isLost = false

  package init(_ master: Reeve_Api_V1_Master) { self.master = master }

  package init(lostAt address: String) {
    master.address = address
    isLost = true
  }

  package var selector: String { master.address }
  package var state: String { isLost ? "lost" : master.leader ? "leading" : "standby" }
  private var hasLag: Bool { !isLost && !master.catchingUp }
  private var health: String {
    if isLost { return "no answer" }
    return master.faults.isEmpty ? "healthy" : "impaired: " + master.faults.joined(separator: ", ")
  }
  package static var stateColumn: Int { 1 }

  package var fields: [Field] {
    [
      Field("address", .text(master.address)),
      Field("state", .text(state)),
      Field("behind", hasLag ? .integer(master.lag) : .null),
      Field("pid", isLost ? .null : .integer(master.pid)),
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
    [master.address, state, hasLag ? "\(master.lag)" : "-", health, isLost ? "-" : master.versionCell]
  }
  package func wideCells(at now: WallTime) -> [String] {
    [isLost ? "-" : "\(master.pid)", Cell.word(master.httpAddress)]
  }
}
