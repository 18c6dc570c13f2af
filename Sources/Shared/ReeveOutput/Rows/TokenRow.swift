package import ReeveModel

/// A token or an invitation in `reeve token list`.
package struct TokenRow: Row {
  package let record: CredentialRecord

  package init(_ record: CredentialRecord) { self.record = record }

  package var selector: String { CredentialRecord.text(ofID: record.id) }
  package var state: String { caller == nil ? "invitation" : "token" }
  package static var stateColumn: Int { 1 }

  private var caller: Caller? { if case .user(let caller) = record.purpose { caller } else { nil } }
  private var usesLeft: Int? { if case .invitation(let count) = record.purpose { Int(count) } else { nil } }

  package var fields: [Field] {
    [
      Field("id", .text(selector)),
      Field("kind", .text(state)),
      Field("user", .word(caller?.user ?? "")),
      Field("access", .word(caller?.access.rawValue ?? "")),
      Field("usesLeft", usesLeft.map { .integer($0) } ?? .null),
      Field("expires", .time(record.expires)),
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
      selector, state, caller?.user ?? "-", caller?.access.rawValue ?? "-", usesLeft.map { "\($0)" } ?? "-",
      Cell.time(record.expires),
    ]
  }

  package func wideCells(at now: WallTime) -> [String] { [] }
}
