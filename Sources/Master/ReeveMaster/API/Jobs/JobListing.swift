import ReeveAPI
import ReeveCore
import ReeveGateway
import ReeveModel
import ReeveRuntime
import SwiftProtobuf

/// Answers `ListJobs`.
struct JobListing: ListScan {
  static let naturalOrder = ListOrder(key: .created, isDescending: true)
  /// The jobs that the core copies for one batch. This takes it about a millisecond.
  private static let batchSize = 1_000

  private let request: Reeve_Api_V1_ListJobsRequest
  private let call: UserCall
  private let label: TaskTemplate.Variable?
  private let period: Range<WallTime>
  private let search: TextSearch
  private let states: Set<Reeve_Api_V1_JobState>

  /// Validates the filters.
  init(_ request: Reeve_Api_V1_ListJobsRequest, for call: UserCall) throws(Refusal) {
    (self.request, self.call) = (request, call)
    label = try TaskTemplate.Variable.label(parsing: request.label)
    try TaskSelector(job: "", label: label, user: request.user).validate()
    states = Set(request.states)
    if states.contains(.unspecified) {
      throw .invalidEnum(Reeve_Api_V1_JobState.unspecified, field: "states")
    }
    period = try ListLimits.period(
      since: request.hasSince ? request.since : nil,
      until: request.hasUntil ? request.until : nil
    )
    search = TextSearch(request.text, by: call.caller)
  }

  func response() async throws -> Reeve_Api_V1_ListJobsResponse {
    let order = try ListOrder.parse(request.orderBy, among: [.created, .ended], standard: Self.naturalOrder)
    var filters = request
    (filters.pageSize, filters.pageToken) = (0, "")
    let tokens = PageTokens(
      listing: try "jobs".utf8 + (filters.serializedBytes() as [UInt8]),
      cluster: call.runtime.cluster
    )
    let now = BootClock().now().wall
    let start = try tokens.position(of: request.pageToken, at: now)
    let (jobs, end) = try await page(after: start, size: ListLimits.pageSize(request.pageSize), in: order)
    let count = ListLimits.fittingCount(of: jobs) { $0.progress.messageBytesMax }
    let next = count < jobs.count ? position(of: jobs[count - 1], in: order) : end
    var response = Reeve_Api_V1_ListJobsResponse()
    response.jobs = jobs.prefix(count).map { Reeve_Api_V1_Job($0.progress) }
    response.nextPageToken = next.map { tokens.token(for: $0, at: now) } ?? ""
    return response
  }

  func batch(
    after cursor: UInt64,
    limit: Int
  ) async throws(Refusal) -> (items: [(number: JobNumber, progress: JobProgress)], next: UInt64?) {
    // A short list, such as that for `last`, is mostly among the newest jobs.
    let size = cursor == 0 ? min(20 * limit, Self.batchSize) : Self.batchSize
    var cursor = cursor
    // The core skips old jobs much faster than it copies them.
    if request.recent {
      let state = states.count == 1 ? states.first?.word : nil
      let user = request.user.isEmpty ? nil : request.user
      let filter = Query.JobFilter(
        user: user,
        state: state,
        label: label,
        all: false,
        limit: 1,
        before: cursor
      )
      guard case .jobs(let first, let next) = await call.cluster.answer(.jobs(filter)) else {
        throw .unexpectedAnswer
      }
      if first.isEmpty { return ([], next == 0 ? nil : next) }
      // The core's cursor is the number of the job that it found, or 0 for the oldest one.
      cursor = max(1, next) + 1
    }
    let earliestEnd =
      request.recent ? BootClock().now().wall.microseconds - MasterCore.Settings().recent.microseconds : .min
    let copies = await call.cluster.copies(.before(cursor, limit: size))
    let numbers = copies.filter { copy in
      // Additions to open jobs aren't listed.
      copy.head == copy.number && (request.user.isEmpty || request.user == copy.user)
        && (label.map(copy.labels.contains) ?? true) && search.isIn(copy)
    }.map(\.number)
    let progresses = await call.cluster.jobs(numbers)
    let matchingJobs = zip(numbers, progresses).filter { _, job in
      period.contains(job.submitted) && (states.isEmpty || states.contains(Reeve_Api_V1_JobState(job)))
        && (job.ended == .none || job.ended.microseconds >= earliestEnd)
    }
    let last = UInt64(copies.last?.number.rawValue ?? 0)
    let isPastPeriod = progresses.last.map { $0.submitted < period.lowerBound } ?? false
    return (matchingJobs.map { (number: $0, progress: $1) }, last > 1 && !isPastPeriod ? last : nil)
  }

  func position(of item: (number: JobNumber, progress: JobProgress), in order: ListOrder) -> ListPosition {
    order.position(number: UInt64(item.number.rawValue), ended: item.progress.ended)
  }
}
