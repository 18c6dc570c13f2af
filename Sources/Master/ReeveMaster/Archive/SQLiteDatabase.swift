import CSQLite

/// A connection to an SQLite file. Only one thread may use it at a time, which its owner ensures.
final class SQLiteDatabase: @unchecked Sendable {
  enum Value {
    case integer(Int64)
    case text(String)
    case blob([UInt8])

    init(_ number: some BinaryInteger) { self = .integer(Int64(clamping: number)) }
  }

  /// The current row of a query. Columns count from 0.
  struct Row {
    fileprivate let statement: OpaquePointer

    func integer(_ column: Int32) -> Int64 { sqlite3_column_int64(statement, column) }
    func text(_ column: Int32) -> String { String(decoding: blob(column), as: UTF8.self) }

    func blob(_ column: Int32) -> [UInt8] {
      let start = sqlite3_column_blob(statement, column)
      return Array(UnsafeRawBufferPointer(start: start, count: Int(sqlite3_column_bytes(statement, column))))
    }
  }

  struct Failure: Error, CustomStringConvertible {
    let code: Int32
    let description: String

    var isDamage: Bool { code == SQLITE_CORRUPT || code == SQLITE_NOTADB }
    var isOfDisk: Bool { [SQLITE_FULL, SQLITE_IOERR, SQLITE_READONLY, SQLITE_CANTOPEN].contains(code) }

    /// Damage that SQLite can't see, because its pages have no checksums.
    static func damage(_ description: String) -> Self { Self(code: SQLITE_CORRUPT, description: description) }
  }

  private var handle: OpaquePointer?
  private var statements: [String: OpaquePointer] = [:]

  /// A backup in another process can hold a lock for a moment.
  private static let lockWaitMillis: Int32 = 30_000
  /// A checkpoint blocks all writes while it waits for readers.
  private static let checkpointWaitMillis: Int32 = 200

  init(_ path: String, mayCreate: Bool = false) throws {
    let flags = SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX | (mayCreate ? SQLITE_OPEN_CREATE : 0)
    try check(sqlite3_open_v2(path, &handle, flags, nil))
    sqlite3_busy_timeout(handle, Self.lockWaitMillis)
  }

  deinit {
    for statement in statements.values { sqlite3_finalize(statement) }
    sqlite3_close(handle)
  }

  /// Moves the log into the file as far as readers allow. Unlike the pragma, it needs no intact schema.
  func checkpoint() {
    sqlite3_busy_timeout(handle, Self.checkpointWaitMillis)
    sqlite3_wal_checkpoint_v2(handle, nil, SQLITE_CHECKPOINT_TRUNCATE, nil, nil)
    sqlite3_busy_timeout(handle, Self.lockWaitMillis)
  }

  /// Runs several statements without parameters.
  func run(script: String) throws { try check(sqlite3_exec(handle, script, nil, nil, nil)) }

  func run(_ sql: String, _ values: [Value] = []) throws { _ = try rows(sql, values) { _ in } }

  /// The first value of a query. 0: it has none.
  func integer(_ sql: String, _ values: [Value] = []) throws -> Int64 {
    try rows(sql, values) { $0.integer(0) }.first ?? 0
  }

  /// Runs a query. Its prepared statement is kept, so pass all varying parts in `values`.
  func rows<Item>(_ sql: String, _ values: [Value] = [], _ read: (Row) throws -> Item) throws -> [Item] {
    if statements[sql] == nil {
      var statement: OpaquePointer?
      try check(sqlite3_prepare_v2(handle, sql, -1, &statement, nil))
      statements[sql] = statement
    }
    guard let statement = statements[sql] else { return [] }
    defer {
      sqlite3_reset(statement)
      sqlite3_clear_bindings(statement)
    }
    // This is `SQLITE_TRANSIENT`, which Swift doesn't import.
    let copy = unsafeBitCast(-1, to: sqlite3_destructor_type.self)
    for (i, value) in zip(Int32(1)..., values) {
      switch value {
      case .integer(let number): try check(sqlite3_bind_int64(statement, i, number))
      case .text(let text): try check(sqlite3_bind_text(statement, i, text, Int32(text.utf8.count), copy))
      case .blob(let bytes): try check(sqlite3_bind_blob(statement, i, bytes, Int32(bytes.count), copy))
      }
    }
    var items: [Item] = []
    while try check(sqlite3_step(statement)) == SQLITE_ROW {
      items.append(try read(Row(statement: statement)))
    }
    return items
  }

  func transaction(_ body: () throws -> Void) throws {
    try run("BEGIN IMMEDIATE")
    do {
      try body()
      try run("COMMIT")
    } catch {
      try? run("ROLLBACK")
      throw error
    }
  }

  @discardableResult private func check(_ code: Int32) throws -> Int32 {
    if code == SQLITE_OK || code == SQLITE_ROW || code == SQLITE_DONE { return code }
    throw Failure(
      code: code,
      description: String(cString: sqlite3_errmsg(handle))
    )
  }
}
