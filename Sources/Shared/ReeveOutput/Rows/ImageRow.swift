package import ReeveModel

/// An image on a node in `reeve nodes images`.
package struct ImageRow: Row {
  package let node: String
  package let image: NodeImage

  package init(_ image: NodeImage, on node: String) {
    self.node = node
    self.image = image
  }

  /// The images of some nodes, ordered by node, image and driver.
  package static func rows(of nodes: [NodeView]) -> [ImageRow] {
    nodes.map(\.status).sorted { byName($0.name, $1.name) }.flatMap { status in
      (status.images ?? []).sorted { ($0.name, $0.driver) < ($1.name, $1.driver) }.map {
        ImageRow($0, on: status.name)
      }
    }
  }

  package var selector: String { image.name }
  package var state: String { "" }
  /// Images have no state, so no cell is coloured.
  package static var stateColumn: Int { -1 }

  package var fields: [Field] {
    [
      Field("node", .text(node)),
      Field("image", .text(image.name)),
      Field("driver", .text(image.driver)),
      Field("digest", .word(image.digest)),
      Field("size", image.bytes > 0 ? .integer(image.bytes) : .null),
      Field("lastUsed", .time(image.lastUsed)),
    ]
  }

  package static var columns: [Table.Column] {
    [
      Table.Column("NODE"), Table.Column("IMAGE"), Table.Column("DRIVER"),
      Table.Column("SIZE", isNumber: true), Table.Column("LAST USED"),
    ]
  }

  package static var wideColumns: [Table.Column] { [Table.Column("DIGEST")] }

  package func cells(at now: WallTime) -> [String] {
    [
      node, image.name, image.driver, image.bytes > 0 ? Amounts.size(image.bytes) : "-",
      Cell.time(image.lastUsed),
    ]
  }

  package func wideCells(at now: WallTime) -> [String] { [Cell.word(image.digest)] }
}
