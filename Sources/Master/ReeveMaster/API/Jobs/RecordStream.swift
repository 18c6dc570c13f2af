import ReeveAPI
import ReeveCore
import ReeveGateway
import ReeveModel
import ReeveRuntime
import SwiftProtobuf

/// Answers `StreamRecords`. The core comes first, so that a job that moves meanwhile is found in the archive.
struct RecordStream: Sendable {
  /// The numbers and their ranges of indices. Each page of a job reads all of its ranges.
  private static let numbersMax = 100_000
  private static let namesMax = 1_000

  private let call: UserCall
  private let writer: ResponseWriter<Reeve_Api_V1_StreamRecordsResponse>
  private var query = SpanQuery()

  /// Validates the request.
  init(
    _ request: Reeve_Api_V1_StreamRecordsRequest,
    for call: UserCall,
    to writer: ResponseWriter<Reeve_Api_V1_StreamRecordsResponse>
  ) throws(Refusal) {
    self.call = call
    self.writer = writer
    let numbers = request.numbers.reduce(0) { $0 + 1 + $1.utf8.count { $0 == UInt8(ascii: ",") } }
    let lists = [
      ("numbers", numbers, Self.numbersMax), ("users", request.users.count, Self.namesMax),
      ("names", request.names.count, Self.namesMax),
    ]
    for (field, count, limit) in lists where count > limit {
      throw Refusal(
        .tooLarge,
        field: field,
        "the list has \(count) items, but the limit is \(limit)",
        hint: "make several calls"
      )
    }
    if numbers > 0 { query.keys = try Set(request.numbers).sorted().map(Self.key)[...] }
    query.users = Set(request.users)
    query.names = Set(request.names.map { $0.lowercased() })
    query.hasDetails = request.includeDetails
    if request.hasSince { query.since = try WallTime(request.since, field: "since") }
    if request.hasUntil { query.until = try WallTime(request.until, field: "until") }
  }

  private static func key(_ text: String) throws(Refusal) -> TaskSelector.Indexed {
    var key = TaskSelector.indexed(text) ?? TaskSelector.Indexed(name: text, ranges: [])
    guard let number = UInt64(key.name) else {
      throw Refusal(
        .invalid,
        field: "numbers",
        "invalid number \(text.quoted)",
        hint: "use a form such as 7 or 7.1-3"
      )
    }
    key.name = String(number)
    key.ranges.sort { $0.lowerBound < $1.lowerBound }
    return key
  }

  func run() async throws {
    let listing = try await sendPages(from: query) { current in
      guard case .spans(let page) = await call.runtime.answer(.spans(current)) else {
        throw Refusal.unexpectedAnswer
      }
      return page
    }
    guard let since = query.since else { return }
    try await sendAdditions(missingFrom: listing, keys: query.keys)
    for key in listing.unknownKeys { try await sendArchivedJob(.name(key.name), keys: [key]) }
    if query.keys == nil { try await sendArchivedJobs(since: since, except: Set(listing.listedJobs)) }
  }

  /// - Returns: The jobs and the unknown keys of all pages.
  private func sendPages(from first: SpanQuery, _ page: (SpanQuery) async throws -> SpanPage) async throws
    -> SpanPage
  {
    var listing = SpanPage()
    listing.next = first
    while let current = listing.next {
      try await send {
        let page = try await page(current)
        listing.next = page.next
        listing.listedJobs += page.listedJobs
        listing.partialJobs += page.partialJobs
        listing.unknownKeys += page.unknownKeys
        return try .init(page.spans, history: call.runtime.history)
      }
    }
    return listing
  }

