import FoundationEssentials
package import ReeveModel

extension Reeve_V1_DataColumns {
  package init(_ items: [DataItem]) {
    self.init()
    names = Reeve_V1_PackedStrings(PackedStrings(items.map(\.name)))
    sizes = items.map(\.size)
    checksums = Data(items.flatMap(\.checksum.bytes))
    origins = items.map(\.origin.rawValue)
  }
}

extension Array where Element == DataItem {
  package init(wire: Reeve_V1_DataColumns) throws(WireError) {
    let names = try [DataName]("names", wire: wire.names)
    let (sizes, origins, checksums) = (wire.sizes, wire.origins, [UInt8](wire.checksums))
    try check("sizes", length: sizes.count, is: names.count)
    try check("origins", length: origins.count, is: names.count)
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
      append(DataItem(name: names[i], size: sizes[i], checksum: checksum, origin: AttemptID(origins[i])))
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

extension Reeve_V1_SetColumns {
  init(_ held: [HeldSet]) {
    self.init()
    sets = Reeve_V1_PackedStrings(PackedStrings(held.lazy.map(\.set)))
    bytes = held.map(\.bytes)
  }
}

extension Array where Element == HeldSet {
  init(_ field: String, wire: Reeve_V1_SetColumns) throws(WireError) {
    self = try part(field) { () throws(WireError) in
      let sets = try PackedStrings("sets", wire: wire.sets)
      let bytes = wire.bytes
      try check("bytes", length: bytes.count, is: sets.count)
      try check("bytes", amounts: bytes)
      return bytes.indices.map { HeldSet(sets[$0], bytes: bytes[$0]) }
    }
  }
}
