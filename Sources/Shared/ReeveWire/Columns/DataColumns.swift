import FoundationEssentials
package import ReeveModel

extension Reeve_V1_DataColumns {
  package init(_ items: [DataItem]) {
    self.init()
    names = Reeve_V1_PackedStrings(PackedStrings(items.map(\.name)))
    sizes = items.map(\.size)
    checksums = Data(items.flatMap(\.checksum.bytes))
  }
}

extension Array where Element == DataItem {
  package init(wire: Reeve_V1_DataColumns) throws(WireError) {
    let names = try [DataName]("names", wire: wire.names)
    let sizes = wire.sizes
    let checksums = [UInt8](wire.checksums)
    try check("sizes", length: sizes.count, is: names.count)
    try check("sizes", amounts: sizes)
    let width = DataChecksum.byteCount
    self = []
    reserveCapacity(names.count)
    for i in names.indices {
      guard checksums.count == width * names.count,
        let checksum = DataChecksum(bytes: checksums[width * i..<width * (i + 1)])
      else {
        throw WireError(
          "checksums",
          "expected \(width) bytes for each of \(names.count) names, found \(checksums.count) bytes "
            + "in total"
        )
      }
      append(DataItem(name: names[i], size: sizes[i], checksum: checksum))
    }
  }

  init(_ field: String, wire: Reeve_V1_DataColumns) throws(WireError) {
    self = try part(field) { () throws(WireError) in try [DataItem](wire: wire) }
  }
}

extension PackedStrings {
  init(_ names: [DataName]) { self.init(names.lazy.map(\.description)) }
}

extension Reeve_V1_PackedStrings {
  init(_ names: [DataName]) { self.init(PackedStrings(names)) }
}

extension Array where Element == DataName {
  init(_ field: String, wire: Reeve_V1_PackedStrings) throws(WireError) {
    let strings = try PackedStrings(field, wire: wire)
    self = []
    reserveCapacity(strings.count)
    for i in 0..<strings.count {
      do throws(Refusal) { append(try DataName(parsing: strings[i])) } catch {
        throw WireError("\(field)[\(i)]", error.message)
      }
    }
  }
}

extension Reeve_V1_LocationColumns {
  init(_ locations: [DataLocation]) {
    self.init()
    items = Reeve_V1_DataColumns(locations.map(\.item))
    var lists = PackedLists()
    for location in locations { lists.append(location.addresses) }
    addresses = Reeve_V1_PackedLists(lists)
    remote = locations.map(\.isRemote)
  }
}

extension Array where Element == DataLocation {
  init(_ field: String, wire: Reeve_V1_LocationColumns) throws(WireError) {
    self = try part(field) { () throws(WireError) in
      let items = try [DataItem]("items", wire: wire.items)
      let addresses = try PackedLists("addresses", wire: wire.addresses)
      try check("addresses", length: addresses.count, is: items.count)
      try check("remote", length: wire.remote.count, is: items.count)
      return items.indices.map { DataLocation(items[$0], at: addresses[$0], isRemote: wire.remote[$0]) }
    }
  }
}

extension Reeve_V1_InputQueryColumns {
  init(_ queries: [InputQuery]) {
    self.init()
    var fileNames = [DataName]()
    var imageNames = PackedStrings()
    for query in queries {
      if let image = query.names.first, image.isImage {
        imageNames.append(image.set)
      } else {
        fileNames += query.names
      }
      ids.append(query.id)
      ends.append(UInt32(fileNames.count))
    }
    files = Reeve_V1_PackedStrings(fileNames)
    images = Reeve_V1_PackedStrings(imageNames)
  }
}

extension [InputQuery] {
  init(_ field: String, wire: Reeve_V1_InputQueryColumns) throws(WireError) {
    self = try part(field) { () throws(WireError) in
      let files = try [DataName]("files", wire: wire.files)
      var images = try PackedStrings("images", wire: wire.images).strings[...]
      try check("ends", length: wire.ends.count, is: wire.ids.count)
      try check("ends", ends: wire.ends, of: files.count)
      return try wire.ids.indices.map { i throws(WireError) in
        let names = files[(i == 0 ? 0 : Int(wire.ends[i - 1]))..<Int(wire.ends[i])]
        guard names.isEmpty else { return InputQuery(id: wire.ids[i], names: [DataName](names)) }
        guard let image = images.popFirst(), let colon = image.firstIndex(of: ":") else {
          throw WireError("images", "query \(wire.ids[i]) has neither files nor an image")
        }
        let name = DataName(image: String(image[colon...].dropFirst()), driver: String(image[..<colon]))
        return InputQuery(id: wire.ids[i], names: [name])
      }
    }
  }
}

extension Reeve_V1_InputHolderColumns {
  init(_ holders: [InputHolder]) {
    self.init()
    queries = holders.map(\.query)
    nodes = holders.map(\.node.rawValue)
    bytes = holders.map(\.bytes)
  }
}

extension [InputHolder] {
  init(_ field: String, wire: Reeve_V1_InputHolderColumns) throws(WireError) {
    self = try part(field) { () throws(WireError) in
      let bytes = try check("bytes", amounts: wire.bytes)
      try check("nodes", length: wire.nodes.count, is: wire.queries.count)
      try check("bytes", length: bytes.count, is: wire.queries.count)
      return bytes.indices.map {
        InputHolder(query: wire.queries[$0], node: NodeNumber(wire.nodes[$0]), bytes: bytes[$0])
      }
    }
  }
}
