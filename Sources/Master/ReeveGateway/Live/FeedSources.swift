import ReeveModel

/// Produces the events of topics, at a limited rate.
struct FeedSources: Sendable {
  let cluster: any ClusterAPI

  /// At most five events per second.
  private static let eventInterval = Duration.milliseconds(200)
  /// The topic is checked again after this time, because an ended job may be retried.
  private static let recheckInterval = Duration.seconds(3)
  /// How often the resource usage of a running task is measured.
  private static let pollInterval = Duration.seconds(2)

  /// Reports the states of a topic until the task is cancelled.
  @concurrent func run(_ topic: EventHub.Topic, tell: @escaping @Sendable (EventHub.TopicContent) -> Void)
    async
  {
    while !Task.isCancelled {
      switch topic {
      case .cluster:
        if case .overview(var overview) = await cluster.answer(.overview) {
          // Without this, the time alone would make each state look new.
          overview.at = .none
          tell(.cluster(overview))
        }
        try? await Task.sleep(for: Self.eventInterval)
      case .job(let job): await run(job, tell)
      case .task(let task): await run(task, tell)
      }
    }
  }

  @concurrent private func run(_ job: JobID, _ publish: @Sendable (EventHub.TopicContent) -> Void) async {
    do throws(Refusal) {
      try await cluster.watch(job) { progress in
        publish(.job(progress))
        try? await Task.sleep(for: Self.eventInterval)
      }
    } catch { publish(.problem(error)) }
    try? await Task.sleep(for: Self.recheckInterval)
  }

  @concurrent private func run(
    _ task: TaskSelector,
    _ publish: @escaping @Sendable (EventHub.TopicContent) -> Void
  )
    async
  {
    // Queries run one after the other. Otherwise an older state could follow a newer one.
    let (changes, changeContinuation) = AsyncStream.makeStream(
      of: Void.self,
      bufferingPolicy: .bufferingNewest(1)
    )
    await withTaskGroup { group in
      group.addTask {
        do throws(Refusal) { try await cluster.follow(task) { _ in changeContinuation.yield() } } catch {
          publish(.problem(error))
        }
        try? await Task.sleep(for: Self.recheckInterval)
      }
      group.addTask {
        while (try? await Task.sleep(for: Self.pollInterval)) != nil { changeContinuation.yield() }
      }
      group.addTask {
        for await _ in changes {
          await publishUsage(at: task, publish)
          try? await Task.sleep(for: Self.eventInterval)
        }
      }
      await group.next()
      group.cancelAll()
    }
  }

  /// Reports a task with its current resource usage.
  @concurrent private func publishUsage(
    at task: TaskSelector,
    _ publish: @Sendable (EventHub.TopicContent) -> Void
  )
    async
  {
    let filter = Query.TaskFilter(selector: task, limit: 1, details: true)
    guard case .tasks(let tasks, _) = await cluster.answer(.tasks(filter)), let view = tasks.first,
      !Task.isCancelled
    else { return }
    publish(.task(view))
  }
}
