import Foundation
package import ReeveModel

extension Reeve_V1_SharedFile {
  package init(_ file: SharedFile) {
    self.init()
    (path, size, stamp, problem) = (file.path, file.size, file.stamp, file.problem)
    checksum = Data(file.checksum?.bytes ?? [])
  }
}

extension SharedFile {
  package init(wire: Reeve_V1_SharedFile) {
    self.init(path: wire.path)
    (size, stamp, problem) = (max(0, wire.size), wire.stamp, wire.problem)
    checksum = DataChecksum(bytes: wire.checksum)
  }
}

extension Reeve_V1_DataSetPage {
  package init(_ page: DataSetPage) {
    self.init()
    (set, number) = (page.set, UInt32(page.number))
    (keys, sizes) = (page.entries.map { $0.key }, page.entries.map { $0.bytes })
    (contents, kinds) = (page.entries.map { $0.content }, page.entries.map { UInt32($0.kind.rawValue) })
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
    (job, keys, versions, warnings) = (pins.job.rawValue, pins.keys, pins.versions, pins.warnings)
  }
}

extension DataSetPins {
  init(wire: Reeve_V1_DataSetPins) throws(WireError) {
    guard wire.keys.count == wire.versions.count else { throw WireError("versions", "not one for each key") }
    self.init(job: JobNumber(wire.job))
    (keys, versions, warnings) = (wire.keys, wire.versions, wire.warnings)
  }
}

extension Reeve_V1_DirectoryProbe {
  package init(_ probe: DirectoryProbe) {
    self.init()
    (identity, empty) = (probe.identity, probe.isEmpty)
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
      (row.path, row.kind) = (entry.path, UInt32(entry.kind.rawValue))
      (row.size, row.digest) = (entry.size, entry.digest)
      (row.identity, row.mountPoint, row.lost) = (entry.identity, entry.isMountPoint, entry.isLost)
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
      (entry.size, entry.digest) = (row.size, row.digest)
      (entry.identity, entry.isMountPoint, entry.isLost) = (row.identity, row.mountPoint, row.lost)
      entries.append(entry)
    }
    guard storedBytes <= Self.bytesMax else { throw WireError("entries", "too many") }
  }
}

extension Reeve_V1_DataSetRecord {
  init(_ record: DataSetRecord) {
    self.init()
    (set, node, inventory) = (record.set, record.node.rawValue, Reeve_V1_DataSetInventory(record.inventory))
  }
}

extension DataSetRecord {
  init(wire: Reeve_V1_DataSetRecord) throws(WireError) {
    self.init(try DataSetInventory(wire: wire.inventory), of: wire.set, on: NodeNumber(wire.node))
  }
}
