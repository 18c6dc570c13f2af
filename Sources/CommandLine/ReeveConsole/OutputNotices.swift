package import ReeveClient
import ReeveModel
import ReeveOutput

extension LogsPiece {
  /// Says how much output is missing before this piece. `nil`: nothing.
  package func cutNotice(of task: String) -> String? {
    guard cut > 0 else { return nil }
    let size = Amounts.size(cut)
    return "reeve: \(task): \(size) of output left out here, because it exceeded --keep-output\n"
  }
}

extension OutagePolicy {
  /// Retries forever, and calls `announce` if the master stays away.
  package static func announced(_ announce: @escaping @Sendable (String) -> Void) -> OutagePolicy {
    OutagePolicy { refusal in announce("reeve: \(refusal.message); retrying until it is back") }
  }
}
