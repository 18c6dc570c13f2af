package import NIOCore
package import ReeveModel
import ReeveOutput
import ReeveRuntime
import Synchronization

/// Publishes the state of topics to subscribers while it changes.
///
/// Each event contains the whole state of its topic. Slow or reconnecting subscribers therefore only miss
/// outdated states, and need at most one buffered event per topic. A topic has at most five events per
/// second, however often it changes.
package final class EventHub: Sendable {
  package enum Topic: Hashable, Sendable {
    case cluster
    case job(JobID)
    case task(TaskSelector)
  }

  package enum TopicContent: Equatable, Sendable {
    case cluster(ClusterOverview)
    case job(JobProgress)
    case task(TaskView)
    /// The topic doesn't exist yet.
    case problem(Refusal)
  }

  /// A state of a topic, encoded once for all subscribers.
  package struct TopicEvent: Sendable {
    /// Increases with each event.
    package let serial: UInt64
    package let content: TopicContent
    /// Encoded as a server-sent event.
    package let bytes: ByteBuffer
    private let topic: Topic
    private let id: String
    private let time: WallTime

    fileprivate init(
      _ content: TopicContent,
      about topic: Topic,
      serial: UInt64,
      id: String,
      at time: WallTime
    ) {
      (self.content, self.topic, self.serial, self.id, self.time) = (content, topic, serial, id, time)
      bytes = .event(content.kind, id: id, content.fields(about: topic) + [Field("at", .time(time))])
    }

    var task: TaskView? { if case .task(let task) = content { task } else { nil } }

    /// The event for subscribers that may not read the task's job.
    var redacted: TopicEvent {
      guard var task else { return self }
      task.redact()
      return TopicEvent(.task(task), about: topic, serial: serial, id: id, at: time)
    }
  }

  /// The longest time without data on a connection. Otherwise proxies might close it.
  private static let pulse = Duration.seconds(15)

  private struct TopicSource {
    var last: TopicEvent?
    var listeners: [ObjectIdentifier: EventSubscriber] = [:]
    var task: Task<Void, Never>?
  }

  private struct EventHubState {
    var sources: [Topic: TopicSource] = [:]
    var serial: UInt64 = 0
  }

  /// Distinguishes the event numbers of this master from those of earlier ones.
  let name = String(UInt32.random(in: 0 ... .max), radix: 36)
  private let sources: FeedSources
  private let state = Mutex(EventHubState())

  package init(_ cluster: any ClusterAPI) { sources = FeedSources(cluster: cluster) }

  /// Subscribes to topics. Events up to the number `last` are skipped.
  package func listen(to topics: Set<Topic>, after last: UInt64) -> EventSubscriber {
    let listener = EventSubscriber(topics)
    state.withLock { state in
      for topic in topics {
        state.sources[topic, default: TopicSource()].listeners[ObjectIdentifier(listener)] = listener
        if let event = state.sources[topic]?.last, event.serial > last { listener.tell(topic, event) }
        guard state.sources[topic]?.task == nil else { continue }
        state.sources[topic]?.task = Task { @concurrent [self] in
          await sources.run(topic) { [self] in publish($0, about: topic) }
        }
      }
    }
    return listener
  }

  /// Returns the number in an event ID. 0: the event came from another master.
  package func serial(ofEvent id: String?) -> UInt64 {
    guard let id, id.hasPrefix("\(name)-") else { return 0 }
    return UInt64(id.dropFirst(name.count + 1)) ?? 0
  }

  /// Wakes all subscribers regularly, so that they write to their connections. Runs until the task is
  /// cancelled.
  @concurrent func keepAwake() async {
    while (try? await Task.sleep(for: Self.pulse)) != nil {
      let all = state.withLock { state in
        Dictionary(state.sources.values.flatMap(\.listeners)) { first, _ in first }
      }
      for listener in all.values { listener.wake() }
    }
  }

  package var listenerCount: Int {
    state.withLock { state in Set(state.sources.values.flatMap(\.listeners.keys)).count }
  }

  package func leave(_ listener: EventSubscriber) {
    state.withLock { state in
      for topic in listener.topics {
        state.sources[topic]?.listeners[ObjectIdentifier(listener)] = nil
        guard state.sources[topic]?.listeners.isEmpty == true else { continue }
        state.sources.removeValue(forKey: topic)?.task?.cancel()
      }
    }
  }

  private func publish(_ content: TopicContent, about topic: Topic) {
    let time = BootClock().now().wall
    state.withLock { state in
      guard let source = state.sources[topic], source.last?.content != content else { return }
      state.serial += 1
      let event = TopicEvent(
        content,
        about: topic,
        serial: state.serial,
        id: "\(name)-\(state.serial)",
        at: time
      )
      state.sources[topic]?.last = event
      for listener in source.listeners.values { listener.tell(topic, event) }
    }
  }
}

extension EventHub.TopicContent {
  fileprivate var kind: String {
    switch self {
    case .cluster: "cluster"
    case .job: "job"
    case .task: "task"
    case .problem: "problem"
    }
  }

  fileprivate func fields(about topic: EventHub.Topic) -> [Field] {
    switch self {
    case .cluster(let overview): OverviewSheet(overview).fields
    case .job(let job): JobRow(job).fields
    case .task(let task): TaskRow(task).fields.filter { !Self.lasting.contains($0.name) }
    case .problem(let refusal): refusal.problem.fields + [Field("about", .text(topic.text))]
    }
  }

  /// Fields that are long or don't change with the task's state. Clients request them separately.
  private static let lasting: Set = [
    "command", "env", "after", "history", "stdoutTail", "stderrTail", "labels", "inputs", "outputs",
    "constraints", "value",
  ]
}

extension EventHub.Topic {
  fileprivate var text: String {
    switch self {
    case .cluster: "cluster"
    case .job(let job): job.text
    case .task(let task): task.description
    }
  }
}

/// Buffers the events of one subscriber, at most one per topic.
package final class EventSubscriber: Sendable {
  private struct EventSubscriberState {
    var waiting: [EventHub.Topic: EventHub.TopicEvent] = [:]
    var sleeper: CheckedContinuation<Void, Never>?
    var isWoken = false
  }

  let topics: Set<EventHub.Topic>
  private let state = Mutex(EventSubscriberState())

  init(_ topics: Set<EventHub.Topic>) { self.topics = topics }

  fileprivate func tell(_ topic: EventHub.Topic, _ event: EventHub.TopicEvent) {
    state.withLock { state in
      state.waiting[topic] = event
      return state.sleeper.take()
    }?.resume()
  }

  /// Makes `next` return, even without events.
  package func wake() {
    state.withLock { state in
      state.isWoken = true
      return state.sleeper.take()
    }?.resume()
  }

  /// Waits for events and returns them in order. Supports one reader at a time.
  package func next() async -> [EventHub.TopicEvent] {
    await withTaskCancellationHandler {
      await withCheckedContinuation { continuation in
        let isReady = state.withLock { state in
          guard state.waiting.isEmpty, !state.isWoken, !Task.isCancelled else { return true }
          state.sleeper = continuation
          return false
        }
        if isReady { continuation.resume() }
      }
    } onCancel: {
      wake()
    }
    return state.withLock { state in
      state.isWoken = false
      let events = state.waiting.values.sorted { $0.serial < $1.serial }
      state.waiting.removeAll(keepingCapacity: true)
      return events
    }
  }
}
