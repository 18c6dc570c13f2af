import HTTPTypes
import Hummingbird
import NIOCore
import ReeveCore
import ReeveJobFile
import ReeveModel
import ReeveOutput
import ReeveRuntime

extension Routes {
  /// Maximum size of a job file in bytes.
  private static let bodyMax = 64 << 20
  /// Maximum time for sending a job file.
  private static let bodyTime = Duration.seconds(60)
  /// Number of jobs to search at a time.
  private static let copiesMax = 10_000

  var jobEndpoints: [Endpoint] {
    [
      Endpoint(
        method: .get,
        path: "jobs",
        action: .view,
        summary: "List jobs, newest first.",
        parameters: [
          .state, .user, .label, .text,
          Endpoint.Parameter(
            name: "all",
            schema: .flag,
            summary: "Include jobs that ended more than an hour ago."
          ),
          .limit, .after,
        ],
        answer: .page(of: .example(JobRow.example.fields))
      ) { try await jobs($0) },
      Endpoint(
        method: .get,
        path: "jobs/{job}",
        action: .view,
        summary: "Get a job.",
        answer: .example(JobRow.example.fields)
      ) { try await job($0) },
      Endpoint(
        method: .post,
        path: "jobs",
        action: .submit,
        summary: "Submit a job file in YAML or JSON. Submitting the same job again has no effect.",
        parameters: [
          Endpoint.Parameter(
            name: "id",
            schema: .text,
            summary: "Job ID (default: the ID in the file, or the next number)."
          ),
          Endpoint.Parameter(
            name: "key",
            schema: .text,
            summary: "Idempotency key. If you repeat a request with the same key, the job is submitted only "
              + "once."
          ),
          Endpoint.Parameter(
            name: "user",
            schema: .text,
            summary: "Owner of the job. Only your own name is allowed."
          ),
        ],
        body: Endpoint.Body(types: ["application/yaml", "application/json"], schema: .nothing),
        answer: .example(Self.fields(Submission(id: JobID("nightly"), tasks: 1, known: false))),
        status: .created,
        otherStatus: .ok,
        refusals: [.conflict, .contentTooLarge, .unprocessableContent, .unsupportedMediaType]
      ) { try await submit($0) },
    ]
  }

  /// Endpoints for the graphics of a job.
  var pictureEndpoints: [Endpoint] {
    [
      Endpoint(
        method: .get,
        path: "jobs/{job}/graph",
        action: .view,
        summary:
          "Get the dependency graph. Entries are tasks or whole arrays, and `after` has indices into "
          + "the list of entries.",
        answer: .example([Field("entries", .list([])), Field("more", .integer(0))])
      ) { asked in
        let graph = JobGraph(try await parts(asked))
        return Content(graph.fields)
      },
      Endpoint(
        method: .get,
        path: "jobs/{job}/states",
        action: .view,
        summary: "Get one letter for each task, in the order of the job: "
          + TaskState.allCases.map { "`\($0.letter)` \($0.phase)" }.joined(separator: ", ") + ".",
        parameters: [
          Endpoint.Parameter(
            name: "from",
            schema: .integer(0...Int.max >> 11),
            summary: "Position of the first task."
          ),
          Endpoint.Parameter(
            name: "limit",
            schema: .integer(1...1_000_000),
            summary: "Maximum number of tasks."
          ),
          Endpoint.Parameter(
            name: "skipped",
            schema: .flag,
            summary: "Use `k` for tasks whose dependency failed."
          ),
        ],
        answer: .example([
          Field("tasks", .integer(0)), Field("from", .integer(0)), Field("states", .text("")),
        ])
      ) { asked in
        let parts = try await parts(asked)
        let from = try asked.number("from", in: 0...Int.max >> 11) ?? 0
        let limit = try asked.number("limit", in: 1...1_000_000) ?? 1_000_000
        let marksSkipped = try asked.flag("skipped")
        let states = parts.flatMap { $0.letters(marksSkipped: marksSkipped) }.dropFirst(from).prefix(limit)
        return Content([
          Field("tasks", .integer(parts.reduce(0) { $0 + $1.layout.count })), Field("from", .integer(from)),
          Field("states", .text(String(decoding: Array(states), as: UTF8.self))),
        ])
      },
    ]
  }

  /// Returns copies of all parts of a job. There is at least one.
  func parts(_ asked: RequestParameters) async throws -> [JobCopy] {
    let id = JobID(try asked.part("job"))
    let parts = await asked.cluster.copies(.job(id))
    guard !parts.isEmpty else {
      throw Refusal(
        .notFound,
        field: "job",
        "job \(id.text.quoted) not found",
        hint: "list all jobs with `reeve ps --all`"
      )
    }
    return parts
  }

  private func jobs(_ asked: RequestParameters) async throws -> Content {
    let filter = Query.JobFilter(
      user: asked.text("user"),
      state: asked.text("state"),
      label: try asked.label(),
      all: try asked.flag("all"),
      limit: try asked.limit(),
      before: try asked.cursor()
    )
    try Query.jobs(filter).validate()
    if let text = asked.text("text") {
      return try await jobs(filter, with: TextSearch(text, by: asked.cluster.caller), asked)
    }
    guard case .jobs(let jobs, let next) = try await asked.answer(.jobs(filter)) else {
      throw UnexpectedAnswer()
    }
    return .page(jobs.map { JobRow($0) }, next: next)
  }

