import HTTPTypes
import ReeveModel
import ReeveOutput

extension Routes {
  var orderEndpoints: [Endpoint] {
    let ofTasks = [
      ("cancel", OperatorCommand.cancel, "Ends what has not ended"),
      ("hold", .hold, "Keeps what was not started from being so"),
      ("release", .release, "Lets go what is held"),
      ("retry", .retry(alsoCancelled: false), "Has what failed begin anew"),
    ].flatMap { word, order, summary in
      [
        command("jobs/{job}/\(word)", order.action, "\(summary), of a job.") { (order, [try $0.selector]) },
        command("jobs/{job}/tasks/{task}/\(word)", order.action, "\(summary), of a task.") {
          (order, [try $0.selector])
        },
      ]
    }
    return ofTasks + [
      command(
        "nodes/{node}/drain",
        .manageCluster,
        "Nothing more is placed on a node.",
        [
          Endpoint.Parameter(
            name: "within",
            schema: .text,
            summary: "What still runs after that is ended, as `10m`."
          )
        ]
      ) { asked in
        let span = try asked.text("within").map { text throws(Refusal) in
          try Quantity.duration(text, field: "within")
        }
        return (.drain([try asked.part("node")], within: span), [])
      },
      command("nodes/{node}/resume", .manageCluster, "A node is in service again.") {
        (.resume([try $0.part("node")]), [])
      },
      Endpoint(
        method: .post,
        path: "policy",
        action: .manageCluster,
        summary: "Sets what decides who goes next; what is not said is not so any more.",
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
      summary: "Who goes next."
    ),
    Endpoint.Parameter(
      name: "backfill",
      schema: .flag,
      summary: "Keeps room for the first that does not fit."
    ),
    Endpoint.Parameter(
      name: "preempt",
      schema: .flag,
      summary: "Ends tasks of a lower priority for the first."
    ),
    Endpoint.Parameter(
      name: "placement",
      schema: .words(PlacementRule.allCases.map(\.word)),
      summary: "How nodes are chosen."
    ),
  ]

  private static func setting(_ asked: RequestParameters) throws(Refusal) -> PolicySetting {
    guard let word = asked.text("order") else {
      throw Refusal(.invalid, field: "order", "Which order? Use one of: \(QueueOrder.words).")
    }
    guard let order = QueueOrder(word: word) else {
      throw Refusal(.invalid, field: "order", "\(word.quoted) is no order. Use one of: \(QueueOrder.words).")
    }
    var setting = PolicySetting(
      order,
      backfills: try asked.flag("backfill"),
      preempts: try asked.flag("preempt")
    )
    if let word = asked.text("placement") {
      guard let rule = PlacementRule(word: word) else {
        throw Refusal(.invalid, field: "placement", "\(word.quoted) is no rule. Use pack or spread.")
      }
      setting.placement = rule
    }
    return setting
  }
}
