import ReeveCore
import ReeveGateway
import ReeveModel
import ReeveRuntime

/// Reads copies of a job's parts with tasks.
///
/// The job of a framework can have very many parts, so only one page of them is in memory.
struct PartPages {
  private let job: JobProgress
  private let call: UserCall
  private var filter: PartFilter
  private var nextPosition = 0

  init(of job: JobProgress, _ filter: PartFilter = PartFilter(), call: UserCall) {
    self.job = job
    self.filter = filter
    self.call = call
  }

  /// - Returns: `nil` after the last page.
  /// - Throws: a refusal if the archive should have missing parts, and is incomplete or can't be read.
  mutating func next() async throws(Refusal) -> [JobCopy]? {
    guard nextPosition < job.counts.total else { return nil }
    let page = await call.cluster.copies(.parts(job.reference, filter))
    let positionCount = page.last.map { $0.position + $0.layout.count } ?? job.counts.total
    let hasGaps = page.reduce(nextPosition) { $0 + $1.layout.count } < positionCount
    if hasGaps, await onThread({ [archive = call.runtime.archive] in !archive.isComplete }) {
      throw Refusal.incompleteArchive(for: job)
    }
    filter.after = page.last?.lastTask ?? filter.after
    nextPosition = positionCount
    return page
  }
}
