import ReeveAPI
import ReeveModel

/// The fields of an attempt in the history of a task.
enum AttemptFields {
  static func of(_ attempt: Reeve_Api_V1_Attempt) -> [Field] {
    [
      Field("attempt", .text(attempt.attemptID)),
      Field("node", .word(attempt.node)),
      Field("rack", .word(attempt.rack)),
      Field("cause", .word(attempt.placementCause)),
      Field("choices", attempt.fittingNodeCount == 0 ? .null : .integer(attempt.fittingNodeCount)),
      Field("why", .word(attempt.placementMessage)),
      Field("assigned", .time(attempt.assignTime.wall)),
      Field("sent", .time(attempt.sendTime.wall)),
      Field("started", .time(attempt.startTime.wall)),
      Field("ended", .time(attempt.endTime.wall)),
      Field("outcome", .text(outcome(of: attempt))),
      Field("reason", .word(attempt.failure.code)),
      Field("exitCode", attempt.exitCodeValue),
      Field("signal", attempt.signalValue),
      Field("driver", .word(attempt.driver)),
      Field("digest", .word(attempt.imageDigest)),
    ]
  }

  static func of(_ member: Reeve_Api_V1_TaskMember, rank: Int) -> [Field] {
    let attempt = member.attempt
    let live = member.liveUsage
    return [
      Field("nodeRank", .integer(rank)),
      Field("attempt", .text(attempt.attemptID)),
      Field("node", .word(attempt.node)),
      Field("rack", .word(attempt.rack)),
      Field("outcome", .text(outcome(of: attempt))),
      Field("reason", .word(attempt.failure.code)),
      Field("cpuSeconds", member.hasUsage ? .thousandths(member.usage.cpuTime.span.milliseconds) : .null),
      Field("memoryPeak", member.hasUsage ? .integer(member.usage.peakMemoryBytes) : .null),
      Field("cpusUsed", live.cpus.last.map { .thousandths($0.millis) } ?? .null),
      Field("memoryUsed", live.memoryBytes.last.map { .integer($0) } ?? .null),
    ]
  }

  static func outcome(of attempt: Reeve_Api_V1_Attempt) -> String {
    guard attempt.ended else { return attempt.hasStartTime ? "running" : "assigned" }
    return switch attempt.reason {
    case .unspecified: "completed"
    case .nodeLost: "lost"
    case .gangStopped, .inputChanged: "stopped"
    case .preempted, .interrupted, .requeued: attempt.failure.code
    case .cancelled, .jobStopped: "cancelled"
    default: "failed"
    }
  }
}