  private func jobs(_ filter: Query.JobFilter, with search: TextSearch, _ asked: RequestParameters)
    async throws -> Content
  {
    var (cursor, found) = (filter.before, [JobRow]())
    let since = BootClock().now().wall.microseconds - MasterCore.Settings().recent.microseconds
    while true {
      let copies = await asked.cluster.copies(.before(cursor, limit: Self.copiesMax))
      guard let last = copies.last else { return .page(found) }
      let matching = copies.filter { copy in
        copy.head == copy.number && filter.user.map { $0 == copy.user } ?? true
          && filter.label.map { copy.labels.contains($0) } ?? true && search.isIn(copy)
      }.map(\.number)
      for (number, job) in zip(matching, await asked.cluster.jobs(matching)) {
        guard filter.all || job.ended == .none || job.ended.microseconds >= since,
          filter.state.map({ $0 == job.shown }) ?? true
        else { continue }
        found.append(JobRow(job))
        if found.count == filter.limit { return .page(found, next: UInt64(number.rawValue)) }
      }
      cursor = UInt64(last.number.rawValue)
    }
  }

  private func job(_ asked: RequestParameters) async throws -> Content {
    let id = JobID(try asked.part("job"))
    guard
      case .jobs(let jobs, _) = try await asked.answer(.jobs(Query.JobFilter(job: id, all: true, limit: 1))),
      let job = jobs.first
    else { throw UnexpectedAnswer() }
    return Content(JobRow(job).fields)
  }

  private func submit(_ asked: RequestParameters) async throws -> Content {
    // The default of curl.
    let usual = "x-www-form-urlencoded"
    if let type = asked.request.headers[.contentType]?.lowercased(),
      !["json", "yaml", "text/plain", usual].contains(where: { type.contains($0) })
    {
      throw HTTPError(
        .unsupportedMediaType,
        message: "unsupported content type \(type.quoted); send application/yaml or application/json"
      )
    }
    let isSmall = asked.request.headers[.contentLength].flatMap { Int($0) }.map { $0 <= 1 << 20 } ?? false
    let pass = isSmall ? nil : await asked.cluster.admitLargeJob()
    defer { pass?.release() }
    let body = try await readBody(of: asked.request, upTo: Self.bodyMax, within: Self.bodyTime)
    let (id, user) = (asked.text("id").map { JobID($0) }, asked.text("user") ?? "")
    // Parsing a large file takes seconds. A separate thread does it, because the pool for Swift tasks has
    // few.
    var job = try await onThread {
      Result { () throws(Refusal) in try readJobFile(body, id: id, user: user) }
    }.get()
    if let key = asked.text("key") {
      try JobID(key).validate(field: "key")
      job.key = key
    }
    let done = try await asked.cluster.submit(job)
    return Content(Self.fields(done), status: done.known ? .ok : .created)
  }

  private static func fields(_ done: Submission) -> [Field] {
    [
      Field("id", .text(done.id.text)), Field("tasks", .integer(done.tasks)),
      Field("known", .flag(done.known)),
    ]
  }
}

/// Reads the body of a request.
/// - Throws: if it is too long, incomplete or too slow.
func readBody(of request: Request, upTo most: Int, within time: Duration) async throws -> [UInt8] {
  try await withThrowingTaskGroup(of: [UInt8]?.self) { group in
    group.addTask {
      var request = request
      do { return Array(buffer: try await request.collectBody(upTo: most)) } catch is NIOTooManyBytesError {
        throw Refusal(.tooLarge, "the request is larger than \(Amounts.size(Int64(most)))")
      } catch { return nil }
    }
    group.addTask {
      try? await Task.sleep(for: time)
      return nil
    }
    defer { group.cancelAll() }
    guard let body = try await group.next() ?? nil else {
      throw Refusal(
        .invalid,
        "the request was incomplete, or took longer than \(time.components.seconds) s",
        hint: "send it again"
      )
    }
    return body
  }
}

extension TaskState {
  /// Single letters keep the response short, because a job may have a million tasks.
  fileprivate var letter: Character { Character(Unicode.Scalar(Self.letters[Int(rawValue)])) }
  fileprivate static let letters = Array("bqarsfck".utf8)
}

extension JobCopy {
  fileprivate func letters(marksSkipped: Bool) -> [UInt8] {
    var letters = states.letters
    let skipped = TaskState.letters[Int(TaskState.skipped.rawValue)]
    for range in marksSkipped ? dependencyFailures : [] {
      letters.replaceSubrange(range, with: repeatElement(skipped, count: range.count))
    }
    return letters
  }
}

extension TaskStates {
  /// The states of all tasks, with one letter per task.
  fileprivate var letters: [UInt8] {
    var letters: [UInt8] = []
    letters.reserveCapacity(count)
    while letters.count < count {
      let run = run(in: letters.count..<count)
      letters.append(
        contentsOf: repeatElement(TaskState.letters[Int(run.state.rawValue)], count: run.indices.count)
      )
    }
    return letters
  }
}
