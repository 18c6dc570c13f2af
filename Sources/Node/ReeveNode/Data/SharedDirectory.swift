import Glibc
package import ReeveModel

/// A directory of the machine whose files belong to a data set.
///
/// Scans are repeated. Only new and changed files are read.
package struct SharedDirectory: Sendable {
  package let set: String
  package let path: String
  private var rows: [DataName: DataStore.Row] = [:]

  /// - Throws: if the name of the set is invalid or the path isn't an absolute path of a directory.
  package init(set: String, path: String, field: String) throws(Refusal) {
    try DataName.validate(set: set, field: field)
    var fileStatus = stat()
    guard path.hasPrefix("/"), stat(path, &fileStatus) == 0, fileStatus.st_mode & S_IFMT == S_IFDIR else {
      throw Refusal(
        .invalid,
        field: field,
        "\(path.quoted) isn't a directory",
        hint: "use an absolute path, such as genomes=/data/genomes"
      )
    }
    self.set = set
    self.path = path
  }

  /// The changes that a scan has found.
  package struct Scan: Equatable, Sendable {
    /// New and changed files.
    package var stored: [HeldData] = []
    package var removed: [DataName] = []
    /// Whether all files were read. Otherwise the next scan continues, so that the first files can be used
    /// early.
    package var isComplete = true
  }

  /// A scan reads no more files after this many bytes or files.
  private static let batchBytes: Int64 = 1 << 30
  private static let batchCount = 1_000

  /// Scans the directory and updates the store.
  package mutating func scan(into store: DataStore) -> Scan {
    var scan = Scan()
    var scannedRows: [DataName: DataStore.Row] = [:]
    var newRows: [DataStore.Row] = []
    var bytes: Int64 = 0
    for (relative, stamp) in files(below: "") {
      guard let name = try? DataName(set: set, path: relative) else { continue }
      if let storedRow = rows[name], storedRow.stamp == stamp {
        scannedRows[name] = storedRow
      } else if bytes >= Self.batchBytes || newRows.count >= Self.batchCount {
        scannedRows[name] = rows[name]
        scan.isComplete = false
      } else if let row = read(name, stamp) {
        scannedRows[name] = row
        newRows.append(row)
        bytes += stamp.size
      }
    }
    scan.removed = rows.keys.filter { scannedRows[$0] == nil }.sorted()
    scan.stored = newRows.map(\.held)
    rows = scannedRows
    store.share(newRows, insteadOf: scan.removed)
    return scan
  }

  /// Returns all regular files. Links are not followed.
  private func files(below prefix: String) -> [(path: String, stamp: FileStamp)] {
    let directory = prefix.isEmpty ? path : "\(path)/\(prefix)"
    var stampedFiles: [(path: String, stamp: FileStamp)] = []
    for name in ((try? Files.list(directory)) ?? []).sorted() {
      let relative = prefix.isEmpty ? name : "\(prefix)/\(name)"
      if let stamp = FileStamp(path: "\(path)/\(relative)") {
        stampedFiles.append((relative, stamp))
      } else {
        var status = stat()
        let isDirectory = lstat("\(path)/\(relative)", &status) == 0 && status.st_mode & S_IFMT == S_IFDIR
        if isDirectory { stampedFiles += files(below: relative) }
      }
    }
    return stampedFiles
  }

  private func read(_ name: DataName, _ stamp: FileStamp) -> DataStore.Row? {
    guard let file = try? SandboxFiles(root: "\(path)/.").open(name.path) else { return nil }
    defer { close(file) }
    var sum = RunningChecksum()
    guard let size = try? sum.add(all: file, called: name.path), let checksum = try? sum.value(),
      FileStamp(file: file) == stamp, size == stamp.size
    else { return nil }
    let item = DataItem(name: name, size: size, checksum: checksum)
    return DataStore.Row(held: HeldData(item, isCopy: false), stamp: stamp, path: "\(path)/\(name.path)")
  }
}
