import ReeveModel
import ReeveNode
import ReeveRuntime
import ReeveStorage
import ReeveWire

/// Reads files of this node, and writes them to the object storage.
///
/// Errors of the storage are thrown. A file that can't be read is stored with its reason instead, because it
/// would keep the machine forever.
struct FileCopier: Sendable {
  let node: String
  let sandboxes: Sandboxes
  let store: DataStore
  let storage: JobStorage

  private static let chunk = 1 << 20
  /// A batch ends after this many attempts and files, so that readers load small indexes.
  private static let entriesMax = 10_000
  /// An upload that users send again is stored again after this time. Otherwise it would expire.
  private static let uploadRenewal = TimeSpan.seconds(86_400)

  /// Copies a file of the store, unless it is gone.
  @concurrent func save(_ name: DataName) async throws {
    if name.isUpload, let newestCopy = try await storage.copies(of: name).last,
      WallTime.machine.microseconds - newestCopy.stored.microseconds < Self.uploadRenewal.microseconds
    {
      return
    }
    guard let file = try store.openData(name) else { return }
    try await file.reader.withPath { [data = StoredData(file.item, isExecutable: file.reader.isExecutable)] in
      try await storage.save(data, from: $0)
    }
  }

  /// Stores the first attempts of a job in one batch.
  /// - Returns: their number.
  @concurrent func saveBatch(from items: some Sequence<UnsavedFiles.Item> & Sendable, of job: JobID)
    async throws -> Int
  {
    var writer = BatchWriter(of: job, on: node, in: storage)
    var count = 0
    for item in items {
      guard writer.entries < Self.entriesMax else { break }
      try Task.checkCancellation()
      count += 1
      guard case .attempt(let attempt, let endedAt) = item else { continue }
      var storedAttempt = Reeve_V1_StoredAttempt()
      try await copy(.stdout, of: attempt, into: &storedAttempt.stdout, &writer)
      try await copy(.stderr, of: attempt, into: &storedAttempt.stderr, &writer)
      try await copySandbox(of: attempt, in: job, into: &storedAttempt, &writer)
      // The files may have been removed before or during the copy. The storage must not say that these are all.
      let source = AttemptStream(attempt: attempt.id, name: attempt.task, stream: .stdout)
      if sandboxes.archive.absence(of: attempt, ended: endedAt) != nil, !sandboxes.hasFiles(of: source) {
        continue
      }
      storedAttempt.attempt = attempt.id.rawValue
      writer.add(storedAttempt)
    }
    try await writer.finish()
    return count
  }

  /// Repeats a read that has found nothing. The archive renames a directory when it closes a group.
  private func retryingOnce<Value>(_ read: () throws -> Value?) throws -> Value? {
    try (try? read()) ?? read()
  }

  private func copy(
    _ stream: OutputLog.Stream,
    of attempt: ArchivedAttempt,
    into content: inout Reeve_V1_StoredContent,
    _ writer: inout BatchWriter
  ) async throws {
    let output = sandboxes.output
    let sourceLocation = OutputLog.Location.kept(task: attempt.task, attempt: attempt.id)
    let streamSize: UInt64? = try retryingOnce {
      let size = output.size(of: stream, at: sourceLocation)
      return size > 0 ? size : nil
    }
    guard let size = streamSize else { return }
    content.size = Int64(size)
    var offset: UInt64 = 0
    while offset < size {
      let piece: OutputLog.Piece?
      do {
        piece = try retryingOnce {
          let piece = try output.read(
            stream,
            at: sourceLocation,
            from: offset,
            atMost: min(Self.chunk, Int(size - offset))
          )
          return piece.bytes.isEmpty ? nil : piece
        }
      } catch { return content.problem = "\(error)" }
      guard let piece else { return }
      try await writer.append(piece.bytes, at: Int64(piece.offset), to: &content)
      offset = piece.offset + UInt64(piece.bytes.count)
    }
  }

  private func copySandbox(
    of attempt: ArchivedAttempt,
    in job: JobID,
    into storedAttempt: inout Reeve_V1_StoredAttempt,
    _ writer: inout BatchWriter
  ) async throws {
    let sandbox: SandboxReader?
    var listing: SandboxListing?
    do {
      sandbox = try retryingOnce {
        try sandboxes.archive.workDirectory(task: attempt.task, attempt: attempt.id).flatMap(
          SandboxReader.init
        )
      }
      listing = try sandbox?.list([])
    } catch { return storedAttempt.problem = "\(error)" }
    guard let sandbox else { return }
    for file in listing?.next(atMost: .max) ?? [] {
      var entry = Reeve_V1_StoredFile()
      entry.file = Reeve_V1_TaskFile(file)
      do {
        if file.kind == .file {
          let name = try? DataName(set: job.text, path: file.path)
          try await copy(sandbox.read(file.path), called: name, of: attempt.id, into: &entry.content, &writer)
        }
      } catch let error as DataError { entry.content.problem = "\(error)" }
      storedAttempt.files.append(entry)
    }
  }

  /// Copies a file of a sandbox. If it was published under `name`, it has an object of its own.
  private func copy(
    _ file: consuming FileReader,
    called name: DataName?,
    of attempt: AttemptID,
    into content: inout Reeve_V1_StoredContent,
    _ writer: inout BatchWriter
  ) async throws {
    content.size = file.size
    if let name, let item = store.published(file, as: name, by: attempt) {
      return content.data = StoredData(item, isExecutable: file.isExecutable).key
    }
    var offset: Int64 = 0
    while offset < file.size {
      let bytes = try file.read(from: offset, atMost: min(Self.chunk, Int(file.size - offset)))
      guard !bytes.isEmpty else { return content.size = offset }
      try await writer.append(bytes, at: offset, to: &content)
      offset += Int64(bytes.count)
    }
  }
}
