import FoundationEssentials
package import ReeveModel

extension Reeve_V1_Upload {
  package init(_ archive: UploadedArchive) {
    self.init()
    checksum = Data(archive.checksum.bytes)
    size = archive.size
  }
}

extension UploadedArchive {
  package init(wire: Reeve_V1_Upload) throws(WireError) {
    guard let checksum = DataChecksum(bytes: wire.checksum) else {
      throw WireError("upload.checksum", "invalid SHA-256 of \(wire.checksum.count) bytes")
    }
    self.init(checksum: checksum, size: try check("upload.size", wire.size, in: 0...Limits.archiveBytes))
  }
}
