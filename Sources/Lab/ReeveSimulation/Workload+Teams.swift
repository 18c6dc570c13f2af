import ReeveModel

extension Workload {
  static let teamRoles = ["team", "other"]

  /// Spreads the jobs so far over three roles. Each client creates the roles before it submits.
  mutating func addTeams() {
    let roles = Self.teamRoles + [""]
    for client in clients.indices {
      let planned = clients[client].indices
      var lastCreation: Int?
      for name in Self.teamRoles {
        // An earlier guarantee could exceed the cluster by now, and the change would be rejected.
        let change = RoleChange(name: name, guarantee: RoleChange.Quota.none)
        clients[client].append(
          Client.PlannedRequest(
            request: .order(.role(change), []),
            time: Instant(microseconds: 0),
            prerequisite: lastCreation
          )
        )
        lastCreation = clients[client].count - 1
      }
      for index in planned {
        guard case .submit(var spec) = clients[client][index].request, spec.addition.isEmpty else { continue }
        // Repeated submissions need the same role.
        spec.role = roles[Int(spec.id.text.utf8.last ?? 0) % roles.count]
        clients[client][index].request = .submit(spec)
        clients[client][index].prerequisite = clients[client][index].prerequisite ?? lastCreation
      }
    }
  }
}
