import HTTPTypes
import ReeveCore
import ReeveModel
import ReeveOutput
import ReeveRuntime

extension Routes {
  /// Number of jobs to search at a time.
  private static let jobsMax = 1_000

  var taskEndpoints: [Endpoint] {
    [
      Endpoint(
        method: .get,
        path: "tasks",
        action: .view,
        summary: "List the tasks of all jobs in submission order.",
        parameters: [
          .state, Self.reason,
          Endpoint.Parameter(
            name: "node",
            schema: .text,
            summary: "Filter by the node of the current attempt."
          ),
          .user, .label, .text, .limit, .after,
        ],
        answer: .page(of: .example(TaskRow.example.fields))
      ) { try await tasks($0, of: "") },
      Endpoint(
        method: .get,
        path: "jobs/{job}/tasks",
        action: .view,
        summary: "List the tasks of a job.",
        parameters: [
          .state, Self.reason, .label, .text,
          Endpoint.Parameter(
            name: "from",
            schema: .integer(0...Int.max >> 11),
            summary: "Start at this position, counted from 0, instead of `after`."
          ), .limit, .after,
        ],
        answer: .page(of: .example(TaskRow.example.fields))
      ) { try await tasks($0, of: $0.part("job")) },
      Endpoint(
        method: .get,
        path: "jobs/{job}/tasks/{task}",
        action: .view,
        summary: "Get a task with its attempts and its current usage.",
        answer: .example(TaskRow.detailedExample.fields)
      ) { asked in
        let filter = Query.TaskFilter(what: try asked.selector, limit: 1, details: true)
        guard case .tasks(let tasks, _) = try await asked.answer(.tasks(filter)), let task = tasks.first
        else {
          throw UnexpectedAnswer()
        }
        return Content(TaskRow(task).fields)
      },
      Endpoint(
        method: .get,
        path: "jobs/{job}/tasks/{task}/explain",
        action: .view,
        summary: "Explain the state of a task.",
        answer: .example(ExplanationSheet.example.fields)
      ) { asked in
        guard case .explained(let explanation) = try await asked.answer(.explain(asked.selector)) else {
          throw UnexpectedAnswer()
        }
        return Content(ExplanationSheet(explanation).fields)
      },
      Endpoint(
        method: .get,
        path: "queue",
        action: .view,
        summary: "List queued tasks in scheduling order.",
        parameters: [.limit],
        answer: .page(of: .example(TaskRow.example.fields))
      ) { asked in
        guard case .tasks(let tasks, _) = try await asked.answer(.queue(limit: asked.limit())) else {
          throw UnexpectedAnswer()
        }
        return Content.page(tasks.map { TaskRow($0) })
      },
    ]
  }

  private static let reason = Endpoint.Parameter(
    name: "reason",
    schema: .words(FailureReason.allCases.filter { $0 != .none }.map(\.code)),
    summary: "Filter by the reason of a failure or retry."
  )

  private func tasks(_ asked: RequestParameters, of job: String) async throws -> Content {
    let what = TaskSelector(
      job: job,
      state: asked.text("state"),
      label: try asked.label(),
      user: asked.text("user")
    )
    try what.validate()
    let limit = try asked.limit()
    let after = try await cursor(asked, of: job)
    let reason = try asked.text("reason").map { word throws(Refusal) in
      guard let reason = FailureReason(code: word) else {
        throw Refusal(
          .invalid,
          field: "reason",
          "unknown failure reason \(word.quoted)",
          hint: "see /api/v1/openapi.json for all reasons"
        )
      }
      return reason
    }
    if let text = asked.text("text") {
      if !job.isEmpty { _ = try await parts(asked) }
      let node = asked.text("node")
      let search = TextSearch(text, what, by: asked.cluster.caller)
      return try await tasks(asked, of: job, with: search, after: after, limit: limit) { view in
        reason.map { $0 == view.reason } ?? true
          && (node.map { $0 == view.node && view.state.hasAttempt } ?? true)
      }
    }
    var filter = Query.TaskFilter(what: what, node: asked.text("node"), after: after, limit: limit)
    var found: [TaskView] = []
    // Filters by reason after each query, because the query can't. A page may therefore need several queries.
    repeat {
      guard case .tasks(let tasks, let next) = try await asked.answer(.tasks(filter)) else {
        throw UnexpectedAnswer()
      }
      let wanted = tasks.filter { task in reason.map { $0 == task.reason } ?? true }
      if found.count + wanted.count > limit {
        found += wanted.prefix(limit - found.count)
        return .page(found.map { TaskRow($0) }, next: found.last?.number.rawValue ?? 0)
      }
      found += wanted
      filter.after = next
    } while filter.after != 0 && found.count < limit
    return .page(found.map { TaskRow($0) }, next: filter.after)
  }

  private func tasks(
    _ asked: RequestParameters,
    of job: String,
    with search: TextSearch,
    after: UInt64,
    limit: Int,
    where isWanted: (TaskView) -> Bool
  ) async throws -> Content {
    var (last, found) = (after, [TaskView]())
    while found.count < limit {
      let copies =
        job.isEmpty
        ? await asked.cluster.copies(.after(TaskNumber(last), limit: Self.jobsMax))
        : await asked.cluster.copies(.job(JobID(job)))
      // The search takes long. A separate thread does it, because the pool for Swift tasks has few.
      let numbers = await onThread { [last] in
        copies.reduce(into: [TaskNumber]()) { found, copy in
          guard found.count < limit else { return }
          found += search.tasks(of: copy, after: last, limit: limit - found.count)
        }
      }
      for view in await asked.cluster.views(of: numbers) where isWanted(view) {
        found.append(view)
        if found.count == limit { break }
      }
      // The page is full. Other matches may follow it, also among `numbers`.
      if found.count == limit { break }
      if numbers.count == limit {
        last = numbers[limit - 1].rawValue
      } else if job.isEmpty, let copy = copies.last {
        last = copy.firstTask.rawValue + UInt64(copy.layout.count) - 1
      } else {
        return .page(found.map { TaskRow($0) })
      }
    }
    return .page(found.map { TaskRow($0) }, next: found.last?.number.rawValue ?? 0)
  }

  /// Returns the cursor of the first task on the page, from `after` or `from`.
  private func cursor(_ asked: RequestParameters, of job: String) async throws -> UInt64 {
    guard !job.isEmpty, var index = try asked.number("from", in: 0...Int.max >> 11) else {
      return try asked.cursor()
    }
    for part in try await parts(asked) {
      if index < part.layout.count { return part.firstTask.rawValue + UInt64(index) - 1 }
      index -= part.layout.count
    }
    throw Refusal(.invalid, field: "from", "the job has no task at this position")
  }
}
