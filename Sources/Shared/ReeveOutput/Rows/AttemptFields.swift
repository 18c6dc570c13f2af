package import ReeveModel

/// The fields of an attempt in the history of a task.
package enum AttemptFields {
  static func of(_ attempt: AttemptView) -> [Field] {
    let end = ExitReport(attempt)
    return [
      Field("attempt", .text("\(attempt.attempt)")),
      Field("node", .word(attempt.node)),
      Field("rack", .word(attempt.rack)),
      Field("cause", .word(attempt.placement.cause.code)),
      Field("choices", attempt.placement.choices == 0 ? .null : .integer(Int(attempt.placement.choices))),
      Field("why", .word(why(attempt.placement))),
      Field("assigned", .time(attempt.assigned)),
      Field("sent", .time(attempt.placement.sent(before: attempt.started))),
      Field("started", .time(attempt.started)),
      Field("ended", .time(attempt.ended)),
      Field("outcome", .text(outcome(of: attempt))),
      Field("reason", .word(attempt.reason.code)),
      Field("exitCode", end.codeValue),
      Field("signal", end.signalValue),
      Field("driver", .word(attempt.image?.driver ?? "")),
      Field("digest", .word(attempt.image?.digest ?? "")),
    ]
  }

  /// Explains the choice of the node to people.
  package static func why(_ placement: PlacementReason) -> String {
    let nodes = Int(placement.choices)
    let most = Int(PlacementReason.choicesMax)
    return switch placement.cause {
    case .unknown: ""
    case .bestFit where nodes == 1: "the only node with enough free resources"
    case .bestFit: "best fit of \(nodes)\(nodes == most ? " or more" : "") nodes with enough free resources"
    case .beside: "backfilled: it ends before the node's reservation starts"
    case .ahead: "sent ahead to a node where a task was about to end"
    case .gathered: "resources were reserved for it"
    case .pinned: "its framework chose the node from an offer"
    case .nearData: "the node has most of its inputs, or its image"
    case .leastLoaded where nodes == 1: "the only node with enough free resources"
    case .leastLoaded:
      "least loaded of \(nodes)\(nodes == most ? " or more" : "") nodes with enough free resources"
    }
  }

  static func outcome(of attempt: AttemptView) -> String {
    guard attempt.isOver else { return attempt.started == .none ? "assigned" : "running" }
    return switch attempt.reason {
    case .none: "completed"
    case .nodeLost: "lost"
    case .preempted, .interrupted: attempt.reason.code
    case .cancelled, .jobStopped: "cancelled"
    default: "failed"
    }
  }
}
