/// A file that a user sends to the tasks of a job.
package struct UploadedFile: Hashable, Sendable {
  /// Relative to the directory that is sent. The path of an empty directory ends with a slash.
  package var path: String
  /// Bytes. 0 for a link.
  package var size: Int64
  /// Seconds since 1970.
  package var modified: Int64
  package var isExecutable: Bool
  /// `nil`: the file isn't a link.
  package var target: String?

  package var isDirectory: Bool { path.utf8.last == UInt8(ascii: "/") }

  package init(
    path: String,
    size: Int64,
    modified: Int64,
    isExecutable: Bool = false,
    target: String? = nil
  ) {
    self.path = path
    self.size = size
    self.modified = modified
    self.isExecutable = isExecutable
    self.target = target
  }
}

extension [UploadedFile] {
  /// Larger files get an archive of their own.
  private static var largeBytes: Int64 { 4 << 20 }
  /// Smaller archives aren't worth a request.
  private static var smallBytes: Int64 { 1 << 20 }

  /// Divides files that are sorted by path into archives of some MiB.
  ///
  /// The boundaries depend on the names of files (content-defined chunking). After a change, most archives
  /// are therefore the same as before and needn't be sent.
  package func dividedIntoArchives() -> [[UploadedFile]] {
    var archives: [[UploadedFile]] = []
    var bytes: Int64 = 0
    for file in self {
      let isBoundary = bytes >= Self.smallBytes && file.startsArchive
      if archives.isEmpty || isBoundary || bytes + file.size > Self.largeBytes {
        archives.append([])
        bytes = 0
      }
      archives[archives.count - 1].append(file)
      bytes += file.size
    }
    return archives
  }
}

extension UploadedFile {
  /// True for one of sixteen names.
  fileprivate var startsArchive: Bool {
    var hash = SeededRandom(path.utf8.reduce(0) { $0 &* 31 &+ UInt64($1) })
    return hash.next().isMultiple(of: 16)
  }
}
