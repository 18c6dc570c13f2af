/// The rights of a user. Each level includes the lower ones.
package enum AccessLevel: String, CaseIterable, Comparable, Sendable {
  /// Sees names, states, resources and reasons of all jobs.
  case viewer
  /// Also submits jobs, and sees and manages everything of its own jobs.
  case user
  /// Does everything.
  case `operator`

  private var rank: Int {
    switch self {
    case .viewer: 0
    case .user: 1
    case .operator: 2
    }
  }

  package static func < (a: AccessLevel, b: AccessLevel) -> Bool { a.rank < b.rank }
}

/// The authenticated user of a request.
package struct Caller: Hashable, Sendable {
  /// The issuer of a login.
  package enum Origin: Sendable {
    /// `reeve token create`.
    case token
    /// The login socket of a master, or a holder of the cluster's token.
    case local
    case task
  }

  /// The name of the user's account on the nodes.
  package var user: String
  package var access: AccessLevel
  package var origin: Origin

  package init(user: String, access: AccessLevel, origin: Origin = .token) {
    self.user = user
    self.access = access
    self.origin = origin
  }
}
