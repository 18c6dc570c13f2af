import Foundation
import ReeveAgent
import ReeveClient
import ReeveJobFile
import ReeveModel
import ReeveOutput
import ReeveRuntime

/// Files that are sent before a job is submitted.
struct Upload: Sendable {
  private typealias Archive = (archive: UploadedArchive, bytes: [UInt8])

  private let archives: [Archive]

  /// Archives that are sent at the same time.
  private static let parallelMax = 4
  /// After this time, the user learns why nothing happens.
  private static let silentMax = Duration.seconds(2)

  /// Reads all files.
  init(of directory: UploadDirectory) throws {
    archives = try directory.files().dividedIntoArchives().map { files in
      var tar = TarArchive()
      for var file in files {
        let content = file.target == nil ? try Self.read(file.path, in: directory) : []
        // The file may have changed since it was listed.
        file.size = Int64(content.count)
        tar.add(file, content)
      }
      return Self.finish(tar)
    }
  }

  /// Takes large standard inputs out of a job. Its tasks get them as files instead.
  init(ofInputsIn job: inout JobSpec) throws {
    var archives: [Archive] = []
    for i in job.templates.indices {
      guard case .bytes(let bytes) = job.templates[i].standardInput, bytes.count > TaskInput.storedBytesMax
      else { continue }
      var tar = TarArchive()
      // The time is always the same, so that equal inputs are equal archives.
      tar.add(UploadedFile(path: UploadedInput.path, size: Int64(bytes.count), modified: 1), bytes)
      let new = Self.finish(tar)
      job.templates[i].standardInput = .stream
      job.templates[i].inputs.append(new.archive.item.name.description)
      if !archives.contains(where: { $0.archive == new.archive }) { archives.append(new) }
    }
    self.archives = archives
    if !archives.isEmpty { try job.validate() }
  }

  private static func finish(_ tar: TarArchive) -> Archive {
    var tar = tar
    tar.finish()
    return (UploadedArchive(checksum: .sha256(of: tar.bytes), size: Int64(tar.bytes.count)), tar.bytes)
  }

  private static func read(_ path: String, in directory: UploadDirectory) throws -> [UInt8] {
    do { return try readFile("\(directory.path)/\(path)") } catch let error as UsageError {
      throw UsageError(
        "--upload: \(error.message)",
        hint: "\(directory.advice), or change the file's permissions"
      )
    }
  }

  /// Gives the files to all tasks of a job.
  func add(to job: inout JobSpec) throws {
    let names = archives.map { $0.archive.item.name.description }
    for i in job.templates.indices { job.templates[i].inputs += names }
    try job.validate()
  }

  /// Sends the archives that the cluster doesn't have.
  func send(_ client: ReeveClient, isQuiet: Bool = false) async throws {
    let size = archives.reduce(0) { $0 + $1.archive.size }
    let notice = Task {
      try await Task.sleep(for: Self.silentMax)
      if !isQuiet { StandardError.write("reeve: sending up to \(Amounts.size(size)) of files\n") }
    }
    defer { notice.cancel() }
    try await withThrowingTaskGroup(of: Void.self) { group in
      for (i, one) in archives.enumerated() {
        if i >= Self.parallelMax { try await group.next() }
        group.addTask {
          try await client.upload(one.archive) { range in
            Array(one.bytes[Int(range.lowerBound)..<Int(range.upperBound)])
          }
        }
      }
      try await group.waitForAll()
    }
  }
}
