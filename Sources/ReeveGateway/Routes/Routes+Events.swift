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
        "Server-sent events `cluster`, `job` and `task`, at most five a second each, with the whole state of what has changed.",
      parameters: [
        Endpoint.Parameter(name: "cluster", schema: .flag, summary: "The cluster at one glance."),
        Endpoint.Parameter(name: "job", schema: .text, summary: "A job.", isRepeated: true),
        Endpoint.Parameter(name: "task", schema: .text, summary: "A task, as JOB/TASK.", isRepeated: true),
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
        throw Refusal(.invalid, field: "task", "\(task.quoted) is no task. Write JOB/TASK.")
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
          throw Refusal(.invalid, field: "task", "\(task.description.quoted) is no task. Write JOB/TASK.")
        }
      }
    }
    guard !topics.isEmpty, topics.count <= topicsMax else {
      throw Refusal(
        .invalid,
        field: "job",
        "\(topics.count) topics. Ask for the cluster, a job or a task, \(topicsMax) of them at most."
      )
    }
  }
}
