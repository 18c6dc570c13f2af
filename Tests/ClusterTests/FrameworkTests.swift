import Foundation
import Glibc
import ReeveAPI
import ReeveClient
import ReeveFramework
import ReeveTestSupport
import SwiftProtobuf
import Testing

extension ClusterTests.ParallelTests {
  /// Runs example frameworks in Swift, C and Python on real clusters. Each checks its own result and exits
  /// with 0 if it is right.
  @Suite("Frameworks", .timeLimit(.minutes(10))) struct FrameworkTests {
    /// The first run of the example in C also builds it, which takes minutes on a busy machine.
    private static let exampleTimeout = Duration.seconds(480)

    @Test func `three frameworks and the queue share a cluster, and all results are right`() async throws {
      try await TemporaryCluster.run(nodes: 4, racks: 2, cpus: 4) { cluster in
        #expect(try await cluster.reeve("roles", "set", "swift", "--weight", "2").status == 0)
        let examples = try Example.allCases.map { try cluster.begin($0, role: $0.rawValue, id: $0.rawValue) }
        let job = try await cluster.reeve("submit", "--wait", "--array", "0-99", "--", "sleep", "0.01")
        #expect(job.status == 0, "\(job)")
        for (example, program) in zip(Example.allCases, examples) {
          let ended = try await program.end(within: Self.exampleTimeout)
          #expect(ended.status == 0, "\(example): \(ended)")
        }
        let jobs = try await cluster.reeve("ps", "--all", "-o", "name").stdout
        for example in Example.allCases { #expect(jobs.contains("\(example.rawValue)\n")) }
      }
    }

    @Test(arguments: Example.allCases) func `a killed framework returns and loses no task`(
      example: Example
    )
      async throws
    {
      try await TemporaryCluster.run(nodes: 2, racks: 1, cpus: 4) { cluster in
        // With the whole cluster, the framework could finish before it is killed.
        #expect(try await cluster.reeve("roles", "set", "batch", "--limit", "cpus=1").status == 0)
        let first = try cluster.begin(example, role: "batch", id: "killed")
        try await waitUntil("some of its tasks run", within: Self.exampleTimeout) {
          try await cluster.started(of: "killed") > 0
        }
        kill(first.pid, SIGKILL)
        first.endNow()
        let away = try await cluster.reeve("frameworks", "-o", "jsonl").stdout
        #expect(away.contains("killed"))
        #expect(try await cluster.reeve("roles", "set", "batch", "--limit", "cpus=8").status == 0)
        let ended = try await cluster.begin(example, role: "batch", id: "killed").end(
          within: Self.exampleTimeout
        )
        #expect(ended.status == 0, "\(ended)")
        let job = try await cluster.job("killed")
        #expect(job.pending + job.running == 0)
      }
    }

    @Test func `a framework survives the death of the master`() async throws {
      try await TemporaryCluster.run(nodes: 2, racks: 1, cpus: 4) { cluster in
        let sweep = try cluster.begin(.c, role: "batch", id: "sweep")
        try await waitUntil("some of its tasks have ended", within: Self.exampleTimeout) {
          try await cluster.started(of: "sweep") > 2
        }
        try await cluster.killRole("master")
        let ended = try await sweep.end(within: Self.exampleTimeout)
        #expect(ended.status == 0, "\(ended)")
      }
    }

    @Test func `messages of a framework are lines of the task's file`() async throws {
      try await TemporaryCluster.run(nodes: 1, cpus: 2) { cluster in
        try await Framework.with(cluster.framework("teller")) { framework in
          let slot = Resources(cpus: 1)
          try await framework.demand([Demand(resources: slot, count: 1)])
          var offers = framework.offers.makeAsyncIterator()
          let offer = try #require(await offers.next())
          let wait =
            #"until grep -qx end "$REEVE_MESSAGES" 2>/dev/null; do sleep 0.02; done; cat "$REEVE_MESSAGES""#
          try await framework.accept(
            offer,
            [TaskSpec(id: "t", command: ["sh", "-c", wait], resources: slot)]
          )
          var updates = framework.updates.makeAsyncIterator()
          var update = TaskUpdate()
          while update.state != .running { update = try #require(await updates.next()?.last) }
          for line in ["one", "", "two words", "end"] { try await framework.message("t", Array(line.utf8)) }
          while !update.hasEnded { update = try #require(await updates.next()?.last) }
          #expect(update.state == .completed)
          #expect(try await cluster.reeve("logs", "teller/t").stdout == "one\n\ntwo words\nend\n")
          for (task, text, code) in [
            ("t", "late", "conflict"), ("nobody", "x", "not-found"), ("t", "a\nb", "invalid"),
            ("t", String(repeating: "x", count: 65_537), "too-large"),
          ] {
            let error = await #expect(throws: ClusterError.self) {
              try await framework.message(task, Array(text.utf8))
            }
            #expect(error?.code == code)
          }
        }
      }
    }

    @Test func `a framework runs a container if its demand names the image`() async throws {
      try await TemporaryCluster.prepare(nodes: 1, cpus: 2) { cluster in
        try await cluster.start(["--driver", "toy=\(try ToyDriver.install(in: cluster))"])
        try await Framework.with(cluster.framework("boxed")) { framework in
          var offers = framework.offers.makeAsyncIterator()
          var updates = framework.updates.makeAsyncIterator()
          let slot = Resources(cpus: 1)
          for (driver, attribute) in [("toy", "driver"), ("", "images")] {
            var task = TaskSpec(id: attribute, command: ["echo", "inside"], resources: slot)
            task.image = "app"
            task.driver = driver
            try await framework.demand([Demand(resources: slot, count: 1)])
            let anywhere = try #require(await offers.next())
            let error = await #expect(throws: ClusterError.self) {
              try await framework.accept(anywhere, [task])
            }
            #expect(error?.field == "accept.tasks[0].\(driver.isEmpty ? "image" : "driver")")

            var demand = Demand(resources: slot, count: 1)
            demand.image = task.image
            demand.driver = driver
            try await framework.demand([demand])
            try await framework.accept(try #require(await offers.next()), [task])
            var update = TaskUpdate()
            while !update.hasEnded || update.taskID != task.taskID {
              update = try #require(await updates.next()?.last)
            }
            #expect(update.state == .completed)
            #expect(try await cluster.reeve("logs", "boxed/\(attribute)").stdout == "inside\n")
            #expect(
              try await cluster.reeve("show", "boxed/\(attribute)").stdout.contains("toy, image sha256:app")
            )
          }
        }
      }
    }

    @Test func `a worker gets a GPU and ports near its file, and leaves a drained node`() async throws {
      try await TemporaryCluster.prepare(nodes: 2, racks: 2, cpus: 2) { cluster in
        try await cluster.start(["--resource", "gpu=1", "--resource", "port=[20000-20009]"])
        let made = try await cluster.reeve(
          "submit",
          "--id",
          "made",
          "--wait",
          "--output",
          "f",
          "--",
          "sh",
          "-c",
          "echo x >f"
        )
        try #require(made.status == 0, "\(made)")
        try await Framework.with(cluster.framework("near")) { try await $0.tearDown(as: .failed) }
        #expect(try await cluster.reeve("wait", "near").status == 1)
        let job = try await Framework.with(cluster.framework("near")) { framework in
          try await waitUntil("the file is found") {
            (try? await framework.locate(["made:f"]))?.first?.sizeBytes == 2
          }
          let nodes = try await framework.locate(["made:f"]).flatMap(\.nodes)
          var demand = Demand(resources: Resources(cpus: 2), gpus: 1, count: 1)
          demand.customResources = ["port": 2]
          demand.inputs = ["made:f"]
          demand.preferenceTimeout.seconds = 600
          try await framework.demand([demand])
          let task = TaskSpec(id: "w", command: ["sh", "-c", "echo $REEVE_CPUS $REEVE_PORT; exec sleep 600"])
          var offer = Offer()
          for await offers in framework.offers {
            offer = offers[0]
            do { try await framework.accept([offer], [task]) } catch let error as ClusterError
              where error.code == "conflict"
            { continue }
            break
          }
          #expect(nodes.contains(offer.node) && offer.gpus == 1 && offer.host == "127.0.0.1")
          let job = try #require(framework.jobID)
          try await waitUntil("the worker has its slice") {
            try await cluster.reeve("logs", "\(job)/w").stdout.contains(/^2 2000\d,2000\d/)
          }
          #expect(try await cluster.reeve("nodes", "drain", offer.node).status == 0)
          var inverseOffers = framework.inverseOffers.makeAsyncIterator()
          let inverse = try #require(await inverseOffers.next()?.first)
          #expect(inverse.taskIds == ["w"] && inverse.reason == .drain && !inverse.hasTimeLeft)
          try await framework.kill(inverse.taskIds)
          try await framework.setProgress(
            .with {
              $0.unit = "calls"
              $0.total = 7
              $0.completed = 7
            }
          )
          try await framework.tearDown()
          return job
        }
        #expect(try await cluster.reeve("wait", job).status == 0)
        #expect(try await cluster.reeve("ps", "--all").stdout.contains(/near +completed +7\/7 calls/))
      }
    }

    @Test func `operators can list and change roles`() async throws {
      try await TemporaryCluster.run(nodes: 1, cpus: 2) { cluster in
        let set = try await cluster.reeve("roles", "set", "research", "--weight", "2.5", "--limit", "cpus=1")
        #expect(set.stdout == "updated role research\n")
        let roles = try await cluster.reeve("roles", "-o", "jsonl").stdout
        #expect(
          roles.contains(
            #""name":"research","state":"even","weight":2.5,"guarantee":null,"limit":{"cpus":1}"#
          )
        )
        let much = try await cluster.reeve("roles", "set", "research", "--guarantee", "cpus=64")
        #expect(much.status == 3 && much.stderr.contains("guarantee"), "\(much)")
        let none = try await cluster.reeve("roles", "set", "research", "--weight", "0")
        #expect(none.status == 3 && none.stderr.contains("weight 0.0"), "\(none)")
        #expect(try await cluster.reeve("roles", "forget", "research").status == 0)
        #expect(try await cluster.reeve("roles", "forget", "research").status == 4)
        #expect(try await cluster.reeve("frameworks", "remove", "nobody").status == 4)
        let frameworks = try await cluster.reeve("frameworks", "-o", "jsonl").stdout
        #expect(frameworks.contains(#""id":"queue","name":"queue","role":"batch""#))
        #expect(try await cluster.reeve("offers", "--json").stdout == "[]\n")
      }
    }
  }
}