  /// Sends the archived additions of the listed jobs.
  private func sendAdditions(missingFrom listing: SpanPage, keys: ArraySlice<TaskSelector.Indexed>?)
    async throws
  {
    let listedParts = Set(listing.partialJobs.isEmpty ? [] : listing.listedJobs)
    for head in Set(listing.partialJobs).sorted() {
      var filter = PartFilter()
      while true {
        let rows = try await read { [filter] in try $0.jobs(matching: [.additions(filter, of: head)]).jobs }
        guard let last = rows.last?.parts.last else { break }
        filter.after = TaskNumber(last.nextTask.rawValue - 1)
        let unlisted = rows.filter { !listedParts.contains($0.number) }
        guard var additions = unlisted.first else { continue }
        for row in unlisted.dropFirst() { additions.append(row) }
        _ = try await sendSpans(of: additions, keys: keys)
      }
    }
  }

  private func sendSpans(of job: ArchivedJob, keys: ArraySlice<TaskSelector.Indexed>?) async throws
    -> SpanPage
  {
    let spans = ArchivedSpans(job)
    var first = query
    first.keys = keys
    return try await sendPages(from: first, spans.page(for:))
  }

  private func sendArchivedJobs(since: WallTime, except listedJobs: Set<JobNumber>) async throws {
    var next = try await read { try $0.firstJob(endedSince: since) }
    while let first = next {
      var current = query
      var withoutSummary = [JobNumber]()
      current.job = first
      try await send {
        let batch = try await read { [current] in try $0.summaries(for: current) }
        next = batch.next
        var bytes: [UInt8] = []
        for (job, summary) in batch.jobs where !listedJobs.contains(job) {
          if let summary, !query.hasDetails { bytes += summary } else { withoutSummary.append(job) }
        }
        return try Reeve_Api_V1_StreamRecordsResponse(serializedBytes: bytes).records
      }
      for job in withoutSummary { try await sendArchivedJob(.number(job), keys: nil) }
    }
    let warnings = try await read { $0.listWarnings }
    if !warnings.isEmpty { try await writer.writePage { .with { $0.warnings = warnings } } }
  }

  private func sendArchivedJob(_ key: ArchiveKey, keys: ArraySlice<TaskSelector.Indexed>?) async throws {
    // The job stays in memory while the client reads.
    let pass = await call.cluster.admitLargeJob()
    defer { pass?.release() }
    let (jobs, isComplete) = try await read { try $0.jobs(matching: [key]) }
    if jobs.isEmpty, !isComplete, let name = keys?.first?.name {
      throw Refusal(
        .unavailable,
        field: "archive",
        "the leader's archive is incomplete, so it can't tell whether job \(name) exists",
        hint: "try again when a healthy master leads"
      )
    }
    // An addition that has left with its job can still have an older row of its own.
    for job in jobs where !job.isAddition || jobs[0].head != job.head || jobs[0].isAddition {
      try await sendAdditions(missingFrom: sendSpans(of: job, keys: keys), keys: keys)
    }
  }

  private func read<Value: Sendable>(_ body: @escaping @Sendable (JobArchive) throws -> Value) async throws
    -> Value
  {
    try Task.checkCancellation()
    return try await onThread { Result { try body(call.runtime.archive) } }.get()
  }

  /// Sends records without the tasks that ended too early, and without the private data of other users.
  private func send(_ build: () async throws -> [Reeve_Api_V1_JobRecord]) async throws {
    try Task.checkCancellation()
    let caller = call.caller
    let tooEarly = 1..<max(1, query.since?.microseconds ?? 0)
    try await writer.writePage {
      var response = Reeve_Api_V1_StreamRecordsResponse()
      response.records = try await build().compactMap { original in
        var record = original
        if record.tasks.contains(where: { tooEarly.contains($0.endMicros) }) {
          record.tasks.removeAll { tooEarly.contains($0.endMicros) }
        }
        if record.user != caller.user, !JobID(record.jobID).isNumber {
          record.jobID = JobID(record.jobID).qualified(by: record.user).text
        }
        if !caller.may(.readJob, owner: record.user) {
          record.directory = ""
          record.clearDetails()
        }
        let isNamed = query.names.isEmpty || query.names.contains(record.name.lowercased())
        return record.tasks.isEmpty || !isNamed ? nil : record
      }
      return response
    }
  }
}
