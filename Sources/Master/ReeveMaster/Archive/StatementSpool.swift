import Foundation

/// The statements of one transaction. Their blobs overflow into a file, because a job's results can exceed the memory.
struct StatementSpool {
  private let folder: String
  private var statements: [(sql: String, values: [SQLiteDatabase.Value], spooledSizes: [Int])] = []
  private var file: TemporaryArchive?
  private var bytes = 0

  private static let memoryBytesMax = 16 << 20

  init(folder: String) { self.folder = folder }

  /// Adds a statement whose last parameters are `blobs`.
  mutating func add(_ sql: String, _ values: [SQLiteDatabase.Value], blobs: [[UInt8]] = []) throws {
    for blob in blobs { bytes += blob.count }
    if bytes > Self.memoryBytesMax, file == nil { file = try TemporaryArchive(in: folder) }
    guard let file else { return statements.append((sql, values + blobs.map { .blob($0) }, [])) }
    for blob in blobs { try file.handle.write(contentsOf: blob) }
    statements.append((sql, values, blobs.map(\.count)))
  }

  func run(in database: SQLiteDatabase) throws {
    try file?.handle.seek(toOffset: 0)
    for (sql, values, sizes) in statements {
      let blobs = try sizes.map { $0 == 0 ? [] : [UInt8](try file?.handle.read(upToCount: $0) ?? Data()) }
      try database.run(sql, values + blobs.map { .blob($0) })
    }
  }
}
