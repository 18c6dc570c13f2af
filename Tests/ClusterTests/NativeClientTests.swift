import Foundation
import GRPCCore
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveTestSupport
import SwiftProtobuf
import Synchronization
import Testing

private let pages = Repository.file("Sources/Manual/programs")

extension ClusterTests.ParallelTests {
  @Suite("The client for Swift", .timeLimit(.minutes(3))) struct SwiftClientTests {
    private func connect(_ cluster: TemporaryCluster) throws -> ClusterClient {
      try ClusterClient(environment: [
        "REEVE_ADDRESS": cluster.address, "REEVE_TOKEN_FILE": cluster.token, "LANG": "C", "SECRET": "x",
      ])
    }

    private func shell(_ command: String, id: String = "") -> Reeve_Api_V1_TaskSpec {
      .with {
        $0.taskID = id
        $0.shellCommand = command
      }
    }

    @Test func `jobs are submitted, followed and changed`() async throws {
      try await TemporaryCluster.run { cluster in
        let client = try connect(cluster)
        try await example(client)
        try await findFailures(client)
        try await runShortJobs(client)
        try await runWorkflow(client)
        try await changeLargeJob(client)
        try await listLargeJobWithOutage(client)
        try await copyFiles(client, cluster)
        let error = await #expect(throws: ClusterError.self) { try await client.job("missing") }
        #expect(error?.code == "not-found")
        #expect(try await client.nodes().count == 2)
        let caller = try await client.call { try await $0.cluster.getCaller(.init(), options: $0.options) }
        #expect(!caller.user.isEmpty)
      }
    }

    private func example(_ client: ClusterClient) async throws {
      var task = Reeve_Api_V1_TaskSpec()
      task.shellCommand = "echo part %{index}; test %{index} -ne 3"
      task.array.count = 10
      let job = try await client.submit(.with { $0.tasks = [task] })
      try await client.wait(for: job.jobID)
      for task in try await client.tasks(of: job.jobID, states: [.failed]) {
        print(task.taskID, "failed:", try await client.output(of: task.taskID, in: job.jobID))
      }
    }

    @Test func `the manual shows the example that is tested here`() throws {
      let page = try String(contentsOf: pages.appending(path: "swift.md"), encoding: .utf8)
      let shown = page.split(separator: "\n").drop { !$0.hasPrefix("var task") }.prefix { $0 != "```" }
      let source = try String(contentsOfFile: #filePath, encoding: .utf8)
      #expect(shown.count > 1 && source.contains(shown.map { "      " + $0 }.joined(separator: "\n")))
    }

    private func findFailures(_ client: ClusterClient) async throws {
      var task = shell("echo part %{index} $LANG $SECRET; pwd; test %{index} -ne 3")
      task.array.count = 10
      let id = try await client.submit(.with { $0.tasks = [task] }).jobID
      #expect(try await client.wait(for: id).state == .failed)
      let failed = try #require(try await client.tasks(of: id, states: [.failed]).first)
      let output = try await client.output(of: failed.taskID, in: id)
      #expect(output == "part 3 C\n\(FileManager.default.currentDirectoryPath)\n")
      try await client.retry(id)
      try await client.wait(for: id)
      #expect(try await client.task(failed.taskID, in: id).attemptID != failed.attemptID)
      #expect(try await client.explain(failed.taskID, in: id).code == .ended)
      #expect(try await client.forecast(submitting: .with { $0.tasks = [task] }).hasStart)
    }

    private func runShortJobs(_ client: ClusterClient) async throws {
      let waiting = Task {
        try await client.run(
          .with {
            $0.tasks = [shell("true")]
            $0.hold = true
          },
          id: "held"
        )
      }
      #expect(try await client.run(.with { $0.tasks = [shell("test $LANG = C")] }).state == .completed)
      #expect(try await client.run(.with { $0.tasks = [shell("false")] }, id: "short").state == .failed)
      let error = await #expect(throws: ClusterError.self) {
        try await client.run(.with { $0.tasks = [shell("true")] }, id: "short")
      }
      #expect(error?.code == "conflict")
      try await waitUntil("the job exists") { (try? await client.job("held")) != nil }
      waiting.cancel()
      await #expect(throws: CancellationError.self) { try await waiting.value }
      try await client.release("held")
      #expect(try await client.wait(for: "held").state == .completed)
      // The result of the abandoned job must not reach the next caller.
      #expect(try await client.run(.with { $0.tasks = [shell("true")] }, id: "next").jobID == "next")
    }

    private func runWorkflow(_ client: ClusterClient) async throws {
      let file = "open: true\ntasks: [{id: first, command: 'echo 1 > one', outputs: [one]}]"
      try #require(try await client.submit(jobFile: file, id: "flow").open)
      var second = shell("echo 2 > two", id: "second")
      second.outputs = ["two"]
      second.dependencies = [.with { $0.taskID = "first" }]
      #expect(try await client.add([second], to: "flow") == ["second"])
      try await client.close(job: "flow")
      let completed = Mutex(Set<String>())
      try await client.watchTasks(of: "flow") { task in
        if task.state == .completed { _ = completed.withLock { $0.insert(task.taskID) } }
      }
      #expect(completed.withLock { $0 } == ["first", "second"])
      #expect(!FileManager.default.fileExists(atPath: "two"), "a task with outputs starts in its sandbox")
    }

    private func listLargeJobWithOutage(_ client: ClusterClient) async throws {
      let listed = Mutex<[String]>([])
      let isInterrupted = Atomic(false)
      let request = Reeve_Api_V1_ListTasksRequest.with {
        $0.jobID = "large"
        $0.pageSize = 1_000
      }
      try await client.tasks(request) { tasks in
        if listed.withLock({ !$0.isEmpty }), !isInterrupted.exchange(true, ordering: .relaxed) {
          throw RPCError(code: .unavailable, message: "the connection was lost")
        }
        listed.withLock { $0 += tasks.map(\.taskID) }
      }
      let names = listed.withLock { $0 }
      #expect(names.count == 2_500 && Set(names).count == 2_500)
    }

    private func copyFiles(_ client: ClusterClient, _ cluster: TemporaryCluster) async throws {
      let project = "\(cluster.directory)/project"
      let copy = "\(cluster.directory)/copy"
      try FileManager.default.createDirectory(atPath: project, withIntermediateDirectories: true)
      let text = String(repeating: "line\n", count: 300_000)
      _ = try cluster.write(text, to: "project/in")
      let task = shell("mkdir out; cp in out/text; ln -s out/text near; ln -s .. far")
      let id = try await client.submit(.with { $0.tasks = [task] }, upload: project).jobID
      let other = try await client.submit(jobFile: "tasks: [{command: 'test -s in'}]", upload: project).jobID
      for job in [id, other] { #expect(try await client.wait(for: job).state == .completed) }
      #expect(try await client.files(of: "0", in: id).map(\.path) == ["far", "near", "out", "out/text"])
      let first = try await client.download("0", in: id, to: copy)
      #expect(first.copied == 2 && Array(first.omitted.keys) == ["far"] && cluster.text("copy/near") == text)
      _ = try cluster.write("mine", to: "copy/out/text")
      for (directory, code) in [(copy, "conflict"), ("", "invalid"), ("\(project)/in", "invalid")] {
        let error = await #expect(throws: ClusterError.self) {
          try await client.download("0", in: id, to: directory)
        }
        #expect(error?.code == code)
      }
      let second = try await client.download("0", in: id, to: copy, overwrite: true)
      #expect(second.copied == 1 && second.unchanged == 1)
      let error = await #expect(throws: ClusterError.self) { try await client.upload("/") }
      #expect(error?.code == "invalid" && error?.description.contains("--") == false)
    }

    private func changeLargeJob(_ client: ClusterClient) async throws {
      let spec = Reeve_Api_V1_JobSpec.with {
        $0.tasks = (0..<2_500).map { shell("echo \($0)") }
        $0.hold = true
      }
      #expect(try await client.submit(spec, id: "large").taskCounts.total == 2_500)
      try await client.setPriority(5, of: "large")
      #expect(try await client.tasks(of: "large").map(\.priority) == Array(repeating: 5, count: 2_500))
      try await client.cancel("large")
      #expect(try await client.wait(for: "large").state == .cancelled)
      #expect(try await client.jobs(.with { $0.states = [.cancelled] }).map(\.jobID) == ["large"])
    }

    @Test func `output arrives once although the master dies`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let client = try connect(cluster)
        let task = shell("echo one; until [ -e \(cluster.directory)/go ]; do sleep 0.05; done; echo two")
        let id = try await client.submit(.with { $0.tasks = [task] }).jobID
        let text = Mutex("")
        async let last = client.logs(of: "0", in: id, follow: true) { piece in
          text.withLock { $0 += String(decoding: piece.data, as: UTF8.self) }
        }
        async let job = client.wait(for: id)
        try await waitUntil("the first line has arrived") { text.withLock { $0 == "one\n" } }
        async let other = client.run(.with { $0.tasks = [task] })
        try await waitUntil("both jobs exist") { try await client.jobs().count == 2 }
        try await cluster.killRole("master")
        _ = try cluster.write("", to: "go")
        #expect(try await other.state == .completed)
        #expect(try await client.jobs().count == 2)
        #expect(try await last.task.state == .completed)
        #expect(try await job.state == .completed)
        #expect(text.withLock { $0 } == "one\ntwo\n")
      }
    }
  }
}

