import Hummingbird
import NIOCore
package import ReeveModel

extension Routes {
  var eventsEndpoint: Endpoint {
    Endpoint(
      method: .get,
      path: "events",
      action: .view,
      summary:
        "Stream changes as server-sent events `cluster`, `job` and `task`. Each has the whole state, "
        + "and comes at most five times per second.",
      parameters: [
        Endpoint.Parameter(name: "cluster", schema: .flag, summary: "Follow the cluster overview."),
        Endpoint.Parameter(name: "job", schema: .text, summary: "Follow this job.", isRepeated: true),
        Endpoint.Parameter(
          name: "task",
          schema: .text,
          summary: "Follow this task, as JOB/TASK.",
          isRepeated: true
        ),
      ],
      answer: .bytes(type: "text/event-stream")
    ) { asked in
      let topics = try Self.topics(asked)
      return Response.events(asked.request) { writer in
        let listener = asked.cluster.listen(to: topics, afterEvent: asked.request.headers[.lastEventID])
        defer { asked.cluster.leave(listener) }
        // Sent at once, so that the client knows that it is connected.
        try await writer.write(ByteBuffer(string: ":\n\n"))
        while !Task.isCancelled {
          let events = await asked.cluster.events(for: listener)
          try asked.admission.checkLogin()
          try await writer.write(
            contentsOf: events.isEmpty ? [ByteBuffer(string: ":\n\n")] : events.map(\.bytes)
          )
        }
      }
    }
  }

  private static func topics(_ asked: RequestParameters) throws(Refusal) -> Set<EventHub.Topic> {
    var topics: Set<EventHub.Topic> = try asked.flag("cluster") ? [.cluster] : []
    topics.formUnion(asked.texts("job").map { .job(JobID($0)) })
    for task in asked.texts("task") {
      let parts = task.split(separator: "/", maxSplits: 1).map(String.init)
      guard parts.count == 2 else {
        throw Refusal(.invalid, field: "task", "invalid task \(task.quoted)", hint: "use JOB/TASK")
      }
      topics.insert(.task(TaskSelector(job: parts[0], task: parts[1])))
    }
    try EventHub.validate(topics)
    return topics
  }
}

extension EventHub {
  /// The maximum per connection. Clients can open several connections.
  private static let topicsMax = 100

  /// Checks the names and the number of topics.
  package static func validate(_ topics: Set<Topic>) throws(Refusal) {
    for topic in topics {
      switch topic {
      case .cluster: break
      case .job(let job): try job.validate(field: "job")
      case .task(let task):
        try task.validateNamed()
        guard !task.job.isEmpty, task.task != nil else {
          throw Refusal(
            .invalid,
            field: "task",
            "invalid task \(task.description.quoted)",
            hint: "use JOB/TASK"
          )
        }
      }
    }
    guard !topics.isEmpty, topics.count <= topicsMax else {
      throw Refusal(
        .invalid,
        field: "job",
        "invalid number of topics (\(topics.count))",
        hint: "request 1 to \(topicsMax) of: the cluster, a job, a task"
      )
    }
  }
}
