public import ReeveAPI
package import ReeveModel
import SwiftProtobuf

extension Reeve_Api_V1_ArraySpec {
  /// Creates an array with one task for each combination. A task finds its value of `lr` in `%{value.lr}`.
  public init(grid axes: KeyValuePairs<String, [String]>) {
    self.init()
    grid = axes.map { axis in
      .with {
        $0.name = axis.key
        $0.values = axis.value
      }
    }
  }
}

extension ClusterClient {
  /// Returns all tasks of a job with their `details.parameters` and `details.results`.
  /// - Throws: `not-found` for an unknown job, or `denied` for the job of another user.
  @concurrent public func results(of job: String) async throws -> [Reeve_Api_V1_Task] {
    let all = try await tasks(
      .with {
        $0.jobID = job
        $0.includeDetails = true
      }
    )
    if let refusal = all.first?.resultsRefusal { throw ClusterError(refusal) }
    return all
  }
}

extension Reeve_Api_V1_Task {
  /// Says that the results are private, because the task would seem to have none. `nil`: the caller has them.
  package var resultsRefusal: Refusal? {
    guard details.redacted else { return nil }
    let problem = "the results of job \(jobID.quoted) are private"
    return Refusal(.denied, problem, hint: "ask its owner or an operator")
  }
}
