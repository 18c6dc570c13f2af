package import ReeveModel

/// A cluster in `reeve clusters`.
package struct ClusterRow: Row {
  private let name: String
  private let isDefault: Bool
  /// The user of the login. `nil`: the cluster has no stored login.
  package var caller: Caller?
  package var addresses: [String] = []
  /// The end of the login's validity.
  package var expires = WallTime.none

  package init(name: String, isDefault: Bool) {
    self.name = name
    self.isDefault = isDefault
  }

  package var selector: String { name }
  package var state: String { isDefault ? "yes" : "-" }
  package static var stateColumn: Int { 1 }

  package var fields: [Field] {
    [
      Field("name", .text(name)),
      Field("default", .flag(isDefault)),
      Field("user", .word(caller?.user ?? "")),
      Field("access", .word(caller?.access.rawValue ?? "")),
      Field("addresses", .strings(addresses)),
      Field("expires", .time(expires)),
    ]
  }

  package static var columns: [Table.Column] {
    ["CLUSTER", "DEFAULT", "USER", "ACCESS", "ADDRESSES", "EXPIRES"].map { Table.Column($0) }
  }

  package static var wideColumns: [Table.Column] { [] }

  package func cells(at now: WallTime) -> [String] {
    [
      name, state, caller?.user ?? "-", caller?.access.rawValue ?? "-", Cell.words(addresses),
      Cell.time(expires),
    ]
  }

  package func wideCells(at now: WallTime) -> [String] { [] }
}
