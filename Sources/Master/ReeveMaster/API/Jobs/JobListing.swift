import ReeveAPI
import ReeveGateway
import ReeveModel
import ReeveOutput
import ReeveRuntime
import SwiftProtobuf

/// A job from the core or the archive.
struct ListedJob: Sendable {
  let number: UInt64
  var message: Reeve_Api_V1_Job
  /// The approximate size of the message.
  let bytes: Int
}

/// Answers `ListJobs` from the core and the archive.
struct JobListing: ListScan {
  static let naturalOrder = ListOrder(key: .created, isDescending: true)
  /// The jobs that the core lists for one batch. This takes it about a millisecond.
  private static let batchSize = 1_000

  private let request: Reeve_Api_V1_ListJobsRequest
  private let call: UserCall
  private var filter = Query.JobFilter()
  private let search: TextSearch
  private let states: Set<String>

  /// Validates the filters.
  init(_ request: Reeve_Api_V1_ListJobsRequest, for call: UserCall) throws(Refusal) {
    self.request = request
    self.call = call
    let label = try TaskTemplate.Variable.label(parsing: request.label)
    try TaskSelector(job: "", label: label, user: request.user).validate()
    states = Set(request.states.map { $0.word ?? "unknown" })
    if request.states.contains(.unspecified) {
      throw .invalidEnum(Reeve_Api_V1_JobState.unspecified, field: "states")
    }
    search = TextSearch(request.text, by: call.caller)
    filter.period = try ListLimits.period(
      since: request.hasSince ? request.since : nil,
      until: request.hasUntil ? request.until : nil
    )
    filter.user = request.user.isEmpty ? nil : request.user
    filter.label = label
    filter.all = !request.recent
    filter.state = states.count == 1 ? request.states.first?.word : nil
    for reason in request.reasons {
      filter.reasons.formUnion(FailureReasons(try FailureReason(reason, field: "reasons")))
    }
  }

  func response() async throws -> Reeve_Api_V1_ListJobsResponse {
    guard request.orderBy != "size desc" else { return try await largestJobs() }
    let order = try ListOrder.parse(request.orderBy, among: [.created, .ended], standard: Self.naturalOrder)
    var filters = request
    filters.pageSize = 0
    filters.pageToken = ""
    let tokens = PageTokens(
      listing: try "jobs".utf8 + (filters.serializedBytes() as [UInt8]),
      cluster: call.runtime.cluster
    )
    let now = BootClock().now().wall
    let start = try tokens.position(of: request.pageToken, at: now)
    let (jobs, end) = try await page(after: start, size: ListLimits.pageSize(request.pageSize), in: order)
    let count = ListLimits.fittingCount(of: jobs) { $0.bytes }
    let next = count < jobs.count ? position(of: jobs[count - 1], in: order) : end
    var response = Reeve_Api_V1_ListJobsResponse()
    response.jobs = await withOwners(jobs.prefix(count).map(\.message))
    response.nextPageToken = next.map { tokens.token(for: $0, at: now) } ?? ""
    if JobArchive.hasJobs(in: states) {
      response.warnings = await onThread { call.runtime.archive.listWarnings }
    }
    return response
  }

  private func largestJobs() async throws -> Reeve_Api_V1_ListJobsResponse {
    let size = min(try ListLimits.pageSize(request.pageSize), Self.batchSize)
    var filter = filter
    filter.isBySize = true
    filter.limit = request.text.isEmpty ? size : Self.batchSize
    guard case .jobs(let jobs, _) = await call.runtime.answer(.jobs(filter)) else {
      throw Refusal.unexpectedAnswer
    }
    let largest = Array(jobs.filter(matches).prefix(size))
    let count = ListLimits.fittingCount(of: largest) { $0.messageBytesMax }
    var response = Reeve_Api_V1_ListJobsResponse()
    response.jobs = await withOwners(largest.prefix(count).map { Reeve_Api_V1_Job($0) })
    return response
  }

  private func matches(_ job: JobProgress) -> Bool {
    (states.isEmpty || states.contains(job.shown)) && search.isIn(job)
  }

  /// Adds the owner to each ID that would mean another job for the caller.
  private func withOwners(_ jobs: [Reeve_Api_V1_Job]) async -> [Reeve_Api_V1_Job] {
    var jobs = jobs
    let names = await call.cluster.shown(jobs.map { JobProgress(id: JobID($0.jobID), user: $0.user) })
    for i in names.indices where names[i].id.owner != nil { jobs[i].jobID = names[i].id.text }
    return jobs
  }

  /// The core comes first, so that a job that moves meanwhile is found in the archive.
  func batch(after cursor: UInt64, limit: Int) async throws(Refusal) -> (items: [ListedJob], next: UInt64?) {
    var filter = filter
    let isExact = request.text.isEmpty && states.count <= 1
    filter.before = cursor
    filter.limit = isExact ? min(limit, Self.batchSize) : Self.batchSize
    guard case .jobs(let current, var next) = await call.runtime.answer(.jobs(filter)) else {
      throw .unexpectedAnswer
    }
    var jobs = current.filter(matches).map {
      ListedJob(number: UInt64($0.number.rawValue), message: Reeve_Api_V1_Job($0), bytes: $0.messageBytesMax)
    }
    filter.limit = limit
    let archived = try await archivedJobs(filter, from: next)
    if let last = archived.last {
      if archived.count == limit { next = last.number }
      let numbers = Set(jobs.map(\.number))
      jobs = jobs.filter { $0.number >= next } + archived.filter { !numbers.contains($0.number) }
      jobs.sort { $0.number > $1.number }
    }
    return (jobs, next > 1 ? next : nil)
  }

  private func archivedJobs(_ filter: Query.JobFilter, from first: UInt64) async throws(Refusal)
    -> [ListedJob]
  {
    let result = await onThread {
      Result { () throws(Refusal) in
        try call.runtime.archive.search(filter, states: states, text: request.text, from: first)
      }
    }
    // Operators need the list of current jobs most when the master's disk fails.
    if request.recent, case .failure = result { return [] }
    var jobs = try result.get()
    for i in jobs.indices where jobs[i].message.hasFilesExpireTime {
      let until = jobs[i].message.endTime.wall.microseconds + call.runtime.keepFinished.microseconds
      jobs[i].message.filesExpireTime = Google_Protobuf_Timestamp(
        WallTime(microseconds: min(until, Limits.bytes))
      )
    }
    return jobs
  }

  func position(of item: ListedJob, in order: ListOrder) -> ListPosition {
    order.position(number: item.number, ended: item.message.endTime.wall)
  }
}
