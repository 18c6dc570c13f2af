import ReeveCore
import ReeveGateway
import ReeveModel
import Synchronization

/// A cluster that changes only when a test changes it.
final class QuietCluster: ClusterAPI {
  private struct State {
    var overview = ClusterOverview()
    var asked = 0
  }

  private let state = Mutex(State())

  /// Number of queries so far.
  var asked: Int { state.withLock { $0.asked } }

  func set(running: Int) { state.withLock { $0.overview.tasks[.running] = running } }

  func answer(_ query: Query) async -> Answer {
    state.withLock { state in
      state.asked += 1
      return .overview(state.overview)
    }
  }

  func copies(_ wanted: JobCopy.Selection) async -> [JobCopy] { [] }
  func views(of tasks: [TaskNumber]) async -> [TaskView] { [] }
  func masters() async -> [MasterView] { [] }
  func owners(of jobs: [JobID]) async -> [JobID: [String]] { [:] }
  func execute(_ order: OperatorCommand, _ what: [TaskSelector], by user: String, as id: CommandID?)
    async throws(Refusal) -> Int
  {
    0
  }
  func watch(_ job: JobID, onUpdate: @Sendable (JobProgress) async -> Void) async throws(Refusal) {
    throw Self.refusal
  }
  func follow(_ task: TaskSelector, onUpdate: @Sendable (TaskView) async -> Void) async throws(Refusal) {}

  static var refusal: Refusal { Refusal(.notFound, field: "job", "There is no such job.") }
}
