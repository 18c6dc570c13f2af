package import ReeveModel

/// Assembles a job from the chunks of a stream. If the stream ends before the commit, there is no job.
package struct JobStaging: Sendable {
  private var spec: JobSpec?
  /// Whether the job was committed or rejected. Further chunks are errors.
  private var isOver = false
  /// Size of the received chunks in memory, in bytes.
  private var size = 0
  private let limit: Int

  /// - Parameter limit: the maximum size of the job in bytes.
  package init(limit: Int = 1 << 30) {
    self.limit = limit
  }

  /// Adds the next chunk. Returns the job after the commit, and `nil` before.
  package mutating func addChunk(_ chunk: Reeve_V1_SubmitChunk) throws(WireError) -> JobSpec? {
    guard !isOver else { throw WireError("", "chunk after the end of the job") }
    do throws(WireError) {
      switch chunk.part {
      case .head(let head): try begin(head)
      case .tasks(let columns): try extend(columns)
      case .commit(let commit): return try complete(commit)
      case nil: throw WireError("", "the chunk is empty, or unknown to this version")
      }
      return nil
    } catch {
      spec = nil
      isOver = true
      throw error
    }
  }

  private mutating func begin(_ head: Reeve_V1_JobSpec) throws(WireError) {
    guard case nil = spec else { throw WireError("head", "duplicate head of the job") }
    try grow(by: head.footprint)
    spec = try part("head") { () throws(WireError) in try JobSpec(first: head) }
  }

  private mutating func extend(_ columns: Reeve_V1_TaskColumns) throws(WireError) {
    guard case .some = spec else { throw WireError("tasks", "sent before the head of the job") }
    try grow(by: columns.footprint)
    // Appends in place. Otherwise each chunk would copy all previous ones, which takes quadratic time.
    do { try spec?.append(wire: columns) } catch { throw error.inside("tasks") }
  }

  private mutating func complete(_ commit: Reeve_V1_SubmitCommit) throws(WireError) -> JobSpec {
    guard let job = spec else { throw WireError("commit", "sent before the head of the job") }
    guard commit.tasks == UInt64(job.entryCount) else {
      throw WireError("commit.tasks", "says \(commit.tasks) tasks, but \(job.entryCount) were sent")
    }
    try part("tasks") { () throws(WireError) in try job.checkDependencies() }
    spec = nil
    isOver = true
    return job
  }

  private mutating func grow(by bytes: Int) throws(WireError) {
    // This can't overflow, because messages are shorter than 2 GiB.
    size += bytes
    guard size <= limit else { throw WireError("", "the job is larger than \(limit) bytes") }
  }
}

extension Reeve_V1_JobSpec {
  /// The approximate size of the head in bytes. Each entry counts 64 bytes in addition to its text.
  fileprivate var footprint: Int {
    func length(_ variables: [Reeve_V1_Variable]) -> Int {
      variables.reduce(0) { $0 + $1.name.utf8.count + $1.value.utf8.count + 64 }
    }
    let templates = templates.reduce(0) { sum, template in
      sum + template.command.reduce(64) { $0 + $1.utf8.count + 64 } + length(template.environment)
    }
    return templates + length(labels) + tasks.footprint
  }
}