extension ClusterTests {
  /// This test builds in a directory that the examples also use.
  @Suite("The client for C", .timeLimit(.minutes(10))) struct CClientTests {
    @Test func `the example and the checks pass under the address sanitizer`() async throws {
      let folder = Repository.file("Sources/Clients/libreeve").path
      let make = try await Example.command("make", ["-s", "-j2", "-C", folder, "clients", "WERROR=-Werror"])
      try #require(make.status == 0, "\(make)")
      let build = Repository.file(".build/libreeve").path
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let example = try await cluster.shell("'\(build)/example-client'")
        #expect(example.status == 0 && example.stdout.hasSuffix("exit code 1:\npart 3\n"), "\(example)")
        let generated = try await cluster.shell("'\(build)/example-protobuf'")
        #expect(generated.status == 0, "\(generated)")
        #expect(generated.stdout.hasSuffix("4 completed, 1 failed\ncheck.3: checking 3\n"))
        async let checks = cluster.shell("cd \(cluster.directory) && '\(build)/check-client' >said")
        try await waitUntil("the client follows a task") { cluster.text("said").contains("following") }
        try await cluster.killRole("master")
        _ = try cluster.write("", to: "go")
        let ended = try await checks
        #expect(ended.status == 0, "\(ended)")
      }
      let source = try String(
        contentsOf: Repository.file("Examples/api/with_libreeve.c"),
        encoding: .utf8
      )
      let page = try String(contentsOf: pages.appending(path: "c.md"), encoding: .utf8)
      #expect(page.contains(source), "the manual shows another program")
    }
  }
}
