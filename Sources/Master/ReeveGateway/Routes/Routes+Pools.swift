import HTTPTypes
import ReeveModel
import ReeveOutput

extension Routes {
  var poolEndpoints: [Endpoint] {
    let pool = PoolView(MachinePool(name: "spot", provider: "/etc/reeve/machines.sh", resources: .zero))
    let machine = MachineView(id: "spot-1", node: "spot-1", phase: .running, since: WallTime(microseconds: 1))
    return [
      poolEndpoint(
        "pools",
        "List pools in the order in which they are tried.",
        .page(of: .example(PoolRow(pool).fields))
      ) { Content.page($0.pools.map { PoolRow($0) }) },
      poolEndpoint(
        "pools/machines",
        "List the machines of all pools.",
        .page(of: .example(MachineRow(machine, of: "spot").fields))
      ) { Content.page(MachineRow.all(in: $0)) },
      poolEndpoint(
        "pools/limit",
        "Get the limits of all pools together, and their use.",
        .example(PoolLimitSheet(PoolsView()).fields)
      ) { Content(PoolLimitSheet($0).fields) },
    ]
  }

  private func poolEndpoint(
    _ path: String,
    _ summary: String,
    _ answer: ValueSchema,
    content: @escaping @Sendable (PoolsView) -> Content
  ) -> Endpoint {
    Endpoint(method: .get, path: path, action: .view, summary: summary, answer: answer) { asked in
      guard case .pools(let view) = try await asked.answer(.pools) else { throw UnexpectedAnswer() }
      return content(view)
    }
  }
}
