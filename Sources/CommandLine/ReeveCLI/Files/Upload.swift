import ReeveClient
import ReeveJobFile
import ReeveModel
import ReeveOutput
import ReeveRuntime

/// Files that are sent before a job is submitted.
struct Upload: Sendable {
  private let archives: [PackedArchive]

  /// Archives that are sent at the same time.
  private static let parallelMax = 4
  /// After this time, the user learns why nothing happens.
  private static let silentMax = Duration.seconds(2)

  /// Reads all files of the directory that `--upload` names.
  init(ofDirectory path: String, jobFile: [UInt8]?) throws {
    do {
      let directory = try UploadDirectory(path, option: "--upload")
      let packed = try directory.pack(jobFile: jobFile)
      archives = packed.archives
      for warning in packed.warnings {
        StandardError.notice(warning, hint: "if tasks don't need it, add it to .reeveignore")
      }
    } catch let refusal as Refusal { throw UsageError(refusal.message, hint: refusal.hint) }
  }

  /// Takes large standard inputs out of a job. Its tasks get them as files instead.
  init(ofInputsIn job: inout JobSpec) throws {
    var archives: [PackedArchive] = []
    for i in job.templates.indices {
      guard case .bytes(let bytes) = job.templates[i].standardInput, bytes.count > TaskInput.storedBytesMax
      else { continue }
      var tar = TarArchive()
      // The time is always the same, so that equal inputs are equal archives.
      tar.add(UploadedFile(path: UploadedInput.path, size: Int64(bytes.count), modified: 1), bytes)
      let newArchive = PackedArchive(tar)
      job.templates[i].standardInput = .stream
      job.templates[i].inputs.append(DataName(upload: newArchive.checksum).description)
      if !archives.contains(where: { $0.checksum == newArchive.checksum }) { archives.append(newArchive) }
    }
    self.archives = archives
    if !archives.isEmpty { try job.validate() }
  }

  /// Gives the files to all tasks of a job.
  func add(to job: inout JobSpec) throws {
    let names = archives.map { DataName.input(upload: $0.checksum, digest: $0.digest) }
    for i in job.templates.indices { job.templates[i].inputs += names }
    try job.validate()
  }

  /// Sends the archives that the cluster doesn't have.
  func send(_ client: ClusterClient, isQuiet: Bool = false) async throws {
    let size = archives.reduce(0) { $0 + Int64($1.bytes.count) }
    let notice = Task {
      try await Task.sleep(for: Self.silentMax)
      if !isQuiet { StandardError.write("reeve: sending up to \(Amounts.size(size)) of files\n") }
    }
    defer { notice.cancel() }
    try await withThrowingTaskGroup(of: Void.self) { group in
      for (i, archive) in archives.enumerated() {
        if i >= Self.parallelMax { try await group.next() }
        group.addTask { try await client.connection.upload(archive) }
      }
      try await group.waitForAll()
    }
  }
}
