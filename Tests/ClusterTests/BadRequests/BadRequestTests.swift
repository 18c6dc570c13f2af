import Foundation
import GRPCCore
import ReeveAPI
import ReeveModel
import ReeveRuntime
import ReeveTestSupport
import ReeveWire
import SwiftProtobuf
import Testing

extension ClusterTests.ParallelTests {
  /// Sends requests of faulty or hostile programs.
  ///
  /// Each is refused with a status, a code and one helpful message. Nothing changes, and the same connection
  /// still works.
  @Suite("Bad requests", .timeLimit(.minutes(5))) struct BadRequestTests {
    @Test func `bad requests are refused with a helpful message`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let pids = try ["master", "rack", "agent"].map { try cluster.pid($0) }
        try await API.run(cluster) { api in
          let good = try await api.scheduler.submit(.with { $0.job = BadRequest.repeatableJob })
          #expect(!good.hasProblem, "\(good.problem)")
        }
        for group in BadRequest.groups {
          try await API.run(cluster) { api in
            let before = try await api.state()
            for request in group {
              await request.check(api)
              #expect(try await api.state() == before, "\(request) changed something")
            }
          }
        }
        #expect(try await cluster.reeve("run", "--", "echo", "well").stdout == "well\n")
        #expect(pids.allSatisfy(Processes.isAlive), "nobody died of it")
        for log in ["master", "rack-0", "node-0"] {
          #expect(!cluster.log(log).contains("Fatal error"), "\(cluster.log(log).suffix(2_000))")
        }
      }
    }

    @Test func `there are at least 60 different cases`() {
      let all = Array(BadRequest.groups.joined())
      #expect(all.count >= 60 && Set(all.map(\.description)).count == all.count, "\(all.count)")
    }
  }
}

/// A request that the cluster must refuse.
struct BadRequest: Sendable, CustomStringConvertible {
  /// Each group has its own connections.
  static let groups: [[BadRequest]] = [jobs, entries, chunks, questions, orders, calls, sessions]

  let description: String
  /// The status of the call. `.ok`: the answer contains the problem.
  let status: Status.Code
  let code: Refusal.Code
  let field: String
  let says: [String]
  /// Sends the request, perhaps in several ways. Returns the problems in the answers.
  let send: @Sendable (API) async throws -> [Reeve_V1_Problem]

  func check(_ api: API) async {
    do {
      for problem in try await send(api) {
        check(.ok, Refusal.Code(rawValue: problem.code), problem.field, "\(problem.message) \(problem.hint)")
      }
    } catch let error as RPCError {
      let refusal = Refusal(status: error)
      check(Status.Code(error.code), refusal?.code, refusal?.field ?? "", error.message)
    } catch { Issue.record("\(self): \(error)") }
  }

  private func check(_ status: Status.Code, _ code: Refusal.Code?, _ field: String, _ message: String) {
    #expect(status == self.status && code == self.code, "\(self): \(status), \(code as Any): \(message)")
    #expect(field == self.field, "\(self): \(message)")
    for part in says {
      #expect(message.contains(part), "\(self): no \(part.debugDescription) in: \(message)")
    }
    #expect((10..<1_000).contains(message.utf8.count), "\(self): \(message.utf8.count) bytes are no message")
    #expect(message.unicodeScalars.allSatisfy { $0.value >= 0x20 }, "\(self): controls reach the terminal")
  }
}

extension BadRequest {
  /// A held job of `a`, `b` after `a`, and an array `c`.
  static let job = Reeve_V1_JobSpec.with { job in
    job.id = "good"
    job.held = true
    job.templates = [
      .with {
        $0.command = ["true"]
        $0.resources.cpuMillis = 1_000
        $0.timeLimitMicros = 60_000_000
      }
    ]
    job.tasks.names.data = Data("abc".utf8)
    job.tasks.names.ends = [1, 2, 3]
    job.tasks.templates = [0, 0, 0]
    job.tasks.arguments.strings.data = Data("x".utf8)
    job.tasks.arguments.strings.ends = [1]
    job.tasks.arguments.ends = [0, 1, 1]
    job.tasks.dependencyEnds = [0, 1, 1]
    job.tasks.dependencies = [0]
    job.tasks.arrays = [
      .with {
        $0.entry = 2
        $0.firsts = [0]
        $0.steps = [1]
        $0.counts = [3]
      }
    ]
  }

  /// The good job with the key of a request. A repeat succeeds and changes nothing.
  static var repeatableJob: Reeve_V1_JobSpec {
    var repeatable = job
    repeatable.key = "request"
    return repeatable
  }

  static let long = String(repeating: "a", count: 5_000)

  /// Submits a damaged copy of the good job: alone, and between two good ones on a stream.
  static func submit(
    _ description: String,
    _ code: Refusal.Code,
    _ field: String,
    _ says: String...,
    change: @escaping @Sendable (inout Reeve_V1_JobSpec) -> Void
  ) -> BadRequest {
    BadRequest(description: description, status: .ok, code: code, field: field, says: says) { api in
      var bad = job
      bad.id = "bad"
      change(&bad)
      let alone = try await api.scheduler.submit(.with { [bad] in $0.job = bad })
      let replies = try await api.submit([repeatableJob, bad, repeatableJob])
      #expect(replies.map(\.hasProblem) == [false, true, false], "\(description): \(replies)")
      return [alone.problem, replies[1].problem]
    }
  }

  static func stage(
    _ description: String,
    _ code: Refusal.Code,
    _ field: String,
    _ says: String...,
    chunks: @escaping @Sendable () -> [Reeve_V1_SubmitChunk]
  ) -> BadRequest {
    BadRequest(description: description, status: .ok, code: code, field: field, says: says) { api in
      let reply = try await api.scheduler.submitLarge { writer in
        for chunk in chunks() { try await writer.write(chunk) }
      }
      return [reply.problem]
    }
  }

  /// Makes a call that must fail as a whole.
  static func call(
    _ description: String,
    _ status: Status.Code,
    _ code: Refusal.Code,
    _ field: String,
    _ says: String...,
    body: @escaping @Sendable (API) async throws -> Void
  ) -> BadRequest {
    BadRequest(description: description, status: status, code: code, field: field, says: says) { api in
      try await body(api)
      Issue.record("\(description): is taken")
      return []
    }
  }
}

extension API {
  /// Everything that a bad request could change.
  func state() async throws -> [String] {
    [
      try await jobService.listJobs(.init()).textFormatString(),
      try await taskService.listTasks(.init()).textFormatString(),
      try await nodeService.listRacks(.init()).textFormatString(),
      try await clusterService.getPolicy(.init()).textFormatString(),
    ]
  }

  func submit(_ jobs: [Reeve_V1_JobSpec]) async throws -> [Reeve_V1_SubmitReply] {
    try await scheduler.submissions { writer in
      for job in jobs { try await writer.write(.with { $0.job = job }) }
    } onResponse: { response in
      try await response.messages.reduce(into: []) { $0.append($1) }
    }
  }
}