extension ClusterTests {
  /// These tests build in directories that the examples also use.
  @Suite("Libraries for frameworks", .timeLimit(.minutes(10))) struct FrameworkLibraryTests {
    @Test func `the C library passes its own tests under the address sanitizer`() async throws {
      let make = try await Example.command(
        "make",
        [
          "-s", "-C", Repository.file("Sources/Clients/libreeve").path, "check",
          "WERROR=-Werror",
        ]
      )
      #expect(make.status == 0, "\(make)")
    }

    @Test func `the C library survives arbitrary input`() async throws {
      let folder = Repository.file("Sources/Clients/libreeve").path
      let make = try await Example.command("make", ["-s", "-C", folder, "fuzz", "FUZZ_SECONDS=10"])
      #expect(make.status == 0, "\(make)")
    }

    @Test func `the Python package passes its own checks`() async throws {
      let check = try await Example.command(
        Repository.file("Sources/Clients/reeve-python/check").path,
        []
      )
      #expect(check.status == 0, "\(check)")
    }
  }
}

/// An example framework.
enum Example: String, CaseIterable, Sendable {
  case swift
  case c
  case python

  /// Arguments for a run of a few seconds. The framework keeps its state in `directory`.
  func arguments(role: String, id: String, directory: String) -> [String] {
    switch self {
    case .swift: ["--role", role, "--id", id, "--state", directory, "--pause", "0.2"] + Self.texts
    case .c: ["--points", "60", "--seconds", "0.2", "--role", role, "--id", id, "--directory", directory]
    case .python: ["--below", "300000000", "--role", role, "--id", id, "--state", directory]
    }
  }

