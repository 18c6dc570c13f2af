import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveFramework
import ReeveModel
import ReeveOutput
import SwiftProtobuf
import Synchronization

/// The clients of a site: users with their own logins, frameworks, and programs that query.
struct SiteLoad: Sendable {
  let site: SiteWorkload
  private let cluster: BenchCluster
  private var users: [(client: ClusterClient, jobs: [(arrival: TimeSpan, job: JobSpec)])] = []
  private var askers: [ClusterClient] = []

  /// Sets the policy and the limits, and connects all users.
  init(_ site: SiteWorkload, jobs: [(arrival: TimeSpan, job: JobSpec)], on cluster: BenchCluster) async throws
  {
    self.site = site
    self.cluster = cluster
    _ = try cluster.command(["policy", "set", "--preempt"])
    _ = try cluster.command(["users", "set", "--default", "--max-priority", "\(SiteWorkload.urgentPriority)"])
    for (name, weight, cpus) in site.roles {
      _ = try cluster.command(["roles", "set", name, "--weight", "\(weight)", "--limit", "cpus=\(cpus)"])
    }
    let jobsByUser = Dictionary(grouping: jobs) { $0.job.user }
    for (name, role, cpus) in site.users {
      let request = Reeve_Api_V1_UpdateUserRequest.with {
        $0.user = name
        $0.limits.roles = [role]
        $0.limits.resources.cpus = Double(cpus)
      }
      _ = try await cluster.client.change { try await $0.cluster.updateUser(request, options: $0.options) }
      users.append((try await cluster.connect(as: name), jobsByUser[name] ?? []))
    }
    for i in 0..<ClientLoad.askers { askers.append(try await cluster.connect(as: "asker-\(i)")) }
  }

  func close() { for user in users { user.client.close() } }

  /// Runs the load for some time. `nil`: until all tasks have ended.
  func run(_ scenario: String, for time: Duration?) async throws -> [Figure] {
    let start = ContinuousClock.now
    return try await withThrowingTaskGroup(of: (name: String, times: [Double]).self) { queries in
      for client in askers {
        queries.addTask(priority: .high) { ("status", try await ClientLoad.ask(cluster, with: client)) }
      }
      queries.addTask { ("list", try await list()) }
      try await withThrowingDiscardingTaskGroup { group in
        for user in users.indices { group.addTask { try await submitJobs(of: user, since: start) } }
        for (id, role, tasks) in site.frameworks {
          group.addTask { try await runFramework(id, role: role, tasks: tasks, for: time) }
        }
      }
      var figures: [Figure] = []
      if let time {
        try await Task.sleep(until: start + time)
      } else {
        try await cluster.waitUntilIdle()
        let rate = Double(site.tasks) / (ContinuousClock.now - start).seconds
        figures = [Figure("\(scenario).tasks_per_second", rate, "tasks/s")]
      }
      queries.cancelAll()
      var times: [String: [Double]] = [:]
      for try await result in queries { times[result.name, default: []] += result.times }
      for name in times.keys.sorted() {
        figures += Figure.percentiles("\(scenario).\(name)", ofMillis: times[name] ?? [])
      }
      return figures
    }
  }

  private func submitJobs(of user: Int, since start: ContinuousClock.Instant) async throws {
    let unsent = Mutex(users[user].jobs[...])
    try await users[user].client.submissions {
      guard let (arrival, job) = unsent.withLock({ $0.popFirst() }) else { return nil }
      if arrival > .zero { try? await Task.sleep(until: start + .seconds(arrival.seconds)) }
      return job
    } onAnswer: {
      cluster.observations.recordAnswer(try $0.get())
    }
  }

  /// Lists all nodes and 1,000 jobs once per second, until this is cancelled.
  /// - Returns: the times of both answers together, in milliseconds.
  private func list() async throws -> [Double] {
    var times: [Double] = []
    while !Task.isCancelled {
      let start = ContinuousClock.now
      do {
        _ = try await (cluster.client.nodes(), cluster.client.jobs(.init(), limit: 1_000))
      } catch is CancellationError { break }
      times.append((ContinuousClock.now - start).milliseconds)
      try? await Task.sleep(until: start + .seconds(1))
    }
    return times
  }

  /// Runs a framework until its tasks have ended, or until the time is over.
  private func runFramework(_ id: String, role: String, tasks: Int, for time: Duration?) async throws {
    var options = FrameworkOptions(id: id)
    options.role = role
    options.environment = cluster.variables
    try await Framework.with(options) { framework in
      try await withThrowingTaskGroup(of: Void.self) { group in
        group.addTask { try await launch(tasks, in: framework) }
        group.addTask {
          var ended = Set<String>()
          for await updates in framework.updates {
            ended.formUnion(updates.filter(\.hasEnded).map(\.taskID))
            if ended.count == tasks { break }
          }
        }
        if let time { group.addTask { try await Task.sleep(for: time) } }
        try await group.next()
        group.cancelAll()
      }
      try await framework.tearDown()
    }
  }

  /// Fills all offers, until this is cancelled.
  private func launch(_ count: Int, in framework: Framework) async throws {
    let needs = SiteWorkload.frameworkTask.resources
    let slice = ReeveFramework.Resources(cpus: Double(needs.cpuMillis) / 1_000, memoryBytes: needs.memory)
    try await framework.demand([Demand(resources: slice, count: count)])
    try await withThrowingDiscardingTaskGroup { group in
      for await offers in framework.offers {
        for offer in offers {
          let tasks = (0..<offer.count).map {
            TaskSpec(id: "t\(offer.offerID)-\($0)", command: ["true"], resources: slice)
          }
          group.addTask {
            do { try await framework.accept([offer], tasks) } catch let error as ClusterError {
              // The slices of a rescinded offer stay in the demand.
              if error.code != "conflict" { throw error }
            }
          }
        }
      }
    }
  }
}
