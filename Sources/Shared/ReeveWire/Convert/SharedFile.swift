import Foundation
package import ReeveModel

extension Reeve_V1_SharedFile {
  package init(_ file: SharedFile) {
    self.init()
    path = file.path
    size = file.size
    stamp = file.stamp
    problem = file.problem
    checksum = Data(file.checksum?.bytes ?? [])
  }
}

extension SharedFile {
  package init(wire: Reeve_V1_SharedFile) {
    self.init(path: wire.path)
    size = max(0, wire.size)
    stamp = wire.stamp
    problem = wire.problem
    checksum = DataChecksum(bytes: wire.checksum)
  }
}

extension Reeve_V1_DataSetPage {
  package init(_ page: DataSetPage) {
    self.init()
    set = page.set
    number = UInt32(page.number)
    keys = page.entries.map { $0.key }
    sizes = page.entries.map { $0.bytes }
    contents = page.entries.map { $0.content }
    kinds = page.entries.map { UInt32($0.kind.rawValue) }
  }
}

extension DataSetPage {
  package init(wire: Reeve_V1_DataSetPage) throws(WireError) {
    guard let number = UInt8(exactly: wire.number),
      [wire.sizes.count, wire.contents.count, wire.kinds.count].allSatisfy({ $0 == wire.keys.count })
    else { throw WireError("keys", "invalid page \(wire.number)") }
    self.init(set: wire.set, number: number, entries: [])
    entries.reserveCapacity(wire.keys.count)
    for i in wire.keys.indices {
      guard let kind = Kind(rawValue: UInt8(clamping: wire.kinds[i])), wire.sizes[i] >= 0 else {
        throw WireError("kinds", "invalid entry \(i)")
      }
      entries.append(Entry(key: wire.keys[i], bytes: wire.sizes[i], content: wire.contents[i], kind: kind))
    }
  }
}

extension Reeve_V1_DataSetPins {
  init(_ pins: DataSetPins) {
    self.init()
    job = pins.job.rawValue
    keys = pins.keys
    versions = pins.versions
    warnings = pins.warnings
  }
}

extension DataSetPins {
  init(wire: Reeve_V1_DataSetPins) throws(WireError) {
    guard wire.keys.count == wire.versions.count else { throw WireError("versions", "not one for each key") }
    self.init(job: JobNumber(wire.job))
    keys = wire.keys
    versions = wire.versions
    warnings = wire.warnings
  }
}

extension Reeve_V1_DirectoryProbe {
  package init(_ probe: DirectoryProbe) {
    self.init()
    identity = probe.identity
    empty = probe.isEmpty
  }
}

extension DirectoryProbe {
  package init(wire: Reeve_V1_DirectoryProbe) { self.init(identity: wire.identity, isEmpty: wire.empty) }
}

extension Reeve_V1_DataSetInventory {
  package init(_ inventory: DataSetInventory) {
    self.init()
    entries = inventory.entries.map { entry in
      var row = Entry()
      row.path = entry.path
      row.kind = UInt32(entry.kind.rawValue)
      row.size = entry.size
      row.digest = entry.digest
      row.identity = entry.identity
      row.mountPoint = entry.isMountPoint
      row.lost = entry.isLost
      return row
    }
  }
}

extension DataSetInventory {
  package init(wire: Reeve_V1_DataSetInventory) throws(WireError) {
    self.init()
    for row in wire.entries {
      guard let kind = Entry.Kind(rawValue: UInt8(clamping: row.kind)) else {
        throw WireError("entries", "invalid kind \(row.kind)")
      }
      var entry = Entry(path: row.path, kind: kind)
      entry.size = row.size
      entry.digest = row.digest
      entry.identity = row.identity
      entry.isMountPoint = row.mountPoint
      entry.isLost = row.lost
      entries.append(entry)
    }
    guard storedBytes <= Self.bytesMax else { throw WireError("entries", "too many") }
  }
}

extension Reeve_V1_DataSetRecord {
  init(_ record: DataSetRecord) {
    self.init()
    set = record.set
    node = record.node.rawValue
    inventory = Reeve_V1_DataSetInventory(record.inventory)
  }
}

extension DataSetRecord {
  init(wire: Reeve_V1_DataSetRecord) throws(WireError) {
    self.init(try DataSetInventory(wire: wire.inventory), of: wire.set, on: NodeNumber(wire.node))
  }
}
