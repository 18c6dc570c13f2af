import Glibc
import ReeveProcess
import Testing

@Suite("Helper programs", .timeLimit(.minutes(5))) struct HelperProgramTests {
  private func shell(_ line: String, limit: HelperProgram.TimeLimit = .total(.seconds(200))) -> HelperProgram
  {
    HelperProgram(["/bin/sh", "-c", line], variables: ["PATH": "/usr/bin:/bin"], timeLimit: limit)
  }

  /// Whether the process whose ID the program has printed runs, and isn't a zombie.
  private func runs(_ result: ProgramResult) -> Bool {
    shell("grep '^State:.[^Z]' /proc/\(result.lastLine ?? "")/status").run().ending == .exited(0)
  }

  @Test func `input and output may be larger than a pipe, and the streams stay apart`() async {
    var program = shell("cat; echo problem >&2; exit 3")
    program.input = (0..<300_000).map { UInt8(truncatingIfNeeded: $0) }
    let result = await program.result()
    #expect(result.ending == .exited(3) && result.lastLine == "problem")
    #expect(result.output.elementsEqual(program.input))
  }

  @Test func `a program leads its own session, and so has no terminal`() {
    #expect(shell("set -- $(cat /proc/$$/stat); echo $(($6 - $$)) $7").run().lastLine == "0 0")
  }

  @Test func `a program may ignore its input`() {
    var program = shell("kill -KILL $$")
    program.input = Array(repeating: 0, count: 300_000)
    #expect(program.run().ending == .signalled(SIGKILL))
  }

  @Test func `a missing program is reported`() {
    #expect(
      HelperProgram(["/missing"], timeLimit: .total(.seconds(1))).run().ending == .notStarted(errno: ENOENT)
    )
  }

  @Test(arguments: [HelperProgram.OutputLimit.whole(bytes: 10), .tail(bytes: 10)])
  func `a program that never stops printing is killed`(limit: HelperProgram.OutputLimit) {
    var program = shell("yes")
    program.outputLimit = limit
    guard case .tail = limit else { return #expect(program.run().ending == .printedTooMuch) }
    program.timeLimit = .total(.milliseconds(100))
    let result = program.run()
    #expect(result.ending == .timedOut && result.output.count <= 10)
  }

  @Test(arguments: [false, true])
  func `background processes end with the program, unless they are kept`(areKept: Bool) throws {
    var program = shell("sleep 200 & echo $!")
    program.keepsBackgroundProcesses = areKept
    let result = program.run()
    if areKept {
      #expect(runs(result))
      kill(try #require(result.lastLine.flatMap { pid_t($0) }), SIGKILL)
    }
    while runs(result) { usleep(1_000) }
  }

  @Test func `a stopped program gets SIGTERM first`() throws {
    var program = shell("trap 'echo saved; exit' TERM; echo ready; while :; do sleep 0.05; done")
    program.gracePeriod = .seconds(200)
    let running = try RunningProgram(program)
    #expect(running.wait { !running.output.isEmpty } == nil)
    let result = running.finish { true }
    #expect(result.ending == .stopped && result.output == Array("ready\nsaved\n".utf8))
  }
}
