import GRPCCore
import ReeveCloud
import ReeveModel
import ReeveRuntime
import ReeveWire
import SwiftProtobuf
import Synchronization

/// Asks all nodes which attempts of a job they have, because only they know where the copies are.
///
/// Readers of the same job share the answers for a few seconds, so that a large array costs one call per node.
final class CopySurveys: Sendable {
  /// The attempts of which one node has something.
  struct Holdings: Sendable {
    var node: String
    var outputs: Set<UInt64> = []
    var sandboxes: Set<UInt64> = []
    /// The node keeps data that these attempts have published.
    var publishers: Set<UInt64> = []
  }

  private struct Question: Hashable {
    var job: JobID
    var nodes: [String]
  }

  private let surveys = Mutex<[Question: Task<[Holdings], Never>]>([:])

  private static let lifetime = Duration.seconds(5)
  /// A node that hangs delays the readers for this time.
  private static let answerTimeout = Duration.seconds(10)

  /// The holdings of those nodes that answer.
  func holdings(of job: JobID, on nodes: [String], through tunnels: NodeTunnels) async -> [Holdings] {
    let question = Question(job: job, nodes: nodes.sorted())
    let survey = surveys.withLock { surveys in
      if let survey = surveys[question] { return survey }
      let survey = Task.detached { await self.run(question, through: tunnels) }
      surveys[question] = survey
      return survey
    }
    return await survey.value
  }

  private func run(_ question: Question, through tunnels: NodeTunnels) async -> [Holdings] {
    let answers = try? await question.nodes.concurrentMap(atMost: NodeTunnels.listsMax) {
      [job = question.job] in
      try? await Self.ask($0, about: job, through: tunnels)
    }
    Task.detached {
      try? await Task.sleep(for: Self.lifetime)
      self.surveys.withLock { $0[question] = nil }
    }
    return (answers ?? []).compactMap(\.self)
  }

  private static func ask(_ node: String, about job: JobID, through tunnels: NodeTunnels) async throws
    -> Holdings
  {
    try await tunnels.call(node, awaitsRestart: false) { client -> Holdings in
      var options = callOptions
      options.timeout = answerTimeout
      return try await client.listAttempts(.with { $0.job = job.text }, options: options) { replies in
        var holdings = Holdings(node: node)
        for try await reply in replies.messages {
          holdings.outputs.formUnion(reply.outputs)
          holdings.sandboxes.formUnion(reply.sandboxes)
          holdings.publishers.formUnion(reply.publishers)
        }
        return holdings
      }
    }
  }
}
