/// The master's record of a file that a task has written.
package struct WrittenFile: Hashable, Sendable {
  package var path: String
  package var origin: AttemptID
  /// `DataName.digest` of the file's checksum.
  package var digest: UInt64
  /// Whether it is among the task's outputs. Otherwise the task has only published it.
  package var isDeclared: Bool
  /// The tasks that have read it without a direct dependency on its producer, or only `anyReader`.
  package var distantReaders: [TaskNumber] = []
  /// Whether its task starts over. The record stays for the comparison with the new file.
  package var isOutdated = false

  /// Stands for readers that are unknown or too many. Finding them takes a search.
  package static let anyReader = TaskNumber(0)
  /// Each listed reader costs a journal entry.
  private static let listedReadersMax = 8

  package init(path: String, origin: AttemptID, digest: UInt64, isDeclared: Bool = true) {
    self.path = path
    self.origin = origin
    self.digest = digest
    self.isDeclared = isDeclared
  }

  package init(_ item: DataItem, isDeclared: Bool = true) {
    self.init(
      path: item.name.path,
      origin: item.origin,
      digest: item.name.digest(item.checksum),
      isDeclared: isDeclared
    )
  }

  /// The record with one more distant reader. `nil`: it covers that task already.
  package func adding(reader: TaskNumber) -> WrittenFile? {
    guard !distantReaders.contains(reader), !distantReaders.contains(Self.anyReader) else { return nil }
    var file = self
    let isListed = reader != Self.anyReader && distantReaders.count < Self.listedReadersMax
    file.distantReaders = isListed ? distantReaders + [reader] : [Self.anyReader]
    return file
  }

  package func name(in fileID: JobID) -> DataName? {
    (try? DataName(set: fileID.text, path: path))?.bound(to: origin)
  }

  /// The size of the records for some paths in a message.
  package static func wireBytesMax(of paths: some Sequence<String>) -> Int {
    paths.reduce(0) { $0 + 32 + $1.utf8.count }
  }

  /// Rejects more files than one task may have.
  package static func checkSize(of paths: some Collection<String>) throws(Refusal) {
    if wireBytesMax(of: paths) > Limits.writtenFileBytes {
      throw Refusal(
        .tooLarge,
        "the list of the task's \(paths.count) files exceeds \(Amounts.size(Int64(Limits.writtenFileBytes)))",
        hint: "pack them into an archive, or write them in several tasks"
      )
    }
  }
}
