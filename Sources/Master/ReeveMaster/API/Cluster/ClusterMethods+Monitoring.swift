import GRPCCore
import ReeveAPI
import ReeveGateway
import ReeveModel
import ReeveRuntime
import SwiftProtobuf

// The usage history, and the stream of topics.
extension ClusterMethods {
  static func monitoring(_ history: ClusterUsageHistory) -> [PublicMethod] {
    [
      .unary(Method.GetUsageHistory.descriptor, .view) { (_: Reeve_Api_V1_GetUsageHistoryRequest, _) in
        history.message
      },
      .unary(Method.GetUsage.descriptor, .view) { try await getUsage($0, $1) },
      // A typed writer would encode each event again for each subscriber.
      PublicMethod(
        descriptor: Method.WatchTopics.descriptor,
        action: .view,
        requestType: Reeve_Api_V1_WatchTopicsRequest.self,
        handler: .serverStream { try await watchTopics(APISchema.shared.decode($0), $1, $2) }
      ),
    ]
  }

  /// The memory of the tasks that poll a topic, roughly. It also bounds the polls for one user.
  private static var topicBytes: Int { 32 << 10 }

  private static func watchTopics(
    _ request: Reeve_Api_V1_WatchTopicsRequest,
    _ call: UserCall,
    _ send: PublicHandler.Send
  ) async throws {
    var topics = Set(request.jobIds.map { EventHub.Topic.job(JobID($0)) })
    if request.overview { topics.insert(.cluster) }
    for task in request.tasks {
      let parts = task.split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
      topics.insert(.task(TaskSelector(job: parts[0], task: parts.dropFirst().first)))
    }
    do throws(Refusal) { try EventHub.validate(topics) } catch {
      throw error.renaming(["job": "job_ids", "task": "tasks"])
    }
    let heldTopics = ConnectionBudget.current?.hold(topics.count * topicBytes)
    defer { withExtendedLifetime(heldTopics) {} }
    let (listener, names) = try await call.cluster.listen(to: topics)
    defer { call.cluster.leave(listener) }
    while !Task.isCancelled {
      let deliver = try send(await call.cluster.events(for: listener, names: names).map(\.response))
      try await deliver()
    }
  }
}

extension Reeve_Api_V1_WatchTopicsResponse {
  init(_ content: EventHub.TopicContent, about subject: EventHub.Topic, at time: WallTime) {
    self.init()
    eventTime = Google_Protobuf_Timestamp(time)
    var field = ""
    switch subject {
    case .cluster: break
    case .job(let id):
      topic = id.text
      field = "job_ids"
    case .task(let selector):
      topic = selector.description
      field = "tasks"
    }
    switch content {
    case .cluster(var view):
      view.at = time
      overview = Reeve_Api_V1_Overview(view)
    case .job(let progress): job = Reeve_Api_V1_Job(progress)
    case .task(let view): task = Reeve_Api_V1_Task(view)
    case .problem(let refusal):
      error = .with {
        $0.code = refusal.code.rawValue
        $0.field = field
        $0.message = refusal.message
        $0.hint = refusal.hint
      }
    }
  }
}
