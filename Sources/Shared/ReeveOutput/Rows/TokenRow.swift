package import ReeveAPI
package import ReeveModel

/// A token or an invitation in `reeve token list`.
package struct TokenRow: Row {
  package let token: Reeve_Api_V1_Token

  package init(_ token: Reeve_Api_V1_Token) { self.token = token }

  package var selector: String { token.tokenID }
  package var state: String { token.kind == .invitation ? "invitation" : "token" }
  package static var stateColumn: Int { 1 }

  private var usesLeft: Int64? { token.kind == .invitation ? token.remainingUses : nil }

  package var fields: [Field] {
    [
      Field("id", .text(selector)),
      Field("kind", .text(state)),
      Field("user", .word(token.user)),
      Field("access", .word(token.accessLevel.shown)),
      Field("usesLeft", usesLeft.map { .integer($0) } ?? .null),
      Field("expires", .time(token.expireTime.wall)),
    ]
  }

  package static var columns: [Table.Column] {
    [
      Table.Column("ID"), Table.Column("KIND"), Table.Column("USER"), Table.Column("ACCESS"),
      Table.Column("USES LEFT", isNumber: true), Table.Column("EXPIRES"),
    ]
  }

  package static var wideColumns: [Table.Column] { [] }

  package func cells(at now: WallTime) -> [String] {
    [
      selector, state, Cell.word(token.user), Cell.word(token.accessLevel.shown),
      usesLeft.map { "\($0)" } ?? "-",
      Cell.time(token.expireTime.wall),
    ]
  }

  package func wideCells(at now: WallTime) -> [String] { [] }
}
