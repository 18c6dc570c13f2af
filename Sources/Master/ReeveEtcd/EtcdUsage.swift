/// The size of etcd's database, and its limit.
///
/// When the file reaches the quota, etcd rejects all writes until an administrator acts. Free space inside
/// the file is reused.
package struct EtcdUsage: Equatable, Sendable {
  package let bytes: Int64
  private let fileBytes: Int64
  package let quota: Int64

  /// - Parameters:
  ///   - bytes: The used bytes of the file.
  ///   - fileBytes: The length of the file.
  ///   - quota: The maximum length of the file.
  package init(bytes: Int64, fileBytes: Int64, quota: Int64) {
    self.bytes = bytes
    self.fileBytes = fileBytes
    self.quota = quota
  }

  /// Whether the remaining space must be kept for entries that can't be refused, such as results.
  package var isNearlyFull: Bool { bytes > quota / 10 * 9 || fileBytes > quota / 50 * 49 }

  /// Whether the database can grow by `extraBytes` bytes and still has space for results. Above its quota, etcd
  /// rejects all writes.
  package func hasRoom(for extraBytes: Int64) -> Bool { bytes + extraBytes <= quota / 20 * 19 }
}
