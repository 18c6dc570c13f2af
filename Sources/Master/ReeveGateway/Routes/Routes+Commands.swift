import HTTPTypes
import ReeveModel
import ReeveOutput

extension Routes {
  var orderEndpoints: [Endpoint] {
    let ofTasks = [
      ("cancel", OperatorCommand.cancel, "Cancel"),
      ("hold", .hold, "Hold"),
      ("release", .release, "Release"),
      ("retry", .retry(alsoCancelled: false), "Retry"),
    ].flatMap { word, order, summary in
      [
        command("jobs/{job}/\(word)", order.action, "\(summary) the tasks of a job.") {
          (order, [try $0.selector])
        },
        command("jobs/{job}/tasks/{task}/\(word)", order.action, "\(summary) a task.") {
          (order, [try $0.selector])
        },
      ]
    }
    return ofTasks + [
      command(
        "nodes/{node}/drain",
        .manageCluster,
        "Stop placing tasks on a node.",
        [
          Endpoint.Parameter(
            name: "within",
            schema: .text,
            summary: "Stop and requeue the remaining tasks after this time, such as `10m`."
          )
        ]
      ) { asked in
        let span = try asked.text("within").map { text throws(Refusal) in
          try Quantity.duration(text, field: "within")
        }
        return (.drain([try asked.part("node")], within: span), [])
      },
      command("nodes/{node}/resume", .manageCluster, "Put a node back into service.") {
        (.resume([try $0.part("node")]), [])
      },
      Endpoint(
        method: .post,
        path: "policy",
        action: .manageCluster,
        summary: "Set the scheduling policy. Omitted settings are reset.",
        parameters: Self.policyParameters,
        answer: .example(PolicySheet(PolicySetting()).fields)
      ) { asked in
        _ = try await asked.cluster.order(.policy(try Self.setting(asked)), [])
        return try await policy(asked)
      },
    ]
  }

  private func command(
    _ path: String,
    _ action: AccessAction,
    _ summary: String,
    _ parameters: [Endpoint.Parameter] = [],
    order: @escaping @Sendable (RequestParameters) throws -> (OperatorCommand, [TaskSelector])
  ) -> Endpoint {
    Endpoint(
      method: .post,
      path: path,
      action: action,
      summary: summary,
      parameters: parameters,
      answer: .example([Field("tasks", .integer(0))]),
      refusals: [.conflict]
    ) { asked in
      let (order, what) = try order(asked)
      return Content([Field("tasks", .integer(try await asked.cluster.order(order, what)))])
    }
  }

  private static let policyParameters = [
    Endpoint.Parameter(
      name: "order",
      schema: .words(QueueOrder.allCases.map(\.word)),
      summary: "Order of the queue."
    ),
    Endpoint.Parameter(
      name: "backfill",
      schema: .flag,
      summary: "Reserve resources for the first task that doesn't fit."
    ),
    Endpoint.Parameter(
      name: "reservations",
      schema: .integer(PolicySetting.reservationLimits),
      summary: "Most nodes that backfill reserves at a time (default: no limit)."
    ),
    Endpoint.Parameter(
      name: "preempt",
      schema: .flag,
      summary: "Preempt tasks with a lower priority."
    ),
    Endpoint.Parameter(
      name: "placement",
      schema: .words(PlacementRule.allCases.map(\.word)),
      summary: "Rule for choosing nodes."
    ),
  ]

  private static func setting(_ asked: RequestParameters) throws(Refusal) -> PolicySetting {
    guard let word = asked.text("order") else {
      throw Refusal(
        .invalid,
        field: "order",
        "the queue order is missing",
        hint: "use one of: \(QueueOrder.words)"
      )
    }
    guard let order = QueueOrder(word: word) else {
      throw Refusal(
        .invalid,
        field: "order",
        "unknown queue order \(word.quoted)",
        hint: "use one of: \(QueueOrder.words)"
      )
    }
    var setting = PolicySetting(
      order,
      backfills: try asked.flag("backfill"),
      reservationsMax: try asked.number("reservations", in: PolicySetting.reservationLimits),
      preempts: try asked.flag("preempt")
    )
    if let word = asked.text("placement") {
      guard let rule = PlacementRule(word: word) else {
        throw Refusal(
          .invalid,
          field: "placement",
          "unknown placement rule \(word.quoted)",
          hint: "use pack or spread"
        )
      }
      setting.placement = rule
    }
    return setting
  }
}
