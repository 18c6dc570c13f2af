import Glibc
import ReeveNode
import Testing

@Suite struct `A task is all of its processes` {
  /// A program that answers SIGTERM, and then waits for the file `go`.
  private static let saver = """
    sh -c 'trap "echo stopping; until [ -e go ]; do sleep 0.02; done; echo saved; exit" TERM
    echo ready; while :; do sleep 0.02; done'
    """

  /// Runs a script until it prints "ready".
  private func start(
    _ script: String,
    inGroup: Bool = false,
    _ body: (TestNode, Supervisor, Events) async throws -> Void
  ) async throws {
    try await TestNode.runWithLimits(inGroup ? .cpu : []) { node, supervisor, events in
      var request = node.shell(1, script)
      request.limits.cpuMillis = inGroup ? 1_000 : 0
      supervisor.spawn([request])
      try await waitUntil("it is ready") { node.text("slots/1/stdout") == "ready\n" }
      try await body(node, supervisor, events)
    }
  }

  private func stopWrapper(_ node: TestNode, _ supervisor: Supervisor, _ events: Events) async throws {
    let wrapper = try await events.pid(of: 1)
    supervisor.kill([SupervisorKill(attempt: 1, reason: 7, grace: .seconds(1000))])
    try await waitUntil("only the program is left") {
      !isAlive(wrapper) && node.text("slots/1/stdout") == "ready\nstopping\n"
    }
  }

  @Test(arguments: [
    ("\(saver); :", false), ("\(saver); :", true), ("set -m; \(saver) & wait", false),
    ("setsid \(saver); :", false), ("(setsid \(saver) &); sleep 1000", true),
  ])
  func `a program under a wrapper gets the grace period`(script: String, inGroup: Bool) async throws {
    try await start(script, inGroup: inGroup) { node, supervisor, events in
      try await stopWrapper(node, supervisor, events)
      try node.write(["slots/1/work/go": ""])
      let end = try await events.end(of: 1)
      #expect(end.exit == .code(143) && end.reason == 7)
      #expect(node.text("slots/1/stdout") == "ready\nstopping\nsaved\n")
    }
  }

  @Test(arguments: ["", "setsid"])
  func `a program under a wrapper is killed after the grace period`(prefix: String) async throws {
    try await start("\(prefix) \(Self.saver); :") { node, supervisor, events in
      try await stopWrapper(node, supervisor, events)
      supervisor.kill([SupervisorKill(attempt: 1, reason: 8, grace: .zero)])
      let end = try await events.end(of: 1)
      #expect(end.exit == .signal(SIGKILL) && end.reason == 7)
    }
  }

  @Test(arguments: ["exec", "", "setsid", "trap : EXIT;"], [SIGUSR1, SIGTERM])
  func `a warning reaches a program, and spares its wrapper and child`(prefix: String, signal: Int32)
    async throws
  {
    let script = """
      \(prefix) sh -c 'sh -c "until [ -e trapped ]; do sleep 0.02; done; echo ready
        until [ -e go ]; do sleep 0.02; done; echo survived" &
      trap "touch go" \(signal); touch trapped; until [ -e go ]; do sleep 0.02; done; wait'; :
      """
    try await start(script) { node, supervisor, events in
      supervisor.signal(1, UInt8(signal))
      let end = try await events.end(of: 1)
      #expect(end.exit == .code(0))
      #expect(node.text("slots/1/stdout") == "ready\nsurvived\n")
    }
  }
}
