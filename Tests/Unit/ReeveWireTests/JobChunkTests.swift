import ReeveModel
import ReeveTestSupport
import ReeveWire
import SwiftProtobuf
import Testing

@Suite("Wire: jobs in chunks")
struct JobChunkTests {
  @Test(.slow, arguments: 1...40 as ClosedRange<UInt64>)
  func `no chunk of tasks exceeds the limit, and together they give the same job`(_ seed: UInt64) throws {
    var random = RandomValues(seed: seed)
    let spec = random.jobSpec(tasks: 0...2_000)
    let limit = random.one(of: [700, 1_024, 10_000, 1 << 20])
    let chunks = spec.chunks(limit: limit)
    for chunk in chunks.dropFirst().dropLast() {
      let bytes: [UInt8] = try chunk.serializedBytes()
      #expect(bytes.count <= limit)
    }
    #expect(try stage(chunks) == spec)
  }

  @Test(.slow) func `chunks are filled nearly to the limit`() throws {
    var random = RandomValues(seed: 7)
    let spec = random.jobSpec(tasks: 20_000...20_000)
    let whole: [UInt8] = try Reeve_V1_JobSpec(spec).serializedBytes()
    let chunks = spec.chunks(limit: 64 << 10)
    #expect(chunks.count - 2 <= whole.count * 2 / (64 << 10) + 1)
  }

  @Test func `a task longer than the limit gets its own chunk`() throws {
    var spec = JobSpec(id: JobID("long"))
    spec.templates = [TaskTemplate(command: ["true"])]
    for length in [1, 5_000, 1] {
      spec.append(
        name: "t",
        template: 0,
        arguments: [String(repeating: "x", count: length)],
        after: [UInt32]()
      )
    }
    let chunks = spec.chunks(limit: 1_000)
    #expect(chunks.count == 5)
    #expect(try stage(chunks) == spec)
  }

  @Test func `the head can contain tasks`() throws {
    var random = RandomValues(seed: 3, isFull: true)
    let spec = random.jobSpec()
    let head = Reeve_V1_SubmitChunk.with { $0.head = Reeve_V1_JobSpec(spec) }
    let commit = Reeve_V1_SubmitChunk.with { $0.commit.tasks = UInt64(spec.entryCount) }
    #expect(try stage([head, commit]) == spec)
  }

  @Test func `a stream with missing tasks is refused`() {
    for lacking in 1...3 {
      var chunks = sample
      chunks.remove(at: lacking)
      #expect(throws: WireError.self) { try stage(chunks) }
    }
  }

  @Test func `a stream without its commit gives no job`() throws {
    #expect(try stage(sample.dropLast()) == nil)
  }

  @Test func `chunks in the wrong order are refused`() {
    let chunks = sample
    #expect(refusal([chunks[1]]) == "tasks: sent before the head of the job")
    #expect(refusal([chunks[chunks.count - 1]]) == "commit: sent before the head of the job")
    #expect(refusal([chunks[0], chunks[0]]) == "head: duplicate head of the job")
    #expect(refusal(chunks + [chunks[1]]) == "chunk after the end of the job")
    #expect(refusal([Reeve_V1_SubmitChunk()]) == "the chunk is empty, or unknown to this version")
  }

  @Test func `no chunk is accepted after a refusal`() throws {
    var staging = JobStaging()
    _ = try staging.addChunk(sample[0])
    #expect(throws: WireError.self) { _ = try staging.addChunk(Reeve_V1_SubmitChunk()) }
    #expect(throws: WireError.self) { _ = try staging.addChunk(sample[1]) }
  }

  @Test func `a job that exceeds the limit is refused before it is complete`() {
    var staging = JobStaging(limit: 10_000)
    let error = #expect(throws: WireError.self) { for chunk in sample { _ = try staging.addChunk(chunk) } }
    #expect(error?.message == "the job is larger than 10000 bytes")
  }

  @Test func `a dependency on a missing task is refused at the commit`() {
    let head = Reeve_V1_SubmitChunk.with {
      $0.head.templates = [Reeve_V1_TaskTemplate(TaskTemplate(command: ["true"]))]
    }
    let tasks = Reeve_V1_SubmitChunk.with {
      $0.tasks.names.ends = [0]
      $0.tasks.templates = [0]
      $0.tasks.arguments.ends = [0]
      $0.tasks.dependencyEnds = [1]
      $0.tasks.dependencies = [1]
    }
    let commit = Reeve_V1_SubmitChunk.with { $0.commit.tasks = 1 }
    #expect(refusal([head, tasks, commit]) == "tasks.dependencies: index 1 is out of range for 1 entries")
  }

  @Test(.slow, arguments: 1...300 as ClosedRange<UInt64>)
  func `damaged chunks are refused or read`(_ seed: UInt64) throws {
    var random = RandomValues(seed: seed)
    var staging = JobStaging()
    for chunk in sample {
      var bytes: [UInt8] = try chunk.serializedBytes()
      if random.count(0...3) == 0 { bytes = random.mutation(of: bytes) }
      guard let chunk = try? Reeve_V1_SubmitChunk(serializedBytes: bytes) else { continue }
      _ = try? staging.addChunk(chunk)
    }
  }

  private let sample: [Reeve_V1_SubmitChunk] = {
    var random = RandomValues(seed: 5)
    return random.jobSpec(tasks: 500...500).chunks(limit: 5_000)
  }()

  private func stage(_ chunks: some Sequence<Reeve_V1_SubmitChunk>) throws -> JobSpec? {
    var staging = JobStaging()
    var job: JobSpec?
    for chunk in chunks {
      // Encodes and decodes each chunk, as a stream does.
      let bytes: [UInt8] = try chunk.serializedBytes()
      job = try staging.addChunk(Reeve_V1_SubmitChunk(serializedBytes: bytes))
    }
    return job
  }

  private func refusal(_ chunks: [Reeve_V1_SubmitChunk]) -> String? {
    let error = #expect(throws: WireError.self) { try stage(chunks) }
    return error?.message
  }
}
