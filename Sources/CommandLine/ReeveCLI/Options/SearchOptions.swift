import ArgumentParser
import ReeveAPI
import ReeveJobFile
import ReeveMaster
import ReeveModel
import SwiftProtobuf

/// The filters of `reeve ps` that find past jobs and tasks.
struct SearchOptions: ParsableArguments {
  @Option(
    help: ArgumentHelp(
      "Only jobs submitted at this time or later",
      discussion: "Forms: 30d (ago), today, 2026-12-24, 2026-12-24T18:30. Both times imply --all.",
      valueName: "time"
    ),
    transform: { try PastTime.parse($0, field: "") }
  )
  var since: WallTime?

  @Option(
    help: ArgumentHelp("Only jobs submitted before this time", valueName: "time"),
    transform: { try PastTime.parse($0, field: "") }
  )
  var until: WallTime?

  @Option(
    help: ArgumentHelp(
      "Only tasks that ended for this reason, or their jobs",
      discussion: "Separate several with commas, as in out-of-memory,timed-out."
    ),
    transform: { try Self.reasons($0) }
  )
  var reason: [Reeve_Api_V1_FailureReason]?

  @Option(help: ArgumentHelp("Only jobs with this text in their ID or name", valueName: "text"))
  var name: String?

  /// The first option that is set.
  var firstOption: String? {
    let options = [
      ("--since", since != nil), ("--until", until != nil), ("--reason", reason != nil),
      ("--name", name != nil),
    ]
    return options.first { $0.1 }?.0
  }

  func validate() throws {
    if name == "" {
      throw UsageError("--name is empty", hint: "write a part of the name, or leave the option out")
    }
    if let since, let until, since >= until {
      throw UsageError("--until isn't later than --since", hint: "swap them, as in --since 30d --until 7d")
    }
  }

  func apply(to request: inout Reeve_Api_V1_ListJobsRequest) {
    if let since {
      request.since = Google_Protobuf_Timestamp(since)
      request.recent = false
    }
    if let until {
      request.until = Google_Protobuf_Timestamp(until)
      request.recent = false
    }
    request.reasons = reason ?? []
    request.text = name ?? ""
  }

  func apply(to request: inout Reeve_Api_V1_ListTasksRequest) {
    if let since { request.since = Google_Protobuf_Timestamp(since) }
    if let until { request.until = Google_Protobuf_Timestamp(until) }
    request.reasons = reason ?? []
  }

  private static func reasons(_ text: String) throws -> [Reeve_Api_V1_FailureReason] {
    try text.split(separator: ",", omittingEmptySubsequences: false).map(String.init).map { code in
      if let reason = FailureReason(code: code) { return Reeve_Api_V1_FailureReason(reason) }
      let codes = FailureReason.allCases.filter { $0 != .none }.map(\.code)
      throw Refusal(
        .invalid,
        "invalid reason \(code.quoted)",
        hint: "use one of \(codes.joined(separator: ", "))"
      )
    }
  }
}
