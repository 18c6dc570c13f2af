import ReeveAPI
import ReeveModel
import SwiftProtobuf

/// Jobs that one call changes. If that fails, a command continues with its other groups.
struct JobGroup: Sendable {
  /// The IDs for messages.
  let names: [String]
  /// Empty: the ID is unknown.
  let jobs: [SlurmJob]
  let selectors: [Reeve_Api_V1_TaskSelector]

  /// The lines in one call, far below the limit of the API.
  private static let linesMax = 10_000

  var name: String { names.first ?? "" }

  /// Slurm's words for the state that has kept a command from changing anything.
  var obstacle: String {
    switch (jobs.first { !$0.state.hasEnded } ?? jobs.first)?.state {
    case nil: "Invalid job id specified"
    case .pending: "Job is pending execution"
    case .running, .completing: "Job/step already completing or completed"
    default: "Job has already finished"
    }
  }

  /// One group for each ID. Without IDs, the jobs are grouped by user, because rights depend on the owner.
  static func all(of jobs: [SlurmJob], namedBy ids: [SlurmJobID], isFiltered: Bool = false) -> [JobGroup] {
    guard !ids.isEmpty else {
      return Dictionary(grouping: jobs, by: \.record.user).sorted { $0.key < $1.key }.flatMap { _, owned in
        stride(from: 0, to: owned.count, by: linesMax).map { start -> JobGroup in
          let lines = Array(owned[start...].prefix(linesMax))
          return JobGroup(names: lines.map(\.id), jobs: lines, selectors: lines.map(\.selector))
        }
      }
    }
    let byJob = Dictionary(grouping: jobs, by: \.record.number)
    let byElement = Dictionary(grouping: jobs, by: \.number)
    // Overlapping IDs must not signal a task twice.
    var seen: Set<String> = []
    return ids.compactMap { id -> JobGroup? in
      let matches = (byJob[id.number] ?? byElement[id.number] ?? []).filter { $0.matches(id) }
      let lines = matches.filter { seen.insert($0.id).inserted }
      guard let first = lines.first else {
        return matches.isEmpty ? JobGroup(names: [id.text], jobs: [], selectors: []) : nil
      }
      let isWhole =
        !isFiltered && id.indices == nil && id.number == first.record.number && lines.count == matches.count
      let whole = Reeve_Api_V1_TaskSelector.with { $0.jobID = first.record.jobID }
      return JobGroup(names: [id.text], jobs: lines, selectors: isWhole ? [whole] : lines.map(\.selector))
    }
  }
}

extension Refusal {
  var slurmText: String { code == .denied ? "Access/permission denied (\(text))" : text }
}
