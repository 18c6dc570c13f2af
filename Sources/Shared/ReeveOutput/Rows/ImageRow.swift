package import ReeveAPI
package import ReeveModel

/// An image on a node in `reeve nodes images`.
package struct ImageRow: Row {
  private let image: Reeve_Api_V1_Image

  /// Orders images by node, name and driver.
  package static func rows(of images: [Reeve_Api_V1_Image]) -> [ImageRow] {
    images.sorted { a, b in
      a.node == b.node ? (a.name, a.driver) < (b.name, b.driver) : byName(a.node, b.node)
    }.map { ImageRow(image: $0) }
  }

  package var selector: String { image.name }
  package var state: String { "" }
  /// Images have no state, so no cell is coloured.
  package static var stateColumn: Int { -1 }

  package var fields: [Field] {
    [
      Field("node", .text(image.node)),
      Field("image", .text(image.name)),
      Field("driver", .text(image.driver)),
      Field("digest", .word(image.digest)),
      Field("size", image.sizeBytes > 0 ? .integer(image.sizeBytes) : .null),
      Field("lastUsed", .time(image.lastUseTime.wall)),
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
      image.node, image.name, image.driver, image.sizeBytes > 0 ? Amounts.size(image.sizeBytes) : "-",
      Cell.time(image.lastUseTime.wall),
    ]
  }

  package func wideCells(at now: WallTime) -> [String] { [Cell.word(image.digest)] }
}
