package import ReeveModel
import ReeveRuntime
package import SwiftProtobuf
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
  ///
  /// This is a class, because the buffer and the suspended calls of each subscriber would keep room for 20 copies.
  package final class TopicEvent: Sendable {
    /// Increases with each event.
    package let serial: UInt64
    package let content: TopicContent
    package let response: PublicResponse
    let topic: Topic
    fileprivate let time: WallTime

    fileprivate init(
      _ content: TopicContent,
      about topic: Topic,
      serial: UInt64,
      at time: WallTime,
      convert: Convert
    ) {
      self.content = content
      self.topic = topic
      self.serial = serial
      self.time = time
      response = PublicResponse(convert(content, topic, time))
    }
  }

  /// Converts the state of a topic to a message of the public API.
  package typealias Convert = @Sendable (TopicContent, Topic, WallTime) -> any Message

  private struct TopicSource {
    var last: TopicEvent?
    var listeners: [ObjectIdentifier: EventSubscriber] = [:]
    var task: Task<Void, Never>?
  }

  private struct State {
    var sources: [Topic: TopicSource] = [:]
    var serial: UInt64 = 0
  }

  private let convert: Convert
  private let sources: FeedSources
  private let state = Mutex(State())

  package init(_ cluster: any ClusterAPI, convert: @escaping Convert) {
    sources = FeedSources(cluster: cluster)
    self.convert = convert
  }

  /// Subscribes to topics. The first events are their current states.
  package func listen(to topics: Set<Topic>) -> EventSubscriber {
    let listener = EventSubscriber(topics)
    state.withLock { state in
      for topic in topics {
        state.sources[topic, default: TopicSource()].listeners[ObjectIdentifier(listener)] = listener
        if let event = state.sources[topic]?.last { listener.notify(topic, event) }
        guard state.sources[topic]?.task == nil else { continue }
        // All users share the source, so it must not inherit the budget of the first one.
        state.sources[topic]?.task = Task.detached { @concurrent [self] in
          await sources.run(topic) { [self] in publish($0, about: topic) }
        }
      }
    }
    return listener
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

  /// The event with the job ID that a subscriber has requested, and without data that it may not read.
  func adapted(_ event: TopicEvent, about topic: Topic, for caller: Caller) -> TopicEvent {
    var content = event.content
    switch (topic, content) {
    case (.job(let id), .job(var job)) where id.owner != nil:
      job.id = id
      content = .job(job)
    case (.task(let selector), .task(var task))
    where JobID(selector.job).owner != nil || !caller.may(.readJob, owner: task.user):
      task.job = JobID(selector.job)
      if !caller.may(.readJob, owner: task.user) { task.redact() }
      content = .task(task)
    default: if topic == event.topic { return event }
    }
    return TopicEvent(content, about: topic, serial: event.serial, at: event.time, convert: convert)
  }

  private func publish(_ content: TopicContent, about topic: Topic) {
    let time = BootClock().now().wall
    state.withLock { state in
      guard let source = state.sources[topic], source.last?.content != content else { return }
      state.serial += 1
      let event = TopicEvent(content, about: topic, serial: state.serial, at: time, convert: convert)
      state.sources[topic]?.last = event
      for listener in source.listeners.values { listener.notify(topic, event) }
    }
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
      case .job(let job): try job.validateReference(field: "job")
      case .task(let task):
        do throws(Refusal) { try task.validateNamed() } catch {
          throw Refusal(error.code, field: "task", error.message, hint: error.hint)
        }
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
        hint: "request 1 to \(topicsMax) of: the overview, a job, a task"
      )
    }
  }
}

/// Buffers the events of one subscriber, at most one per topic.
package final class EventSubscriber: Sendable {
  private struct State {
    var waiting: [EventHub.Topic: EventHub.TopicEvent] = [:]
    var sleeper: CheckedContinuation<Void, Never>?
    var isWoken = false
  }

  let topics: Set<EventHub.Topic>
  private let state = Mutex(State())

  init(_ topics: Set<EventHub.Topic>) { self.topics = topics }

  fileprivate func notify(_ topic: EventHub.Topic, _ event: EventHub.TopicEvent) {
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