  /// Enough text to count words for a second or two.
  private static var texts: [String] {
    let sources = Repository.file("Sources")
    let all =
      FileManager.default.enumerator(at: sources, includingPropertiesForKeys: nil)?.compactMap { $0 as? URL }
      ?? []
    return all.map(\.path).filter { $0.hasSuffix(".swift") }.sorted()
  }

  /// Runs a program outside of all clusters, with this process's `PATH`.
  static func command(_ path: String, _ arguments: [String]) async throws -> Ended {
    let files = FileManager.default.temporaryDirectory.appending(path: "reeve-command-\(UUID().uuidString)")
      .path
    defer { for stream in ["out", "err"] { unlink("\(files).\(stream)") } }
    let environment = [
      "PATH": ProcessInfo.processInfo.environment["PATH"] ?? "/usr/bin:/bin", "HOME": NSHomeDirectory(),
    ]
    return try await Program(
      path.hasPrefix("/") ? path : "/usr/bin/\(path)",
      arguments,
      environment: environment,
      files: files
    )
    .end(within: .seconds(400))
  }
}

extension TemporaryCluster {
  /// Starts an example with the `run` script in its directory.
  fileprivate func begin(_ example: Example, role: String, id: String) throws -> Program {
    let directory = "\(directory)/framework-\(id)"
    try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
    let words = URL(filePath: try Built.reeve()).deletingLastPathComponent().appending(path: "reeve-words")
      .path
    // With this `python3`, the example installs nothing.
    let path = try PythonTools.adapters.directory() + ":/usr/local/bin:/usr/bin:/bin"
    return try program(
      Repository.file("Examples/framework-\(example.rawValue)/run").path,
      example.arguments(role: role, id: id, directory: directory),
      // A killed framework can't remove its temporary files.
      environment: ["REEVE_WORDS": words, "TMPDIR": directory, "PATH": path]
    )
  }

  /// Number of tasks that run or have succeeded. 0: the framework has not subscribed yet.
  fileprivate func started(of id: String) async throws -> Int {
    let frameworks = try await reeve("frameworks", "-o", "name").stdout.split(separator: "\n")
    guard frameworks.contains(Substring(id)) else { return 0 }
    let job = try await job(id)
    return job.completed + job.running
  }
}
