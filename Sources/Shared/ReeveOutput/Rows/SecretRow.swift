package import ReeveAPI
package import ReeveModel

/// A line of `reeve secret list`.
package struct SecretRow: Row {
  private let secret: Reeve_Api_V1_Secret

  package init(_ secret: Reeve_Api_V1_Secret) { self.secret = secret }

  package var selector: String { secret.name }
  package var state: String { secret.unreadable ? "unreadable" : "ready" }
  package static var stateColumn: Int { 1 }

  package var fields: [Field] {
    [
      Field("name", .text(selector)), Field("state", .text(state)),
      Field("updated", .time(secret.updateTime.wall)),
    ]
  }

  package static var columns: [Table.Column] { ["NAME", "STATE", "UPDATED"].map { Table.Column($0) } }
  package static var wideColumns: [Table.Column] { [] }

  package func cells(at now: WallTime) -> [String] { [selector, state, Cell.time(secret.updateTime.wall)] }
  package func wideCells(at now: WallTime) -> [String] { [] }
}
