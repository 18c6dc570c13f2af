import ReeveModel

// Enters the images of nodes into the catalogue of data, so that launches prefer nodes with their image.
extension RackCore {
  /// The size of an image whose driver doesn't know it. Only nodes without the image have less.
  private static let imageBytesMin: Int64 = 1

  /// Replaces the images of a node.
  mutating func receive(_ images: [NodeImage], from node: Int) {
    let images = Array(images.prefix(Limits.nodeImages))
    locality.catalogue.drop(nodes[node].images.all.flatMap(\.dataNames), on: node)
    for image in images {
      for name in image.dataNames {
        // The catalogue counts only equal copies, but drivers store one image in different sizes.
        let size = locality.catalogue.location(of: name)?.item.size ?? max(image.bytes, Self.imageBytesMin)
        locality.catalogue.recordItems([DataItem(name: name, size: size, checksum: .zero)], on: node)
      }
    }
    nodes.record(images, of: node)
  }

  /// The image of a template as a list of inputs. `.none`: its image doesn't influence the choice of a node.
  mutating func image(of template: TaskTemplate) -> InputsNumber {
    guard settings.locality == .prefer, let name = template.preferredImage(under: nodes.rule) else {
      return .none
    }
    return locality.catalogue.retain([name])
  }
}

/// The images of a node, as its agent last reported them.
struct ReportedImages: Sendable {
  var all: [NodeImage] = []
  /// Whether the master doesn't know them yet. The list is too long to be sent with each status.
  var isNew = false
}

extension NodeTable {
  mutating func record(_ images: [NodeImage], of node: Int) {
    guard images != rows[node].images.all else { return }
    rows[node].images = ReportedImages(all: images, isNew: true)
    changed(node, .figures)
  }

  /// Reports all images again, because a master has opened a session.
  mutating func repeatImages() {
    for node in indices { rows[node].images.isNew = !rows[node].images.all.isEmpty }
  }
}
