package import ReeveModel

/// An event for the core of a rack. Events of outdated sessions are ignored.
package enum RackEvent: Sendable {
  /// The master has answered the opening of the session.
  case masterConnected(SessionNumber, RackAssignment)
  case masterOrdered(SessionNumber, RackCommands)
  case masterDisconnected(SessionNumber)
  /// A node has opened a session with its registration.
  case nodeConnected(SessionNumber, NodeRegistration)
  case nodeReported(SessionNumber, NodeNumber, NodeReport)
  /// A heartbeat.
  case nodeBeat(SessionNumber, NodeNumber)
  case nodeDisconnected(SessionNumber, NodeNumber)
}

/// An action for the runtime, which performs all effects in their order and adds none.
package enum RackEffect: Equatable, Sendable {
  /// The registration, once per master session.
  ///
  /// The rack sends it when each registered node has reported or is lost, at the latest after
  /// `RackSettings.registrationWait`.
  case state(SessionNumber, RackReport)
  case report(SessionNumber, RackReport)
  /// Answers a node's registration with the generation of the rack.
  case welcome(SessionNumber, NodeNumber, Generation)
  case order(SessionNumber, NodeNumber, NodeCommands)
  /// Ends a node's stream, with a reason for the log.
  case refuse(SessionNumber, NodeNumber, String)
}
