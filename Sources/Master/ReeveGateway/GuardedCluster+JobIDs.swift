package import ReeveModel

// Translates between the caller's job IDs and references that name one job in the whole cluster.
extension GuardedCluster {
  /// See `Caller.resolve`. Numbers need no look-up.
  func resolve(_ selectors: [TaskSelector]) async throws(Refusal) -> [TaskSelector] {
    let owners = await owners(of: selectors.filter { !JobID($0.job).isAbsolute })
    return try selectors.map { selector throws(Refusal) in try caller.resolve(selector, owners: owners) }
  }

  package func resolve(_ ids: [JobID]) async throws(Refusal) -> [JobID] {
    let selectors: [TaskSelector] = ids.map { TaskSelector(job: $0) }
    return try await resolve(selectors).map { JobID($0.job) }
  }

  func resolve(_ query: Query) async throws(Refusal) -> Query {
    switch query {
    case .jobs(var filter):
      if let id = filter.job { filter.job = try await resolve([id])[0] }
      return .jobs(filter)
    case .tasks(var filter):
      filter.selector = try await resolve([filter.selector])[0]
      return .tasks(filter)
    case .explain(let selector): return .explain(try await resolve([selector])[0])
    case .waitingJobs(let id?, let limit, let onlyStuck):
      return .waitingJobs(try await resolve([id])[0], limit: limit, onlyStuck: onlyStuck)
    default: return query
    }
  }

  /// Adds the owner to each ID that the caller couldn't use alone.
  package func shown(_ jobs: [JobProgress]) async -> [JobProgress] { await shown(jobs, id: \.id) { $0.user } }

  func shown(_ answer: Answer) async -> Answer {
    switch answer {
    case .jobs(let jobs, let next): return .jobs(await shown(jobs), next: next)
    case .tasks(let views, let next): return .tasks(await shown(views, id: \.job) { $0.user }, next: next)
    case .explained(let explanation):
      return .explained(await shown([explanation], id: \.task.job) { $0.task.user }[0])
    case .waitingJobs(let jobs, let omitted):
      return .waitingJobs(await shown(jobs, id: \.job.id) { $0.job.user }, omitted: omitted)
    case .frameworks(let views):
      let named = await shown(views, id: \.info.id) { $0.info.user }
      return .frameworks(await shown(named, id: \.job.id) { $0.info.user })
    default: return answer
    }
  }

  private func shown<Item: Sendable>(
    _ items: [Item],
    id: any WritableKeyPath<Item, JobID> & Sendable,
    user: @Sendable (Item) -> String
  ) async -> [Item] {
    let foreign = items.indices.filter {
      user(items[$0]) != caller.user && !items[$0][keyPath: id].isAbsolute
    }
    let selectors = Set(foreign.map { items[$0][keyPath: id] }).map { TaskSelector(job: $0) }
    let owners = await owners(of: selectors)
    let ambiguous = Set(selectors.filter { (try? caller.resolve($0, owners: owners)) != $0 }.map(\.job))
    var items = items
    for i in foreign where ambiguous.contains(items[i][keyPath: id].text) {
      items[i][keyPath: id] = items[i][keyPath: id].qualified(by: user(items[i]))
    }
    return items
  }

  func owners(of selectors: [TaskSelector]) async -> [JobID: [String]] {
    let ids = Set(selectors.flatMap(\.possibleJobs))
    return ids.isEmpty ? [:] : await cluster.owners(of: Array(ids))
  }
}
