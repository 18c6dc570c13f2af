/// An archive with files that a user sends before submitting a job.
package struct UploadedArchive: Hashable, Sendable {
  package var checksum: DataChecksum
  /// Bytes.
  package var size: Int64

  package init(checksum: DataChecksum, size: Int64) {
    self.checksum = checksum
    self.size = size
  }

  package var item: DataItem { DataItem(name: DataName(upload: checksum), size: size, checksum: checksum) }
}

/// A standard input that is uploaded, because masters keep jobs in memory.
///
/// It is the only file of its archive, and the task's template says `TaskInput.stream`.
package enum UploadedInput {
  /// The path in the archive.
  package static let path = ".reeve-stdin"
}

// Uploaded archives are inputs of tasks, so that agents fetch them like other data.
extension DataName {
  private static let uploadSet = "upload-"
  private static let uploadEnding = ".tar"

  /// Names an uploaded archive by its content. Then nobody has to send the same files twice.
  ///
  /// Each archive is a data set of its own, because the master sends tasks to the racks that have most of
  /// their sets.
  package init(upload checksum: DataChecksum) {
    let text = checksum.description
    set = Self.uploadSet + text.prefix(16)
    path = text + Self.uploadEnding
  }

  /// The input of a task for an archive. `digest` identifies the files of the whole upload without their times.
  package static func input(upload checksum: DataChecksum, digest: DataChecksum?) -> String {
    DataName(upload: checksum).description + (digest.map { "#\($0)" } ?? "")
  }

  /// Whether the file is an uploaded archive, which tasks get unpacked.
  package var isUpload: Bool {
    guard set.hasPrefix(Self.uploadSet), path.hasSuffix(Self.uploadEnding),
      let checksum = DataChecksum(hexadecimal: path.dropLast(Self.uploadEnding.count))
    else { return false }
    return self == DataName(upload: checksum)
  }

  /// Whether a name has the form of an upload's data set.
  package static func isUploadSet(_ name: String) -> Bool {
    name.utf8.count == uploadSet.utf8.count + 16 && name.hasPrefix(uploadSet)
      && name.dropFirst(uploadSet.count).allSatisfy(\.isHexDigit)
  }

  /// Whether an input of a task, as it is in a template, is an uploaded archive.
  package static func isUpload(_ input: String) -> Bool {
    input.hasPrefix(uploadSet) && (try? DataName(parsing: input))?.isUpload == true
  }
}

extension TaskTemplate {
  /// The inputs, with uploads replaced by their digests. Files that were only touched don't change them.
  package var inputsByContent: Set<String> {
    Set(
      inputs.map { input in
        guard DataName.isUpload(input), let sign = input.firstIndex(of: "#") else { return input }
        return String(input[sign...])
      }
    )
  }
}
