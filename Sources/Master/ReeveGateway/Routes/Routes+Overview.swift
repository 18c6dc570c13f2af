import HTTPTypes
import ReeveModel
import ReeveOutput

extension Routes {
  var overviewEndpoints: [Endpoint] {
    [
      Endpoint(
        method: .get,
        path: "overview",
        action: .view,
        summary: "Get the cluster overview. Failures are counted since the current leader took over.",
        answer: .example(OverviewSheet(ClusterOverview()).fields)
      ) { asked in
        guard case .overview(let overview) = try await asked.answer(.overview) else {
          throw UnexpectedAnswer()
        }
        return Content(OverviewSheet(overview).fields)
      },
      Endpoint(
        method: .get,
        path: "overview/history",
        action: .view,
        summary:
          "Get the last hour as columns, oldest first. `null` means unknown. `ended` and `failed` "
          + "count each step.",
        answer: .example(ClusterUsageHistory().fields)
      ) { _ in Content(history.fields) },
    ]
  }

  /// Endpoints that return complete lists and have no parameters.
  var clusterEndpoints: [Endpoint] {
    [
      list("nodes", "List nodes with their total and free resources.", .nodes, NodeRow.example),
      Endpoint(
        method: .get,
        path: "nodes/{node}",
        action: .view,
        summary: "Get a node.",
        answer: .example(NodeRow.example.fields)
      ) { asked in
        let name = try asked.part("node")
        guard case .nodes(let nodes) = try await asked.answer(.nodes) else { throw UnexpectedAnswer() }
        guard let node = nodes.first(where: { $0.status.name == name }) else {
          throw Refusal(
            .notFound,
            field: "node",
            "node \(name.quoted) not found",
            hint: "list all nodes with `reeve nodes`"
          )
        }
        return Content(NodeRow(node).fields)
      },
      list("racks", "Racks.", .racks, RackRow.example),
      list(
        "frameworks",
        "List frameworks, with the reason why each gets no more offers.",
        .frameworks,
        FrameworkRow.example
      ),
      list("offers", "List open offers.", .offers, OfferRow.example),
      list("roles", "List roles and their shares.", .roles, RoleRow.example),
      list("users", "List users and their shares.", .users, UserRow.example),
      Endpoint(
        method: .get,
        path: "masters",
        action: .view,
        summary: "List masters, the leader first.",
        answer: .page(of: .example(MasterRow.example.fields))
      ) { asked in Content.page(await asked.cluster.masters().map { MasterRow($0) }) },
      Endpoint(
        method: .get,
        path: "policy",
        action: .view,
        summary: "Get the scheduling policy.",
        answer: .example(PolicySheet(PolicySetting()).fields)
      ) { try await policy($0) },
    ]
  }

  func policy(_ asked: RequestParameters) async throws -> Content {
    guard case .policy(let setting) = try await asked.answer(.policy) else { throw UnexpectedAnswer() }
    return Content(PolicySheet(setting).fields)
  }

  private func list(_ path: String, _ summary: String, _ query: Query, _ example: some Row) -> Endpoint {
    Endpoint(
      method: .get,
      path: path,
      action: .view,
      summary: summary,
      answer: .page(of: .example(example.fields))
    ) { asked in
      switch try await asked.answer(query) {
      case .nodes(let nodes): Content.page(nodes.map { NodeRow($0) })
      case .racks(let racks): Content.page(racks.map { RackRow($0) })
      case .frameworks(let frameworks): Content.page(frameworks.map { FrameworkRow($0) })
      case .offers(let offers): Content.page(offers.map { OfferRow($0) })
      case .roles(let roles): Content.page(roles.map { RoleRow($0) })
      case .users(let users): Content.page(users.map { UserRow($0) })
      default: throw UnexpectedAnswer()
      }
    }
  }
}
