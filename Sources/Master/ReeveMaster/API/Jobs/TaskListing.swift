import ReeveAPI
import ReeveCore
import ReeveGateway
import ReeveModel
import ReeveRuntime
import SwiftProtobuf

/// Answers `ListTasks` and `StreamTasks`.
struct TaskListing: Sendable {
  /// Details come from the disk and from nodes, so their pages are smaller.
  private static let detailedMax = 500

  private let call: UserCall
  private let scan: TaskScan
  private let order: ListOrder
  private let size: Int
  private let hasDetails: Bool
  private let hasSettings: Bool
  private let tokens: PageTokens
  private let jobID: String
  private let startPosition: Int

  /// Validates the request, except for its page token.
  init(_ request: Reeve_Api_V1_ListTasksRequest, for call: UserCall) throws {
    self.call = call
    scan = try TaskScan(request, for: call)
    order = try ListOrder.parse(
      request.orderBy,
      among: [.created, .started, .ended, .runTime, .cpuTime, .peakMemory, .state],
      standard: TaskScan.naturalOrder
    )
    jobID = request.jobID
    startPosition = Int(try Refusal.check(request.startPosition, in: 0...Int32.max, field: "start_position"))
    if startPosition > 0 {
      guard !request.jobID.isEmpty else {
        throw Refusal.missing("job_id", hint: "set it, or leave start_position out")
      }
      guard order == TaskScan.naturalOrder else {
        throw Refusal.mutuallyExclusive("start_position", and: "order_by")
      }
    }
    hasDetails = request.includeDetails
    hasSettings = request.includeSettings
    size = min(try ListLimits.pageSize(request.pageSize), hasDetails ? Self.detailedMax : .max)
    var filters = request
    filters.pageSize = 0
    filters.pageToken = ""
    filters.includeDetails = false
    filters.includeSettings = false
    tokens = PageTokens(
      listing: try "tasks".utf8 + (filters.serializedBytes() as [UInt8]),
      cluster: call.runtime.cluster
    )
  }

  func response(for token: String) async throws(Refusal) -> Reeve_Api_V1_ListTasksResponse {
    let now = BootClock().now().wall
    var start = try tokens.position(of: token, at: now)
    if start == nil, startPosition > 0 {
      start = try await positionBeforeStart()
      if start == nil { return Reeve_Api_V1_ListTasksResponse() }
    }
    let (views, end) = try await scan.page(after: start, size: size, in: order)
    let pageViews = try await call.firstPage(of: views, withDetails: hasDetails, withSettings: hasSettings)
    let next = pageViews.count < views.count ? scan.position(of: views[pageViews.count - 1], in: order) : end
    var response = Reeve_Api_V1_ListTasksResponse()
    // A task can change before its details are read.
    response.tasks = (hasDetails ? pageViews.filter(scan.matches) : pageViews).map {
      Reeve_Api_V1_Task($0, withSettings: hasSettings)
    }
    response.nextPageToken = next.map { tokens.token(for: $0, at: now) } ?? ""
    return response
  }

  /// `nil`: the job has no task at `startPosition`.
  private func positionBeforeStart() async throws(Refusal) -> ListPosition? {
    var filter = PartFilter()
    filter.firstPosition = startPosition
    filter.limit = 1
    guard let part = await call.cluster.copies(.parts(try await call.job(jobID).reference, filter)).first
    else {
      return nil
    }
    return ListPosition(number: part.firstTask.rawValue + UInt64(max(0, startPosition - part.position)) - 1)
  }
}

extension UserCall {
  /// Returns tasks with consecutive numbers. `job` is that of the first one.
  func details(from first: TaskNumber, of job: JobID, limit: Int) async throws(Refusal) -> [TaskView] {
    // A query without a job can span many jobs, but it skips archived ones.
    for selector in [TaskSelector(job: ""), TaskSelector(job: job)] {
      let filter = Query.TaskFilter(
        selector: selector,
        after: first.rawValue - 1,
        limit: limit,
        details: true
      )
      let views = try await tasks(filter).views
      let count = zip(views, first.rawValue...).prefix { $0.number.rawValue == $1 }.count
      if count > 0 { return Array(views.prefix(count)) }
    }
    return []
  }

  /// Returns as many of the first tasks as fit into one response, but at least one.
  func firstPage(of views: [TaskView], withDetails: Bool, withSettings: Bool = false) async throws(Refusal)
    -> [TaskView]
  {
    guard withDetails else {
      let count = ListLimits.fittingCount(of: views) {
        $0.messageBytesMax + (withSettings ? $0.settingsBytesMax : 0)
      }
      return count == views.count ? views : Array(views.prefix(count))
    }
    var page = [TaskView]()
    var bytes = 0
    while page.count < views.count {
      // One query reads all tasks with consecutive numbers.
      let laterViews = views[page.count...]
      let first = views[page.count].number.rawValue
      let count = zip(laterViews, first...).prefix { $0.number.rawValue == $1 }.count
      let matchingTasks = try await details(from: TaskNumber(first), of: views[page.count].job, limit: count)
      guard !matchingTasks.isEmpty else { throw .unexpectedAnswer }
      for view in matchingTasks {
        bytes += view.messageBytesMax
        if bytes > ListLimits.pageBytesMax, !page.isEmpty { return page }
        page.append(view)
      }
    }
    return page
  }
}
